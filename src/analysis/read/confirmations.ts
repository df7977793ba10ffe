import { elapsed } from '../../request/instants.ts';
import type { Handler } from './handler.ts';

/** Times each follower from a response with uncommitted records to its next Fetch on that connection. Must come before `fetches`. */
export const confirmations: Handler = {
  Fetch({ request, decoded, connectionState, requestOutline }, model) {
    const nodeId = requestOutline?.replicaId ?? -1;
    const { replicationLink, unconfirmedSince, transitTime } = connectionState;
    connectionState.unconfirmedSince = null;
    if (nodeId < 0 || decoded.isOfMetadataLog) return;
    if (replicationLink !== null && unconfirmedSince !== null) {
      const beyondCaptureMillis = transitTime === null ? 0 : transitTime.betweenTapsMillis + transitTime.toServerMillis;
      const millis = elapsed(unconfirmedSince, request.sentAt) + beyondCaptureMillis;
      model.confirmations.confirmed(replicationLink, unconfirmedSince, request.sentAt, millis);
    }
  },

  partitions: {
    // The high watermark is the lowest log end offset in the ISR (`Partition.maybeIncrementLeaderHW`). So a follower that gets records from
    // below it is not in the ISR, and no write waits for it.
    fetched({ request, batches, highWatermark }, { decoded, connectionState, requestOutline }, model) {
      const nodeId = requestOutline?.replicaId ?? -1;
      if (nodeId < 0 || batches.bytes === 0 || highWatermark < 0 || batches.firstOffset < highWatermark) return;
      connectionState.replicationLink ??= model.confirmations.linkOf(nodeId, request);
      connectionState.unconfirmedSince = decoded.exchange.response?.first ?? null;
    },
  },

  gap(connectionState) {
    connectionState.unconfirmedSince = null;
  },
};
