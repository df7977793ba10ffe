import { isLater, type PacketPosition } from '../pipeline/capture/packet.ts';
import type { DecodedExchange } from '../pipeline/kafka/decoded-exchange.ts';
import { Resends } from '../protocol/decode/records/resends.ts';
import { FETCH } from '../protocol/schema/api-keys.ts';
import { Recent } from './recent.ts';
import type { PartitionTransfer, Transfer } from './transfer.ts';
import { PARTLY_AGAIN } from './transfer-text.ts';

/** The client's side of a connection. */
export interface Peer {
  /** Host and client id. */
  readonly client: string;
  readonly clientId: Uint8Array | null;
  readonly firstRequest: PacketPosition;
  lastRequest: PacketPosition;
}

/** Offsets that were delivered without a break, half-open. */
interface Delivered {
  readonly peer: Peer;
  first: number;
  next: number;
  /** To fetch before this is to go back further than the connection's last response. */
  latest: number;
}

/** An entry may keep the peer of a closed connection alive. */
const PEER_BYTES = 300;

/** Notices records that are fetched or sent again, and commits that go back. */
export class Repeats {
  readonly #delivered = new Recent<Delivered>();
  readonly #commits = new Recent<number>();
  readonly #resends = new Resends();

  /** Empty for routine. Takes each exchange once, in order. */
  markOf(transfer: Transfer, decoded: DecodedExchange, peer: Peer): string {
    const { kind, group, partitions } = transfer;
    const { apiKey, connection } = decoded.exchange;
    // Members of a share group get whole batches of which they acquire a part (KIP-932).
    if (kind === 'fetch') return apiKey === FETCH ? this.#fetched(transfer, connection.stream, peer) : '';
    let mark = '';
    for (const moved of partitions.all) {
      if (kind === 'produce') mark = this.#sent(moved, decoded, peer) || mark;
      else if (kind === 'commit' && decoded.response?.hasErrorCode === false)
        mark = this.#committed(moved, `${connection.server} ${group}`) || mark;
    }
    return mark;
  }

  #fetched(transfer: Transfer, stream: number, peer: Peer): string {
    let hasOld = false;
    let hasNew = false;
    let isRewind = false;
    for (const moved of transfer.partitions.all) {
      if (moved.bytes === 0) continue;
      const { next } = moved;
      const first = Math.max(moved.first, moved.offset);
      const known = this.#deliveredTo(peer, stream, moved);
      const isOld = first < known.next && next > known.first;
      const goesBack = isOld && first < known.latest;
      const isAdjacent = first <= known.next && next >= known.first;
      if (isOld) transfer.refetched += recordsAmong(moved, Math.min(next, known.next) - Math.max(first, known.first));
      hasOld ||= isOld;
      hasNew ||= first < known.first || next > known.next;
      isRewind ||= goesBack;
      known.latest = goesBack ? known.next : first;
      known.first = isAdjacent ? Math.min(first, known.first) : first;
      known.next = isAdjacent ? Math.max(next, known.next) : next;
    }
    if (!hasOld) return '';
    transfer.isRefetch = !isRewind;
    return hasNew ? PARTLY_AGAIN : 'fetched again';
  }

  /** A connection continues another of its client only if that one has been silent since: consumers may share host and id. */
  #deliveredTo(peer: Peer, stream: number, { topic, partition }: PartitionTransfer): Delivered {
    const key = `${stream} ${partition} ${topic}`;
    const own = this.#delivered.get(key);
    if (own?.peer === peer) return own;
    const clientKey = `${peer.client} ${partition} ${topic}`;
    const earlier = this.#delivered.get(clientKey);
    const delivered =
      earlier && !isLater(earlier.peer.lastRequest, peer.firstRequest)
        ? { ...earlier, peer, latest: earlier.next }
        : { peer, first: -1, next: -1, latest: -1 };
    this.#delivered.set(key, delivered, PEER_BYTES);
    this.#delivered.set(clientKey, delivered);
    return delivered;
  }

  #sent(moved: PartitionTransfer, { reason, exchange }: DecodedExchange, { client }: Peer): string {
    const { topic, partition, first: baseOffset, checksum, maxTimestamp, errorCode } = moved;
    if (moved.bytes === 0 || reason === 'no-answer-asked') return '';
    const { stream } = exchange.connection;
    const sentAt = millisOf(exchange.request.first);
    const answeredAt = millisOf(exchange.response?.last);
    const attempt = { client, stream, topic, partition, checksum, maxTimestamp, errorCode, baseOffset, sentAt, answeredAt };
    const resend = this.#resends.check(attempt);
    if (resend === null) return '';
    const other = resend.retry === attempt ? resend.original : resend.retry;
    return resend.kind === 'duplicate' ? `same batch as ${topic}-${partition} @${other.baseOffset}` : 'batch sent again';
  }

  #committed({ topic, partition, offset }: PartitionTransfer, group: string): string {
    const key = `${group} ${partition} ${topic}`;
    const before = this.#commits.get(key) ?? offset;
    this.#commits.set(key, offset);
    return offset < before ? `${topic}-${partition} goes back from @${before} to @${offset}` : '';
  }
}

/** The records in so many of the fetched offsets; NaN if some offsets hold no record. */
function recordsAmong({ records, first, next }: PartitionTransfer, offsets: number): number {
  if (offsets === next - first) return records;
  return records === next - first ? offsets : Number.NaN;
}

function millisOf(at: PacketPosition | null | undefined): number {
  return at ? (at.seconds + at.nanos / 1e9) * 1000 : Number.NaN;
}
