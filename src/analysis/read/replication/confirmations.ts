import { elapsed } from '../../../request/instants.ts';
import { followerIdOf, type Handler } from '../handler.ts';

/**
 * Measures how long each follower takes from a response with uncommitted records to its next Fetch, which confirms them.
 *
 * This handler must run before `fetches`, which calls `partitions.fetched`: a Fetch first ends the previous measurement, and then its
 * response starts the next one.
 */
export const confirmations: Handler = {
  Fetch({ request, decoded, connectionState, requestOutline }, model) {
    const nodeId = followerIdOf(requestOutline);
    const { replicationLink, unconfirmedSince, transitTime } = connectionState;
    connectionState.unconfirmedSince = null;
    if (nodeId === null || decoded.isOfMetadataLog) return;
    if (replicationLink === null || unconfirmedSince === null) return;

    // The leader waits longer than the capture shows: the response travels from the leader to the capture point, and the next Fetch travels
    // back. That round trip is `toServerMillis`, plus `betweenTapsMillis` if there are several capture points.
    const beyondCaptureMillis = transitTime === null ? 0 : transitTime.betweenTapsMillis + transitTime.toServerMillis;
    const delayMillis = elapsed(unconfirmedSince, request.sentAt) + beyondCaptureMillis;
    model.confirmations.recordConfirmation(replicationLink, unconfirmedSince, request.sentAt, delayMillis);
  },

  partitions: {
    fetched({ request, batches, highWatermark }, { decoded, connectionState, requestOutline }, model) {
      const nodeId = followerIdOf(requestOutline);
      if (nodeId === null || batches.bytes === 0) return;

      // The high watermark is the lowest log end offset in the ISR (`Partition.maybeIncrementLeaderHW`). So a follower that gets records
      // from below it is not in the ISR, and no write waits for it.
      const areUncommitted = highWatermark >= 0 && batches.firstOffset >= highWatermark;
      if (!areUncommitted) return;

      connectionState.replicationLink ??= model.confirmations.ensureLink(nodeId, request);
      connectionState.unconfirmedSince = decoded.exchange.response?.first ?? null;
    },
  },

  // The confirming Fetch may be among the bytes that the capture lacks, so the measurement is abandoned.
  gap(connectionState) {
    connectionState.unconfirmedSince = null;
  },
};
