import { elapsed } from '../../request/instants.ts';
import type { Handler } from './handler.ts';

/**
 * Measures how long each follower takes from a response with uncommitted records to its next Fetch, which confirms them.
 *
 * This handler must run before `fetches`, which calls `partitions.fetched`: a Fetch first ends the previous measurement, and then its
 * response starts the next one.
 */
export const confirmations: Handler = {
  Fetch({ request, decoded, connectionState, requestOutline }, model) {
    const nodeId = requestOutline?.replicaId ?? -1;
    const { replicationLink, unconfirmedSince, transitTime } = connectionState;
    connectionState.unconfirmedSince = null;
    if (nodeId < 0 || decoded.isOfMetadataLog) return;
    if (replicationLink === null || unconfirmedSince === null) return;

    // The leader also waits while the packets travel between it and the capture point.
    const beyondCaptureMillis = transitTime === null ? 0 : transitTime.betweenTapsMillis + transitTime.toServerMillis;
    const delayMillis = elapsed(unconfirmedSince, request.sentAt) + beyondCaptureMillis;
    model.confirmations.recordConfirmation(replicationLink, unconfirmedSince, request.sentAt, delayMillis);
  },

  partitions: {
    fetched({ request, batches, highWatermark }, { decoded, connectionState, requestOutline }, model) {
      const nodeId = requestOutline?.replicaId ?? -1;
      if (nodeId < 0 || batches.bytes === 0) return;

      // The high watermark is the lowest log end offset in the ISR (`Partition.maybeIncrementLeaderHW`). So a follower that gets records
      // from below it is not in the ISR, and no write waits for it.
      const areUncommitted = highWatermark >= 0 && batches.firstOffset >= highWatermark;
      if (!areUncommitted) return;

      connectionState.replicationLink ??= model.confirmations.ensureLink(nodeId, request);
      connectionState.unconfirmedSince = decoded.exchange.response?.first ?? null;
    },
  },

  gap(connectionState) {
    connectionState.unconfirmedSince = null;
  },
};
