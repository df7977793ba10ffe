import { isLater, type PacketPosition } from '../../pipeline/capture/packet.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { Recent } from '../../protocol/decode/records/recent.ts';
import { Resends } from '../../protocol/decode/records/resends.ts';
import { FETCH } from '../../protocol/schema/api-keys.ts';
import { byTopicAndPartition, type PartitionTransfer, type Transfer } from './transfer.ts';
import { joined, shortList } from './words.ts';

/** The client's side of a connection. */
export interface Peer {
  /** A key for the client. */
  client: string;
  readonly clientId: Uint8Array | null;
  readonly firstRequestAt: PacketPosition;
  lastRequestAt: PacketPosition;
}

/** A contiguous range of offsets that a connection has fetched: from `first` up to, but not including, `next`. */
interface Delivered {
  readonly peer: Peer;
  first: number;
  next: number;
  /** A Fetch below this offset is a rewind: it goes back further than the connection's last response. */
  latest: number;
}

/** Counted for each entry, because an entry may keep the `Peer` of a closed connection in memory. */
const PEER_BYTES = 300;

/** Detects records that are fetched or produced again, and commits that move an offset backwards. */
export class RecordRepeats {
  readonly #delivered = Recent.ofBytes<Delivered>();
  readonly #commits = Recent.ofBytes<number>();
  readonly #resends = new Resends();

  /** Sets a transfer's `mark` or `overlap`. Must get each exchange exactly once, in order. */
  mark(transfer: Transfer, decoded: DecodedExchange, peer: Peer): void {
    const { kind, group, partitions } = transfer;
    const { apiKey, connection } = decoded.exchange;
    // ShareFetch is not checked, because its response says how often each record has been delivered (KIP-932).
    if (apiKey === FETCH) this.#fetched(transfer, connection.stream, peer);
    else if (kind === 'produce') transfer.mark = this.#resendText(partitions.all, decoded, peer);
    else if (kind === 'commit' && decoded.response?.hasErrorCode === false)
      transfer.mark = this.#rewindText(partitions.all, `${connection.server} ${group}`);
  }

  #fetched(transfer: Transfer, stream: number, peer: Peer): void {
    let hasOld = false;
    let hasNew = false;
    let isRewind = false;
    for (const entry of transfer.partitions.all) {
      if (entry.bytes === 0) continue;
      const { next } = entry;
      const first = Math.max(entry.first, entry.offset);
      const known = this.#deliveredTo(peer, stream, entry);
      const isOld = first < known.next && next > known.first;
      const goesBack = isOld && first < known.latest;
      const isAdjacent = first <= known.next && next >= known.first;
      if (isOld) transfer.refetched += recordsAmong(entry, Math.min(next, known.next) - Math.max(first, known.first));
      hasOld ||= isOld;
      hasNew ||= first < known.first || next > known.next;
      isRewind ||= goesBack;
      known.latest = goesBack ? known.next : first;
      known.first = isAdjacent ? Math.min(first, known.first) : first;
      known.next = isAdjacent ? Math.max(next, known.next) : next;
    }
    if (!hasOld) return;
    transfer.isRefetch = !isRewind;
    transfer.overlap = hasNew ? 'part' : 'all';
  }

  /**
   * A new connection inherits the range of its client's earlier connection only if that connection has sent no request since the new one
   * began. Otherwise they may be two consumers with the same host and client id.
   */
  #deliveredTo(peer: Peer, stream: number, { topic, partition }: PartitionTransfer): Delivered {
    const key = `${stream} ${partition} ${topic}`;
    const own = this.#delivered.get(key);
    if (own?.peer === peer) return own;
    const clientKey = `${peer.client} ${partition} ${topic}`;
    const earlier = this.#delivered.get(clientKey);
    const delivered =
      earlier && !isLater(earlier.peer.lastRequestAt, peer.firstRequestAt)
        ? { ...earlier, peer, latest: earlier.next }
        : { peer, first: -1, next: -1, latest: -1 };
    this.#delivered.set(key, delivered, PEER_BYTES);
    this.#delivered.set(clientKey, delivered);
    return delivered;
  }

  #resendText(entries: readonly PartitionTransfer[], decoded: DecodedExchange, peer: Peer): string {
    let marks: Set<string> | undefined;
    for (const entry of entries) {
      const mark = this.#sent(entry, decoded, peer);
      if (mark !== '') marks = (marks ?? new Set<string>()).add(mark);
    }
    return marks === undefined ? '' : shortList([...marks]);
  }

  #sent(entry: PartitionTransfer, { exchange }: DecodedExchange, { client }: Peer): string {
    const { topic, partition, first: baseOffset, checksum, maxTimestamp, errorCode } = entry;
    if (entry.bytes === 0 || exchange.responseState === 'not-expected') return '';
    const { stream } = exchange.connection;
    const sentAt = millisOf(exchange.first);
    const answeredAt = millisOf(exchange.response?.last);
    const attempt = { client, stream, topic, partition, checksum, maxTimestamp, errorCode, baseOffset, sentAt, answeredAt };
    const resend = this.#resends.check(attempt);
    if (resend === null) return '';
    const other = resend.retry === attempt ? resend.original : resend.retry;
    return resend.kind === 'duplicate' ? `same batch as ${topic}-${partition} @${other.baseOffset}` : 'batch sent again';
  }

  /** `orders-0 goes back from @22 to @3, orders-1 from @21 to @2`; empty if no offset does. */
  #rewindText(entries: readonly PartitionTransfer[], group: string): string {
    const rewinds: (PartitionTransfer & { readonly before: number })[] = [];
    for (const entry of entries) {
      const key = `${group} ${entry.partition} ${entry.topic}`;
      const before = this.#commits.get(key) ?? entry.offset;
      this.#commits.set(key, entry.offset);
      if (entry.offset < before) rewinds.push({ ...entry, before });
    }

    return shortList(rewinds.sort(byTopicAndPartition), (rewind) => {
      const { topic, partition, before, offset } = rewind;
      return joined(' ', `${topic}-${partition}`, rewind === rewinds[0] && 'goes back', `from @${before} to @${offset}`);
    });
  }
}

/** The number of records in `offsets` of the fetched offsets; NaN if that is unknown because some offsets hold no record. */
function recordsAmong({ records, first, next }: PartitionTransfer, offsets: number): number {
  if (offsets === next - first) return records;
  return records === next - first ? offsets : Number.NaN;
}

function millisOf(at: PacketPosition | null | undefined): number {
  return at ? (at.seconds + at.nanos / 1e9) * 1000 : Number.NaN;
}
