import { elapsed } from '../../origin/instants.ts';
import type { PartitionOutline, TopicOutline } from '../../protocol/decode/outline.ts';
import { batchesOf } from './partitions.ts';
import type { ReadExchange, Reader } from './reader.ts';

/** Times each follower from a response with uncommitted records to its next Fetch on that connection. */
export const confirmations: Reader = {
  Fetch(exchange, cluster) {
    const { origin, decoded, session, requestOutline } = exchange;
    const nodeId = requestOutline?.replicaId ?? -1;
    const { replicationLink, unconfirmedSince, transitTime } = session;
    session.unconfirmedSince = null;
    if (nodeId < 0 || decoded.isOfMetadataLog) return;
    if (replicationLink !== null && unconfirmedSince !== null) {
      const beyondCaptureMillis = transitTime === null ? 0 : transitTime.betweenTapsMillis + transitTime.toServerMillis;
      const millis = elapsed(unconfirmedSince, origin.first) + beyondCaptureMillis;
      cluster.confirmations.confirmed(replicationLink, unconfirmedSince, origin.first, millis);
    }
    if (!hasUncommittedRecords(exchange)) return;
    session.replicationLink ??= cluster.confirmations.linkOf(nodeId, origin);
    session.unconfirmedSince = decoded.exchange.response?.first ?? null;
  },

  gap(session) {
    session.unconfirmedSince = null;
  },
};

/**
 * The high watermark is the lowest log end offset in the ISR (`Partition.maybeIncrementLeaderHW`). So a follower that gets records from
 * below it is not in the ISR, and no write waits for it.
 */
function hasUncommittedRecords({ decoded, responseOutline: response }: ReadExchange<'Fetch'>): boolean {
  for (let i = 0; response !== null && i < response.topics.length; i++) {
    const { partitions } = response.topics[i] as TopicOutline;
    for (let k = 0; k < partitions.length; k++) {
      const data = partitions[k] as PartitionOutline;
      const { bytes, firstOffset } = batchesOf(decoded, 'response', data);
      if (bytes > 0 && data.highWatermark >= 0 && firstOffset >= data.highWatermark) return true;
    }
  }
  return false;
}
