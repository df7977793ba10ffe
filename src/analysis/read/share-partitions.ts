import { FINAL_EPOCH, type ShareRequest, shareTransfersOf } from '../../protocol/decode/shares.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import { secondsOf } from '../model/series.ts';
import type { ShareSession } from '../model/share-partitions.ts';
import type { ConnectionState } from './connection-state.ts';
import type { ExchangeHook, Handler } from './handler.ts';

/** `RecordState.ARCHIVED` */
const ARCHIVED = 4;
/** A group's first member gets epoch 1 or 2, depending on the release. Each later join and leave raises the epoch. */
const NEW_GROUP_EPOCH = 2;

/** The share session on each connection, and the epoch that its next request must have. */
const openSessions = new WeakMap<ConnectionState, ShareSession & { nextEpoch: number }>();

const followRecords: ExchangeHook<'ShareFetch' | 'ShareAcknowledge'> = (
  { request, requestBody, responseBody, connectionState },
  { sharePartitions },
) => {
  if (!requestBody?.groupId) return endSession(connectionState);
  const { groupId: group } = requestBody;
  const session = sessionOf(connectionState, requestBody, request);
  const lockMillis = responseBody?.acquisitionLockTimeoutMs || Number.NaN;
  for (const transfer of shareTransfersOf(requestBody, responseBody))
    sharePartitions.transferred({ request, group, topic: transfer.topicId, partition: transfer.partition }, transfer, session, lockMillis);
  if (responseBody?.errorCode !== 0) endSession(connectionState);
  else if (requestBody.shareSessionEpoch === FINAL_EPOCH) endSession(connectionState, true);
};

/** Where share groups began, and what became of the records that their members acquired. Only rules need this. */
export const sharePartitions: Handler = {
  ShareFetch: followRecords,
  ShareAcknowledge: followRecords,
  ShareGroupHeartbeat({ request, requestBody, responseBody }, model) {
    if (requestBody?.memberEpoch !== 0 || responseBody?.errorCode !== 0 || responseBody.memberEpoch > NEW_GROUP_EPOCH) return;
    model.sharePartitions.creations.ensure(request.server, requestBody.groupId, () => request);
  },
  // A partition's leader sends the next two requests to the share coordinator, so only a capture at a broker has them.
  ReadShareGroupState({ request, requestBody, responseBody }, model) {
    if (requestBody === null) return;
    for (const { topicId: topic, partitions } of responseBody?.results ?? [])
      for (const { partition, errorCode, startOffset } of partitions)
        if (errorCode === 0 && startOffset < 0)
          model.sharePartitions.uninitialized({ request, group: requestBody.groupId, topic, partition });
  },
  WriteShareGroupState({ request, requestBody }, model) {
    if (requestBody === null) return;
    for (const { topicId: topic, partitions } of requestBody.topics) {
      for (const { partition, startOffset, stateBatches } of partitions) {
        const event = { request, group: requestBody.groupId, topic, partition };
        // Records below the start offset are archived because retention deleted them.
        for (const { firstOffset: first, lastOffset, deliveryState, deliveryCount } of stateBatches)
          if (deliveryState === ARCHIVED && lastOffset >= Math.max(first, startOffset))
            model.sharePartitions.archived(event, { first, next: lastOffset + 1, deliveryCount });
      }
    }
  },
  gap: (connectionState) => endSession(connectionState),
  // The broker releases a member's records when its connection closes (`ShareSessionCache.java`).
  closed: (_, { at, by }, connectionState) => endSession(connectionState, by === 'client', secondsOf(at)),
};

/** A request with an unexpected epoch begins a new session, or follows requests that the capture lacks. */
function sessionOf(
  connectionState: ConnectionState,
  { memberId, shareSessionEpoch: epoch }: ShareRequest,
  request: RequestInfo,
): ShareSession {
  const known = openSessions.get(connectionState);
  if (known?.memberId !== memberId || (epoch !== known.nextEpoch && epoch !== FINAL_EPOCH)) endSession(connectionState);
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

/** Without a time, the session is known only until its latest request. */
function endSession(connectionState: ConnectionState, isByMember = false, time?: number): void {
  const session = openSessions.get(connectionState);
  if (session === undefined) return;
  session.knownUntil = time ?? secondsOf(session.lastRequest.sentAt);
  session.isClosed = isByMember;
  openSessions.delete(connectionState);
}
