import type { PacketPosition } from '../capture/packet.ts';
import type { TcpAnalysis } from './analyzer/tcp-analysis.ts';
import { Connection } from './connection.ts';
import type { DeliveryOwner } from './delivery.ts';
import type { FlowKey } from './flow-table.ts';
import { Lifetime } from './lifetime.ts';
import type { Direction, StreamSink } from './stream-sink.ts';

export type SinkOpener = (entry: FlowEntry) => StreamSink;

/** A connection in the reassembler's flow table, with its addresses, its relations to other entries, and what the limits count of it. */
export class FlowEntry implements DeliveryOwner {
  /** As Wireshark counts `tcp.stream`. */
  readonly stream: number;
  readonly key: FlowKey;
  readonly connection: Connection;
  /** The next entry in the flow table's bucket. */
  chained: FlowEntry | null = null;
  /** Null unless an observer watches connections. */
  analysis: TcpAnalysis | null = null;

  /** Set if this entry only has the addresses of a redirected connection's second direction: see `redirects.ts`. */
  partOf: FlowEntry | null = null;
  /** The reverse of {@link partOf}. */
  otherHalf: FlowEntry | null = null;
  /** The connection whose first segment this one's repeats between other endpoints. */
  openedBefore: FlowEntry | null = null;
  /** Another connection between the same endpoints at the same time, with other sequence numbers: see `rivals.ts`. */
  rival: FlowEntry | null = null;
  /** The packet with which its rival began, until this connection shows that it goes on. */
  displaced: { readonly at: PacketPosition; readonly isBySyn: boolean } | null = null;
  /** It was found to carry the same bytes as its rival. */
  repeatsRival = false;
  /** The stream number that its handshake got when it was recorded again after the end. */
  repeatedAs: number | null = null;

  /** It has ended, and is one of the `EndedConnections`. */
  isRemembered = false;
  /** Ordinal of its last segment among those of all connections, for eviction. */
  lastUsed = 0;
  /** Its part of the reassembler's total of held bytes. */
  countedBytes = 0;
  readonly #openSink: SinkOpener;

  constructor(stream: number, key: FlowKey, openSink: SinkOpener, lifetime = new Lifetime()) {
    this.stream = stream;
    this.key = key;
    this.#openSink = openSink;
    this.connection = new Connection(this, lifetime);
  }

  /** The endpoint that sends a direction: `192.0.2.1:51234`. */
  endpoint(direction: Direction): string {
    return direction === 1 && this.otherHalf !== null ? this.otherHalf.key.endpoint(0) : this.key.endpoint(direction);
  }

  createSink(): StreamSink {
    return this.#openSink(this);
  }

  noteGap(direction: Direction, seq: number, bytes: number): void {
    this.analysis?.gap(direction, seq, bytes);
  }
}
