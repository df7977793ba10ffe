import { copyPosition, type PacketPosition, packetNamed } from '../capture/packet.ts';
import type { DiagnosticSink } from '../diagnostics.ts';
import {
  MAX_CONNECTIONS,
  MAX_ENDED_CONNECTIONS,
  MAX_EVICTED_CONNECTIONS,
  MAX_HELD_BYTES,
  MAX_HELD_BYTES_TOTAL,
  MAX_HELD_SEGMENTS,
} from '../limits.ts';
import { type Segment, type SegmentSink, TcpFlag } from '../net/segment.ts';
import { counted } from '../text/quantities.ts';
import type { TcpAnalyzer } from './account/tcp-analyzer.ts';
import { Connection } from './connection.ts';
import { Copies } from './copies.ts';
import { EndedConnections } from './ended-connections.ts';
import { EvictedConnections } from './evicted-connections.ts';
import { FlowKey, FlowTable } from './flow-table.ts';
import { Redirects } from './redirects.ts';
import { isReplaced, ownerOf } from './rivals.ts';
import type { Direction, PositionTest, StreamSinkFactory } from './stream-sink.ts';

/** Segments between two looks at what waits. */
const WAITING_CHECKED_EVERY = 1024;

export interface ReassemblerLimits {
  readonly connections: number;
  readonly endedConnections: number;
  readonly evictedConnections: number;
  readonly heldBytes: number;
  readonly heldSegments: number;
  readonly heldBytesTotal: number;
}

const defaultLimits: ReassemblerLimits = {
  connections: MAX_CONNECTIONS,
  endedConnections: MAX_ENDED_CONNECTIONS,
  evictedConnections: MAX_EVICTED_CONNECTIONS,
  heldBytes: MAX_HELD_BYTES,
  heldSegments: MAX_HELD_SEGMENTS,
  heldBytesTotal: MAX_HELD_BYTES_TOTAL,
};

/**
 * Segments in, connections out: finds or opens the connection of each segment, and keeps the number of connections and the bytes they
 * hold within limits.
 */
export class Reassembler implements SegmentSink {
  /** Connections so far. */
  connections = 0;
  /** Set before the first segment, it gives each connection an analysis. */
  analyzer: TcpAnalyzer | null = null;
  /** Wireshark counts a late copy of an ended connection as another one: so do stream numbers. */
  #nextStream = 0;
  readonly #sinks: StreamSinkFactory;
  readonly #diagnostics: DiagnosticSink;
  readonly #limits: ReassemblerLimits;
  readonly #table = new FlowTable<Connection>();
  /** Ended connections still in the table. */
  readonly #ended = new EndedConnections();
  readonly #evicted: EvictedConnections;
  readonly #waiting = new Set<Connection>();
  readonly #copies = new Copies();
  readonly #redirects = new Redirects();
  /** Entries of the table that are only the second address of a redirected connection. */
  #otherHalves = 0;
  #heldBytes = 0;
  #segments = 0;

  constructor(sinks: StreamSinkFactory, diagnostics: DiagnosticSink, limits: Partial<ReassemblerLimits> = {}) {
    this.#sinks = sinks;
    this.#diagnostics = diagnostics;
    this.#limits = { ...defaultLimits, ...limits };
    this.#evicted = new EvictedConnections(this.#limits.evictedConnections);
  }

