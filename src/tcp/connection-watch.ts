import { assignPosition, copyPosition, nanosBetween, noPosition, type PacketPosition } from '../capture/packet.ts';
import type { DiagnosticSink } from '../diagnostics.ts';
import { MAX_WATCHED_CONNECTIONS } from '../limits.ts';
import { type Segment, type SegmentSink, TcpFlag } from '../net/segment.ts';
import type { ConnectionFacts, WatchedConnections } from './connection-facts.ts';
import { FlowKey, FlowTable } from './flow-table.ts';
import type { Direction } from './stream-sink.ts';

/** Bytes kept of what each side says first. */
const FIRST_BYTES = 24;
/** The same bytes sooner again are a copy that the capture made (RFC 6298: TCP waits at least 200 ms before it sends again). */
const RESENT_NANOS = 1e8;
const NANOS_PER_MILLI = 1e6;
const NOTHING = new Uint8Array(0);

/** Watches how connections begin and end on their way to the {@link Reassembler}, which cares for their bytes alone. */
export class ConnectionWatch implements SegmentSink, WatchedConnections {
  dropped = 0;
  readonly #next: SegmentSink;
  readonly #table = new FlowTable<Watched>();
  #all: Watched[] = [];

  constructor(next: SegmentSink) {
    this.#next = next;
  }

  segment(segment: Segment): void {
    this.#find(segment).segment(segment, this.#table.direction);
    this.#next.segment(segment);
  }

  /** In the order of their beginning. One that the capture has on both sides of a translation of addresses (NAT) is told as the first of them. */
  facts(): ConnectionFacts[] {
    return this.#all.filter(({ isTwin }) => !isTwin).map((watched) => watched.facts());
  }

  /** Reports the connections that were dropped at the limit, if any were. */
  report(diagnostics: DiagnosticSink): void {
    if (this.dropped === 0) return;
    const message = `more than ${MAX_WATCHED_CONNECTIONS} connections: findings about connecting and closing leave out ${this.dropped}, uneventful ones first`;
    diagnostics.report({ code: 'answer-limited', message, count: this.dropped });
  }

  /** Drops a quarter of the connections, so that one sort serves many: the least telling, and of those the oldest. */
  #makeRoom(): void {
    const dropped = new Set(this.#all.toSorted((a, b) => a.interest - b.interest).slice(0, Math.ceil(MAX_WATCHED_CONNECTIONS / 4)));
    for (const watched of dropped) this.#table.remove(watched);
    this.#all = this.#all.filter((watched) => !dropped.has(watched));
    this.dropped += dropped.size;
  }

  #find(segment: Segment): Watched {
    const known = this.#table.find(segment);
    const isOpening = (segment.flags & (TcpFlag.syn | TcpFlag.ack)) === TcpFlag.syn;
    if (known !== null && !(isOpening && !known.isOpenedBy(segment))) return known;
    // Nothing of the new one is to be counted to another that had its addresses and ports before.
    if (known !== null) this.#table.remove(known);
    if (this.#all.length >= MAX_WATCHED_CONNECTIONS) this.#makeRoom();
    const watched = new Watched(segment, this.#all.at(-1)?.isOpenedBeyond(segment) === true);
    this.#all.push(watched);
    this.#table.add(watched);
    this.#table.direction = 0;
    return watched;
  }
}

/** One connection; direction 0 is the client's. */
class Watched {
  readonly key: FlowKey;
  chained: Watched | null = null;
  /** It is the one before, between other endpoints. */
  readonly isTwin: boolean;
  /** Which of the key's endpoints the client is. */
  readonly #client: Direction;
  readonly #syn: number;
  readonly #first: PacketPosition;
  readonly #lastSeen: PacketPosition;
  #attempts = 0;
  #answer: ConnectionFacts['answer'] = null;
  readonly #bytes = [0, 0];
  readonly #begins = [NOTHING, NOTHING];
  #endedBy: ConnectionFacts['endedBy'] = null;
  #isReset = false;
  #ended: PacketPosition | null = null;
  /** The client's oldest bytes that weren't acknowledged; `#sent` is 0 while there are none. */
  #waitingSeq = 0;
  #sent = 0;
  readonly #sentFirst = noPosition();
  readonly #sentLast = noPosition();
  #silentNanos = 0;

