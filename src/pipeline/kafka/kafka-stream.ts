import { pluralize } from '../../base/text/quantities.ts';
import type { DiagnosticCode, Side } from '../../diagnostics.ts';
import { SEEK_BYTES } from '../../limits.ts';
import { assignPosition, noPosition, type PacketPosition, packetDiagnosticFields } from '../capture/packet.ts';
import {
  type CloseCause,
  type Direction,
  type GapCause,
  opposite,
  type PositionTest,
  type SegmentAnomaly,
  type StreamSink,
  type Suspension,
  type TcpConnection,
} from '../tcp/stream-sink.ts';
import { Conversation, closeReason, connectionOf, type FrameCounts, type KafkaOptions } from './conversation.ts';
import { DetectionBudget } from './detection-budget.ts';
import { EarlyDiagnostics } from './early-diagnostics.ts';
import type { KafkaConnection } from './exchange.ts';
import { type ForeignProtocol, foreignProtocol } from './foreign-protocol.ts';
import { RequestFinder, ResponseFinder } from './frame-finder.ts';
import { FramedDirection } from './framed-direction.ts';
import type { MemoryBudget } from './memory-budget.ts';
import { type FirstRequestListener, RequestSide } from './request-side.ts';
import { ResponseSide } from './response-side.ts';
import { SeekBuffer } from './seek-buffer.ts';
import { UnclassifiedStream, type UnframedBytes } from './unclassified-stream.ts';

/** The numbers of Kafka connections, TLS connections and frames so far. */
export interface KafkaCounts extends FrameCounts {
  kafka: number;
  tls: number;
}

const reports: Record<SegmentAnomaly | GapCause, { code: DiagnosticCode; message: (bytes: number) => string }> = {
  gap: { code: 'tcp-gap', message: (bytes) => `${pluralize(bytes, 'byte')} missing` },
  'before-capture': { code: 'tcp-gap', message: (bytes) => `${pluralize(bytes, 'byte')} sent before the capture began` },
  snaplen: { code: 'tcp-snaplen', message: (bytes) => `${pluralize(bytes, 'byte')} cut by the snapshot length` },
  'not-decrypted': {
    code: 'tls-not-decrypted',
    message: (bytes) => `${pluralize(bytes, 'byte')} can't be decrypted with the given secrets`,
  },
  conflict: { code: 'tcp-conflict', message: () => 'two copies of a segment differ: the first with a valid checksum is used' },
  damaged: { code: 'tcp-checksum', message: () => 'a segment with a wrong checksum is used, since no other copy of it came' },
  'damaged-copy': { code: 'tcp-checksum', message: () => 'a segment with a wrong checksum is not used' },
  late: { code: 'tcp-dropped', message: (bytes) => `${pluralize(bytes, 'byte')} came too late to be reassembled` },
  'missing-beginning': { code: 'tcp-gap', message: (bytes) => `${pluralize(bytes, 'byte')} missing before the first captured byte` },
  'earlier-start': {
    code: 'frames-skipped',
    message: (bytes) => `${pluralize(bytes, 'byte')} skipped that precede the start of a capture`,
  },
  stray: { code: 'tcp-dropped', message: (bytes) => `a segment of ${pluralize(bytes, 'byte')} with an impossible sequence number` },
};

const noRequestFound: ForeignProtocol = { name: 'unknown', detail: 'nothing like a Kafka request was seen' };

/** The state of a possible Kafka connection, once it is known which side is the client. */
interface Sides {
  readonly client: Direction;
  readonly conversation: Conversation;
  /** Directions 0 and 1. */
  readonly first: FramedDirection;
  readonly second: FramedDirection;
}

/** The state needed to resume an evicted connection. */
interface Resumption {
  readonly client: Direction;
  readonly connection: KafkaConnection;
  /** By direction: the number of bytes so far, and whether the next byte begins a frame. */
  readonly streamOffset: readonly [number, number];
  readonly isBetweenFrames: readonly [boolean, boolean];
}

function framedOf(sides: Sides, direction: Direction): FramedDirection {
  return direction === 0 ? sides.first : sides.second;
}

/**
 * One connection: determines whether it carries Kafka and which side is the broker, and has both directions split into frames. The SYN
 * identifies the client if the capture has it. Otherwise the client is the side whose bytes parse and pair as requests.
 */
export class KafkaStream implements StreamSink, FirstRequestListener {
  ignoring = false;
  readonly #tcp: TcpConnection;
  readonly #options: KafkaOptions;
  readonly #counts: KafkaCounts;
  readonly #budget: MemoryBudget;
  /** `#undecided` buffers the data until the client is known, and `#sides` is set from then on. Both are null once `ignoring` is set. */
  #sides: Sides | null = null;
  #undecided: UnclassifiedStream | null = null;
  /** A first request was seen: the connection counts as Kafka. */
  #isKafka = false;
  /** Counts the bytes before the first request. */
  readonly #detection = new DetectionBudget();
  /** Some of the bytes before the first request may have come from the client. */
  #hasClientData = false;
  #lastGapCause: GapCause | null = null;
  readonly #lastPosition = noPosition();
  readonly #diagnostics: EarlyDiagnostics;