  segment(segment: Segment): void {
    let connection = this.#table.find(segment) ?? this.#resume(segment);
    let direction: Direction = 0;
    const found = connection;
    if (connection !== null) {
      direction = this.#table.direction;
      if (connection.partOf !== null) {
        connection = connection.partOf;
        direction = (1 - direction) as Direction;
      } else if (connection.rival !== null) {
        connection = this.#chooseRival(segment, connection, connection.rival);
        direction = connection.key.directionOf(segment) as Direction;
      }
      const isSyn = (segment.flags & TcpFlag.syn) !== 0;
      if (isSyn ? !connection.accepts(segment, direction) : connection.isSucceededBy(segment, direction)) {
        connection = this.#displace(connection, segment, isSyn);
        direction = 0;
      } else if (isSyn && (segment.flags & TcpFlag.ack) === 0 && connection.closed) connection.repeatedAs = this.#nextStream++;
    }
    if (connection === null) {
      connection = this.#redirected(segment);
      if (connection === null) connection = this.#openConnection(segment);
      else direction = 1;
    }
    if (this.analyzer !== null) {
      if (connection.lastUsed === 0) connection.analysis = this.analyzer.open(connection, segment, found?.analysis ?? null);
      connection.analysis?.segment(segment, direction);
    }
    connection.lastUsed = ++this.#segments;
    if (connection.repeatedAs !== null) this.#copies.count(segment.packet);
    if (connection.segment(segment, direction)) this.#settle(connection, segment.packet, direction);
    if (this.#segments % WAITING_CHECKED_EVERY === 0) this.#checkWaiting(segment.packet);
  }

  /** See {@link StreamSink.hasOpen}. */
  hasOpen(isAsked: PositionTest): boolean {
    return this.#open().some((connection) => connection.hasOpen(isAsked));
  }

  /** The capture ended: passes on what is held and closes all connections, in the order of their beginning. */
  end(): void {
    this.#copies.report(this.#diagnostics);
    const open = this.#open();
    open.sort((a, b) => a.stream - b.stream || a.lastUsed - b.lastUsed);
    for (const connection of open) this.#retire(connection);
  }

  #chooseRival(segment: Segment, one: Connection, other: Connection): Connection {
    const owner = ownerOf(segment, one, other);
    const rival = owner === one ? other : one;
    if (owner.isAdvancedBy(segment)) owner.displaced = null;
    if (isReplaced(rival, segment)) this.#retire(rival);
    return owner;
  }