  constructor(segment: Segment, isTwin: boolean) {
    const { flags, seq, ack, sourcePort, destinationPort } = segment;
    const isOpening = (flags & (TcpFlag.syn | TcpFlag.ack)) === TcpFlag.syn;
    this.key = new FlowKey(segment);
    this.isTwin = isTwin;
    this.#client = isOpening || sourcePort >= destinationPort ? 0 : 1;
    // The SYN itself may be recorded behind its answer.
    this.#syn = isOpening ? seq : (ack - 1) | 0;
    this.#first = copyPosition(segment.packet);
    this.#lastSeen = copyPosition(segment.packet);
  }

  /** 0 where it was served and its client closed it, 1 where it is being served, 2 where it may have failed. */
  get interest(): number {
    if (this.isTwin) return 0;
    if (this.#bytes[1] === 0 || this.#endedBy === 'server' || this.#sent > 1) return 2;
    return this.#endedBy === null ? 1 : 0;
  }

  /** Whether a SYN is this connection's: retransmitted, or seen again behind a firewall that rewrites sequence numbers. */
  isOpenedBy({ seq, packet }: Segment): boolean {
    if (seq === this.#syn) return true;
    const isOpening = this.#answer !== 'refused' && this.#endedBy === null && this.#bytes[0] === 0;
    return isOpening && nanosBetween(this.#first, packet) < RESENT_NANOS;
  }

  /** Whether a SYN between other endpoints is this connection's, behind a host that translates addresses: it passes there at once. */
  isOpenedBeyond({ seq, sourcePort, packet }: Segment): boolean {
    const isSame = seq === this.#syn && sourcePort === this.key.sourcePort;
    return isSame && this.#answer === null && nanosBetween(this.#first, packet) < RESENT_NANOS;
  }

  /** `from`: which of the key's endpoints sent it. */
  segment(segment: Segment, from: Direction): void {
    const { flags, payloadLength, packet } = segment;
    const direction = (from ^ this.#client) as Direction;
    if ((flags & (TcpFlag.syn | TcpFlag.rst | TcpFlag.fin)) !== 0) this.#control(flags, direction);
    if (payloadLength > 0) {
      if (this.#bytes[direction] === 0 && this.#attempts > 0)
        this.#begins[direction] = segment.bytes.slice(segment.start, Math.min(segment.end, segment.start + FIRST_BYTES));
      this.#bytes[direction] = (this.#bytes[direction] as number) + payloadLength;
      if (direction === 0) this.#clientSent(segment);
    }
    if (direction === 1 && (this.#attempts === 0 || payloadLength > 0)) this.#answer = 'accepted';
    if (direction === 1 && this.#sent > 0 && ((segment.ack - this.#waitingSeq) | 0) > 0) this.#sent = 0;
    if (this.#endedBy !== null && this.#ended === null) [this.#ended, this.#isReset] = [copyPosition(packet), (flags & TcpFlag.rst) !== 0];
    assignPosition(this.#lastSeen, packet);
  }

  #control(flags: number, direction: Direction): void {
    if ((flags & TcpFlag.syn) !== 0) {
      if (direction === 0) this.#attempts++;
      else this.#answer = 'accepted';
    } else if ((flags & TcpFlag.rst) !== 0 && direction === 1 && this.#answer === null && this.#attempts > 0) this.#answer = 'refused';
    else this.#endedBy ??= direction === 0 ? 'client' : 'server';
  }

  #clientSent({ seq, packet }: Segment): void {
    if (this.#sent === 0) {
      this.#waitingSeq = seq;
      this.#sent = 1;
      assignPosition(this.#sentFirst, packet);
      assignPosition(this.#sentLast, packet);
      this.#silentNanos = nanosBetween(this.#lastSeen, packet);
    } else if (seq === this.#waitingSeq && nanosBetween(this.#sentLast, packet) >= RESENT_NANOS) {
      this.#sent++;
      assignPosition(this.#sentLast, packet);
    }
  }

  facts(): ConnectionFacts {
    const [first, last] = [this.#sentFirst, this.#sentLast];
    return {
      client: this.key.endpoint(this.#client),
      server: this.key.endpoint((1 - this.#client) as Direction),
      first: this.#first,
      last: this.#lastSeen,
      attempts: this.#attempts,
      answer: this.#answer,
      clientBytes: this.#bytes[0] as number,
      serverBytes: this.#bytes[1] as number,
      clientBegins: this.#begins[0] as Uint8Array,
      serverBegins: this.#begins[1] as Uint8Array,
      endedBy: this.#endedBy,
      ended: this.#ended,
      isReset: this.#isReset,
      unacknowledged: this.#sent > 1 ? { times: this.#sent, first, last, silentMillis: this.#silentNanos / NANOS_PER_MILLI } : null,
    };
  }
}