  constructor(tcp: TcpConnection, options: KafkaOptions, counts: KafkaCounts, budget: MemoryBudget, resumption?: Resumption) {
    this.#tcp = tcp;
    this.#options = options;
    this.#counts = counts;
    this.#budget = budget;
    this.#diagnostics = new EarlyDiagnostics(options.diagnostics);
    const client = tcp.opener;
    if (resumption !== undefined) this.#resume(resumption);
    else if (client === null) this.#undecided = new UnclassifiedStream(budget, options.validator);
    else {
      this.#sides = this.#makeSides(client, this.#beginning(client), this.#beginning(opposite(client)));
      framedOf(this.#sides, client).splitter.streamOffset = tcp.headerBytes ?? 0;
    }
  }

  suspend(): Suspension | null {
    if (!this.#isKafka || this.#sides === null) return null;
    const { client, conversation, first, second } = this.#sides;
    const resumption: Resumption = {
      client,
      connection: conversation.connection,
      streamOffset: [first.offset, second.offset],
      isBetweenFrames: [first.isBetweenFrames && !conversation.tokensFollow, second.isBetweenFrames && !conversation.tokensFollow],
    };
    // The closure must not hold on to this stream.
    const [options, counts, budget] = [this.#options, this.#counts, this.#budget];
    return {
      isIdle: conversation.pending.size === 0 && !resumption.isBetweenFrames.includes(false),
      open: (tcp) => new KafkaStream(tcp, options, counts, budget, resumption),
    };
  }

  #resume({ client, connection, streamOffset, isBetweenFrames }: Resumption): void {
    const beginning = (direction: Direction) => this.#beginning(direction, isBetweenFrames[direction]);
    this.#sides = this.#makeSides(client, beginning(client), beginning(opposite(client)), connection);
    [this.#sides.first.splitter.streamOffset, this.#sides.second.splitter.streamOffset] = streamOffset;
    this.#isKafka = true;
    this.#diagnostics.open();
  }

  /** An empty search buffer for a direction, or null if its next byte is known to begin a frame. */
  #beginning(direction: Direction, beginsFrame = this.#tcp.hasKnownStart(direction)): UnframedBytes | null {
    return beginsFrame ? null : { buffer: new SeekBuffer(this.#budget.pool), streamOffset: 0, skippedBytes: 0, skippedFrom: 0 };
  }

  #makeSides(client: Direction, requests: UnframedBytes | null, responses: UnframedBytes | null, connection?: KafkaConnection): Sides {
    const conversation = new Conversation(this.#tcp, client, this.#options, this.#counts, this.#budget, this.#diagnostics, connection);
    const { validator, maxFrameBytes } = this.#options;
    const requestFinder = new RequestFinder(validator, maxFrameBytes);
    const requestSide = new RequestSide(conversation, requestFinder, this, requests === null);
    const framedRequests = new FramedDirection(requestSide, requestFinder, this.#budget, requests);
    requestSide.framed = framedRequests;
    const responseSide = new ResponseSide(conversation);
    const responseFinder = new ResponseFinder(conversation, validator, maxFrameBytes);
    const framedResponses = new FramedDirection(responseSide, responseFinder, this.#budget, responses);
    responseSide.framed = framedResponses;
    const [first, second] = client === 0 ? [framedRequests, framedResponses] : [framedResponses, framedRequests];
    return { client, conversation, first, second };
  }

  wants(direction: Direction, length: number): boolean {
    if (this.ignoring) return false;
    return this.#sides === null ? !this.#detection.isExceededBy(direction) : framedOf(this.#sides, direction).wants(length);
  }

  data(direction: Direction, bytes: Uint8Array, start: number, end: number, position: PacketPosition): void {
    if (this.ignoring) return;
    if (this.#isKafka && this.#sides !== null) framedOf(this.#sides, direction).data(bytes, start, end, position);
    else this.#dataBeforeFirstRequest(direction, bytes, start, end, position);
  }

  /** Handles data until the first request is seen. */
  #dataBeforeFirstRequest(direction: Direction, bytes: Uint8Array, start: number, end: number, position: PacketPosition): void {
    assignPosition(this.#lastPosition, position);
    if (this.#undecided !== null && this.#detection.isExceededBy(direction)) {
      this.#undecided.skip(direction, end - start);
      return;
    }
    if (this.#isForeign(direction, bytes, start, end, position)) return;
    if (this.#sides !== null) framedOf(this.#sides, direction).data(bytes, start, end, position);
    else {
      this.#undecided?.data(direction, bytes, start, end, position);
      this.#decide(false);
    }
    if (!this.#isKafka) this.#countBefore(direction, end - start, position);
  }

  #countBefore(direction: Direction, bytes: number, position: PacketPosition): void {
    if (this.#sides === null || direction === this.#sides.client) this.#hasClientData = true;
    if (this.#detection.add(direction, bytes)) this.#notKafka(noRequestFound, position);
  }

  gap(direction: Direction, length: number, cause: GapCause, position: PacketPosition): void {
    if (this.ignoring) return;
    this.#report(cause, direction, length, position);
    this.#lastGapCause = cause;
    const sides = this.#sides;
    if (sides === null) {
      this.#undecided?.gap(direction, length);
      return;
    }
    const { conversation } = sides;
    conversation.bytesMissing();
    conversation.lastGapCause = cause;
    const reason = cause === 'before-capture' ? 'gap' : cause;
    if (direction === sides.client) conversation.requestGap();
    else conversation.responseGap(reason);
    framedOf(sides, direction).gap(length, reason);
    // This must come last: the call above may still find responses from before the gap.
    if (direction !== sides.client) conversation.queueDelay.forget();
  }

  anomaly(direction: Direction, suspicion: SegmentAnomaly, length: number, position: PacketPosition): void {
    if (!this.ignoring) this.#report(suspicion, direction, length, position);
  }

  hasOpen(matches: PositionTest): boolean {
    const sides = this.#sides;
    if (sides === null) return this.#undecided?.hasOpen(matches) === true;
    return sides.conversation.pending.hasOpen(matches) || [sides.first, sides.second].some((framed) => framed.hasOpen(matches));
  }

  end(direction: Direction, unacknowledged?: PacketPosition): void {
    const sides = this.#sides;
    if (this.ignoring || sides === null) return;
    framedOf(sides, direction).end('connection-closed');
    const isOver = direction !== sides.client || (unacknowledged !== undefined && sides.conversation.hasTimedOut(unacknowledged));
    if (isOver) sides.conversation.failPending('closed', this.#tcp.hasPackets(opposite(sides.client)));
  }

  close(cause: CloseCause): void {
    if (this.ignoring) return;
    if (this.#sides === null) this.#decide(true);
    const mayBeLoneResponse = this.#mayBeLoneResponse();
    this.#undecided?.forget();
    if (this.#sides !== null) this.#closeSides(this.#sides, cause);
    if (this.#isKafka) return;
    if (mayBeLoneResponse) {
      const message = 'protocol unknown: only one side sent data, perhaps the response to a request before the capture';
      this.#options.diagnostics.report({
        code: 'not-kafka',
        message,
        ...packetDiagnosticFields(this.#lastPosition),
        stream: this.#tcp.stream,
        unreadReason: 'capture-edge',
      });
    } else if (this.#hasClientData && this.#lastGapCause === null) this.#notKafka(noRequestFound, this.#lastPosition);
    else this.#diagnostics.open();
  }

  /** The connection began before the capture, one side sent a little data, and the other only acknowledged it. */
  #mayBeLoneResponse(): boolean {
    if (this.#sides !== null || this.#lastGapCause !== null || !this.#tcp.hasPackets(0) || !this.#tcp.hasPackets(1)) return false;
    const [one, other] = [this.#streamOffset(0), this.#streamOffset(1)];
    return (one === 0) !== (other === 0) && one + other <= SEEK_BYTES;
  }

  #closeSides(sides: Sides, cause: CloseCause): void {
    const { client, conversation } = sides;
    const server = opposite(client);
    const isAnswered = this.#streamOffset(server) > 0 || !this.#tcp.hasPackets(server);
    if (this.#tcp.headerBytes !== undefined && !isAnswered && (cause === 'closed' || cause === 'reset')) {
      conversation.report('client', this.#lastPosition, {
        code: 'not-kafka',
        message: "a PROXY protocol header, and no response before the connection ended: Apache Kafka doesn't support it",
      });
    }
    for (const framed of [framedOf(sides, client), framedOf(sides, server)]) framed.end(closeReason(cause));
    conversation.failPending(cause, this.#tcp.hasPackets(server));
    const end = this.#tcp.lifetime?.end;
    if (!end) return;
    const by = end.by === client ? 'client' : 'server';
    const closing = { by, at: end.at, beganWithReset: end.isReset, endedWithReset: cause === 'reset' } as const;
    this.#options.exchanges.closed?.(conversation.connection, closing);
  }

  onFirstRequest(): void {
    if (this.#isKafka) return;
    this.#isKafka = true;
    this.#counts.kafka++;
    // The connection was counted as TLS when it was handed over for decryption.
    if (this.#tcp.tls !== undefined) this.#counts.tls--;
    this.#diagnostics.open();
  }

  onNotKafka(bytes: Uint8Array, start: number, end: number, position: PacketPosition): void {
    this.#notKafka(foreignProtocol(bytes, start, end, false) ?? { name: 'unknown', detail: 'the first bytes are not a request' }, position);
  }

  /** Returns whether the bytes belong to another protocol. If so, reports that, or hands the connection over for decryption. */
  #isForeign(direction: Direction, bytes: Uint8Array, start: number, end: number, position: PacketPosition): boolean {
    const foreign = foreignProtocol(bytes, start, end, this.#sides === null);
    if (foreign === null) return false;
    // From the server, only a greeting of SSH or HTTP is conclusive. Other bytes could be part of a broker's response.
    const isConclusive =
      this.#sides === null
        ? foreign.name !== 'unknown'
        : direction === this.#sides.client || foreign.name === 'SSH' || foreign.name === 'HTTP';
    if (isConclusive && !(foreign.name === 'TLS' && this.#handOverToTls(direction, bytes, start, end, position)))
      this.#notKafka(foreign, position);
    return isConclusive;
  }

  /**
   * Hands a TLS connection over for decryption, with a gap for the bytes that came before. Returns false if there is no TLS stage for it.
   */
  #handOverToTls(direction: Direction, bytes: Uint8Array, start: number, end: number, position: PacketPosition): boolean {
    const { encrypted } = this.#options;
    if (encrypted === undefined || this.#tcp.replaceSink === undefined) return false;
    const sink = encrypted.open(this.#tcp);
    for (const each of [0, 1] as const) {
      const streamOffset = this.#streamOffset(each) - (each === this.#tcp.opener ? (this.#tcp.headerBytes ?? 0) : 0);
      if (streamOffset > 0) sink.gap(each, streamOffset, 'gap', position);
    }
    this.#counts.tls++;
    this.#ignore();
    this.#tcp.replaceSink(sink);
    sink.data(direction, bytes, start, end, position);
    return true;
  }

  #notKafka(foreign: ForeignProtocol, position: PacketPosition): void {
    if (foreign.name === 'TLS') this.#counts.tls++;
    const connection = connectionOf(this.#tcp, this.#sides?.client ?? 0);
    this.#options.diagnostics.report({
      code: 'not-kafka',
      message: foreign.name === 'unknown' ? `not Kafka: ${foreign.detail}` : `${foreign.detail}, not Kafka in plain text: can't be decoded`,
      ...packetDiagnosticFields(position),
      stream: this.#tcp.stream,
      connection: `${connection.client} → ${connection.server}`,
      unreadReason: foreign.name === 'TLS' ? 'not-decrypted' : 'other-protocol',
    });
    this.#options.traffic?.notKafka(connection, foreign.name, foreign.detail, position);
    this.#ignore();
  }

  #ignore(): void {
    this.ignoring = true;
    this.#diagnostics.drop();
    this.#undecided?.forget();
    this.#undecided = null;
    this.#sides = null;
  }

  /** Checks whether the buffered bytes show which side is the broker. If so, searches all of them for frames. */
  #decide(isFinal: boolean): void {
    const undecided = this.#undecided;
    const client = undecided?.client(isFinal) ?? null;
    if (undecided === null || client === null) return;
    const server = opposite(client);
    const sides = this.#makeSides(client, undecided.take(client), undecided.take(server));
    this.#sides = sides;
    this.#undecided = null;
    sides.conversation.lastGapCause = this.#lastGapCause;
    if (this.#lastGapCause !== null) sides.conversation.bytesMissing();
    framedOf(sides, client).search();
    framedOf(sides, server).search();
  }

  /** The number of bytes of a direction so far, missing ones included. */
  #streamOffset(direction: Direction): number {
    const sides = this.#sides;
    return sides === null ? (this.#undecided?.streamOffset(direction) ?? 0) : framedOf(sides, direction).splitter.streamOffset;
  }

  #report(what: SegmentAnomaly | GapCause, direction: Direction, bytes: number, position: PacketPosition): void {
    const { code, message } = reports[what];
    const client = this.#sides?.client ?? null;
    const side: Side | null = client === null ? null : direction === client ? 'client' : 'server';
    this.#diagnostics.report({
      code,
      message: message(bytes),
      ...packetDiagnosticFields(position),
      stream: this.#tcp.stream,
      connection: `${this.#tcp.endpoint(direction)} → ${this.#tcp.endpoint(opposite(direction))}`,
      ...(side === null ? {} : { side }),
      streamOffset: this.#streamOffset(direction),
      bytes,
      ...(what === 'earlier-start' || what === 'before-capture' ? { unreadReason: 'capture-edge' } : {}),
    });
  }
}
