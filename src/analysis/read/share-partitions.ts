import { FINAL_EPOCH, type ShareRequest, shareTransfersOf } from '../../protocol/decode/shares.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import type { Model } from '../model/model.ts';
import { secondsOf } from '../model/series.ts';
import type { ShareSession } from '../model/share-partitions.ts';
import type { ConnectionState } from './connection-state.ts';
import type { Handler, ReadExchange } from './handler.ts';

/** `RecordState.ARCHIVED` */
const ARCHIVED = 4;
/** A group's first member gets epoch 1 or 2, depending on the release. Each later join and leave raises the epoch. */
const MAX_FIRST_MEMBER_EPOCH = 2;

/** The share session on each connection, and the epoch that its next request must have. */
const openSessions = new WeakMap<ConnectionState, ShareSession & { nextEpoch: number }>();

/** Where share groups began, and what became of the records that their members acquired. Only rules need this. */
export const sharePartitions: Handler = {
  ShareFetch: readTransfers,
  ShareAcknowledge: readTransfers,

  ShareGroupHeartbeat({ request, requestBody, responseBody }, model) {
    const isAcceptedJoin = requestBody?.memberEpoch === 0 && responseBody?.errorCode === 0;
    if (!isAcceptedJoin || responseBody.memberEpoch > MAX_FIRST_MEMBER_EPOCH) return;
    model.sharePartitions.creations.ensure(request.server, requestBody.groupId, () => request);
  },

  // A partition's leader sends this request and WriteShareGroupState to the share coordinator, so only a capture at a broker has them.
  ReadShareGroupState({ request, requestBody, responseBody }, model) {
    if (requestBody === null) return;
    for (const { topicId: topic, partitions } of responseBody?.results ?? [])
      for (const { partition, errorCode, startOffset } of partitions)
        if (errorCode === 0 && startOffset < 0)
          model.sharePartitions.recordMissingStartOffset({ request, group: requestBody.groupId, topic, partition });
  },

  WriteShareGroupState({ request, requestBody }, model) {
    if (requestBody === null) return;
    for (const { topicId: topic, partitions } of requestBody.topics) {
      for (const { partition, startOffset, stateBatches } of partitions) {
        const event = { request, group: requestBody.groupId, topic, partition };
        for (const { firstOffset, lastOffset, deliveryState, deliveryCount } of stateBatches) {
          if (deliveryState !== ARCHIVED || lastOffset < firstOffset) continue;
          // Records below the start offset were archived only because retention deleted them.
          if (lastOffset < startOffset) continue;

          model.sharePartitions.markArchived(event, { first: firstOffset, next: lastOffset + 1, deliveryCount });
        }
      }
    }
  },

  gap: (connectionState) => endSession(connectionState, 'interrupted'),

  // The broker releases a member's records when its connection closes (`ShareSessionCache.java`).
  closed: (_, { at, by }, connectionState) =>
    endSession(connectionState, by === 'client' ? 'closed-by-member' : 'interrupted', secondsOf(at)),
};

/** A "transfer" is what one exchange acknowledges and acquires in one partition. */
function readTransfers(exchange: ReadExchange<'ShareFetch' | 'ShareAcknowledge'>, model: Model): void {
  const { request, requestBody, responseBody, connectionState } = exchange;
  if (!requestBody?.groupId) {
    endSession(connectionState, 'interrupted');
    return;
  }

  const session = advanceSession(connectionState, requestBody, request);
  // An unknown timeout is NaN, so that no comparison finds the lock expired.
  const lockMillis = responseBody?.acquisitionLockTimeoutMs || Number.NaN;
  for (const transfer of shareTransfersOf(requestBody, responseBody)) {
    const event = { request, group: requestBody.groupId, topic: transfer.topicId, partition: transfer.partition };
    model.sharePartitions.recordTransfer(event, transfer, session, lockMillis);
  }

  if (responseBody?.errorCode !== 0) endSession(connectionState, 'interrupted');
  else if (requestBody.shareSessionEpoch === FINAL_EPOCH) endSession(connectionState, 'closed-by-member');
}

/** Records a request in the session of its connection, which is opened if necessary, and returns that session. */
function advanceSession(
  connectionState: ConnectionState,
  { memberId, shareSessionEpoch: epoch }: ShareRequest,
  request: RequestInfo,
): ShareSession {
  const openSession = openSessions.get(connectionState);
  // A request with an unexpected epoch begins a new session, or follows requests that the capture lacks.
  const isExpectedEpoch = epoch === openSession?.nextEpoch || epoch === FINAL_EPOCH;
  if (openSession?.memberId !== memberId || !isExpectedEpoch) endSession(connectionState, 'interrupted');

  // The session is looked up again, because `endSession` may just have removed it.
  const session = openSessions.get(connectionState) ?? {
    memberId,
    lastRequest: request,
    knownUntil: Number.POSITIVE_INFINITY,
    isClosed: false,
    nextEpoch: 0,
  };
  session.lastRequest = request;
  session.nextEpoch = epoch + 1;
  openSessions.set(connectionState, session);
  return session;
}

/**
 * Stops following a connection's session. 'interrupted' is any end that the member didn't choose, including requests that the capture
 * lacks. `endSeconds` is the time of the end, in seconds since 1970. Without it, the session is known only until its latest request.
 */
function endSession(connectionState: ConnectionState, how: 'closed-by-member' | 'interrupted', endSeconds?: number): void {
  const session = openSessions.get(connectionState);
  if (session === undefined) return;

  session.knownUntil = endSeconds ?? secondsOf(session.lastRequest.sentAt);
  session.isClosed = how === 'closed-by-member';
  openSessions.delete(connectionState);
}