  /**
   * Opens another connection between the same endpoints; without a SYN it keeps the stream number, as in Wireshark. Null where a SYN follows a
   * connection that is over: it is like any first one.
   */
  #displace(before: Connection, segment: Segment, isBySyn: boolean): Connection | null {
    if (before.rival !== null) this.#retire(before.rival);
    before.displaced = { at: copyPosition(segment.packet), isBySyn };
    if (before.isOver || before.otherHalf !== null || isReplaced(before, segment)) this.#retire(before);
    if (isBySyn && before.closed) return null;
    const next = this.#openConnection(segment, isBySyn ? this.#nextStream++ : (before.repeatedAs ?? before.stream));
    if (!before.closed) [before.rival, next.rival] = [next, before];
    return next;
  }

  /** Ends a connection whose own end isn't in the capture. */
  #retire(connection: Connection): void {
    const { displaced } = connection;
    if (displaced?.isBySyn === false && !connection.isOver) this.#reportJump(connection, displaced.at);
    connection.flush(displaced?.isBySyn ? 'closed' : 'capture-ended', displaced?.at);
    this.#forget(connection);
  }

  /** Takes up the evicted connection between a segment's endpoints, and finds it in the table; null where there is none. */
  #resume(segment: Segment): Connection | null {
    const evicted = this.#evicted.take(segment);
    if (evicted === null) return null;
    this.#makeRoom();
    this.#table.add(Connection.resume(evicted, this.#sinks));
    return this.#table.find(segment);
  }

  #openConnection(segment: Segment, stream = this.#nextStream++): Connection {
    this.#makeRoom();
    this.connections++;
    const connection = new Connection(stream, new FlowKey(segment), this.#sinks);
    const before = this.#redirects.openedBy(segment);
    connection.openedBefore = before?.openedBefore ?? before;
    this.#table.add(connection);
    this.#redirects.add(connection, segment.seq);
    return connection;
  }

  /** The connection to which a segment belongs although its addresses are others. */
  #redirected(segment: Segment): Connection | null {
    // A client's first SYN answers nothing.
    if ((segment.flags & TcpFlag.ack) === 0) return null;
    const connection = this.#redirects.otherHalfOf(segment);
    if (connection === null) return null;
    const half = new Connection(this.#nextStream++, new FlowKey(segment), this.#sinks);
    half.partOf = connection;
    connection.otherHalf = half;
    this.#table.add(half);
    this.#otherHalves++;
    this.analyzer?.redirected(connection, segment);
    return connection;
  }

  /** Those that go on, in no order. */
  #open(): Connection[] {
    return this.#table.all().filter((connection) => !connection.closed && connection.partOf === null);
  }

  /** At the limit, evicts the sixteenth of the connections that was silent for longest: one sort serves many. */
  #makeRoom(): void {
    if (this.#table.size - this.#ended.size - this.#otherHalves < this.#limits.connections) return;
    const open = this.#open();
    open.sort((a, b) => a.lastUsed - b.lastUsed);
    for (const connection of open.slice(0, Math.ceil(open.length / 16))) {
      const { matters } = connection;
      const evicted = connection.suspend();
      if (evicted !== null) this.#evicted.add(evicted);
      if (matters && !evicted?.sinks?.isIdle) this.#reportEviction(connection);
      connection.flush('evicted');
      this.analyzer?.evicted(connection);
      this.#forget(connection);
    }
    for (const forgotten of this.#evicted.takeExcess()) if (forgotten.sinks?.isIdle) this.#reportEviction(forgotten);
  }

  #reportAfterEnd(connection: Connection, position: PacketPosition, direction: Direction): void {
    const bytes = connection.bytesAfterEnd;
    connection.bytesAfterEnd = 0;
    this.#diagnostics.report({
      code: 'tcp-dropped',
      message: `${counted(bytes, 'byte')} came after the connection's end`,
      ...packetNamed(position),
      stream: connection.stream,
      connection: `${connection.endpoint(direction)} → ${connection.endpoint((1 - direction) as Direction)}`,
      bytes,
    });
  }

  /** Without an end or a beginning nobody can say whether it goes on, nor how much is missing. */
  #reportJump(connection: Connection, position: PacketPosition): void {
    this.#diagnostics.report({
      code: 'tcp-gap',
      message: 'the sequence numbers jump: bytes are missing, or this is another connection between the same endpoints',
      ...packetNamed(position),
      stream: connection.stream,
      connection: `${connection.endpoint(0)} → ${connection.endpoint(1)}`,
    });
  }

  #reportEviction({ stream, key }: Pick<Connection, 'stream' | 'key'>): void {
    this.#diagnostics.report({
      code: 'connection-evicted',
      message: `more than ${this.#limits.connections} connections at once: this one, the longest idle, is evicted`,
      stream,
      connection: `${key.endpoint(0)} → ${key.endpoint(1)}`,
    });
  }

  #remember(connection: Connection): void {
    connection.analysis?.release();
    this.#ended.add(connection);
    if (this.#ended.size <= this.#limits.endedConnections) return;
    const { oldest } = this.#ended;
    if (oldest !== null) this.#forget(oldest);
  }

  #forget(connection: Connection): void {
    connection.analysis?.release();
    this.#table.remove(connection);
    if (connection.otherHalf !== null && this.#table.remove(connection.otherHalf)) this.#otherHalves--;
    if (connection.rival !== null) connection.rival.rival = null;
    connection.rival = null;
    this.#ended.delete(connection);
    this.#count(connection);
  }

  /** Counts what a segment changed; most of what is watched only waits for skipped bytes, which aren't held. */
  #settle(connection: Connection, position: PacketPosition, direction: Direction): void {
    if (connection.waiting || connection.countedBytes > 0) this.#limitHeld(connection);
    if (connection.bytesAfterEnd > 0) this.#reportAfterEnd(connection, position, direction);
    if (connection.closed) this.#remember(connection);
  }

  /** Keeps the sum of held bytes, and the sum within its limits. */
  #limitHeld(connection: Connection): void {
    const { heldBytes, heldSegments } = this.#limits;
    while (connection.mostHeldBytes > heldBytes || connection.mostHeldSegments > heldSegments) connection.makeRoom();
    this.#count(connection);
    for (const oldest of this.#waiting) {
      if (this.#heldBytes <= this.#limits.heldBytesTotal) break;
      while (oldest.waiting) oldest.makeRoom();
      this.#count(oldest);
      if (oldest !== connection && oldest.closed) this.#remember(oldest);
    }
  }

  #count(connection: Connection): void {
    this.#heldBytes += connection.heldBytes - connection.countedBytes;
    connection.countedBytes = connection.heldBytes;
    if (connection.waiting) this.#waiting.add(connection);
    else this.#waiting.delete(connection);
  }

  /** Connections that wait get no packets of their own, perhaps: time goes on all the same. */
  #checkWaiting(now: PacketPosition): void {
    for (const connection of this.#waiting) {
      connection.pump(now);
      this.#limitHeld(connection);
      if (connection.closed) this.#remember(connection);
    }
  }
}
