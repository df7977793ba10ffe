import { apiKeysOf } from '../../../protocol/schema/api-keys.ts';
import type { Groups } from '../../model/groups/groups.ts';
import { PENDING_GENERATION } from '../../model/groups/participants.ts';
import type { TemporaryChanges } from '../../model/memory/temporary-changes.ts';
import type { ReadExchange } from '../handler.ts';
import { subscribedTopicsIn } from './consumer-protocol.ts';
import { applyJoinRequest, awaitsFirstGeneration } from './join-group.ts';

const MEMBER_APIS = [
  'JoinGroup',
  'SyncGroup',
  'Heartbeat',
  'OffsetCommit',
  'ConsumerGroupHeartbeat',
  'ShareGroupHeartbeat',
  'StreamsGroupHeartbeat',
] as const;
const memberApis = apiKeysOf(...MEMBER_APIS);

/** Records, for one query, that a member is waiting for its coordinator. Otherwise it would seem to have stopped sending heartbeats. */
export function previewMemberRequest(exchange: ReadExchange, groups: Groups, changes: TemporaryChanges): void {
  if (!memberApis.has(exchange.request.apiKey)) return;
  const { request, requestBody } = exchange as ReadExchange<(typeof MEMBER_APIS)[number]>;
  if (!requestBody?.memberId) return;

  const { groupId, memberId } = requestBody;
  const isNew = awaitsFirstGeneration(groups.member(groupId, memberId, request.server));
  const member = groups.previewRequest(request, groupId, memberId, changes);

  const isJoin = 'protocols' in requestBody;
  if (isJoin) {
    applyJoinRequest(member, requestBody);
    const { protocolType, protocols, reason } = requestBody;
    const topics = protocolType === 'consumer' ? subscribedTopicsIn(protocols[0]?.metadata) : undefined;
    const facts = { isNew, join: request, topics, assignors: protocols.map(({ name }) => name), reason: reason || undefined };
    if (request.responseState === 'in-flight') groups.participants.preview(request, member, PENDING_GENERATION, facts, changes);
  }

  const isSync = 'assignments' in requestBody;
  if (isSync) groups.participants.preview(request, member, requestBody.generationId, { sync: request }, changes);
}
