import type { Commit } from '../../model/consumers/group-offset.ts';
import { type Member, NO_GENERATION } from '../../model/groups/members.ts';
import type { Committed } from '../../model/traffic/traffic-events.ts';
import { countsForModel } from '../counts-for-model.ts';
import type { Handler, ReadExchange } from '../handler.ts';
import { ByPartition } from '../traffic/partitions.ts';

/**
 * Reads the committed offsets of groups into the stores in each method's third argument. Every exchange is first read into the model.
 * An exchange that matches the user's filter is then read again, into the filter's own stores.
 */
export const commits: Handler = {
  OffsetCommit(exchange, model, counts = model) {
    const { request, requestBody } = exchange;
    const { offsets } = counts;
    if (requestBody === null) return;

    const { groupId, memberId } = requestBody;
    const generation = requestBody.generationIdOrMemberEpoch ?? NO_GENERATION;
    // Groups are stored only in the model, so the second reading must not record the request again.
    if (memberId && countsForModel(counts, model)) model.groups.recordRequest(request, groupId, memberId, generation);

    const member = memberId ? model.groups.member(groupId, memberId, request.server) : undefined;
    const events = acceptedCommits(exchange, member ?? null);
    // Admin tools, and consumers that assign partitions to themselves, commit with generation -1.
    const isFromNonMember = generation < 0;
    if (isFromNonMember && events.length > 0) offsets.recordNonMemberCommit(request, groupId, events);
    for (const event of events) offsets.recordCommit(event);
  },

  TxnOffsetCommit(exchange, model, { offsets } = model) {
    const { requestBody } = exchange;
    if (requestBody === null) return;

    const member = model.groups.member(requestBody.groupId, requestBody.memberId ?? '', exchange.request.server) ?? null;
    for (const event of acceptedCommits(exchange, member)) offsets.recordTransactionalCommit(requestBody, event);
  },

  // Admin tools describe the group whose offsets they commit. That helps to tell them from consumers that commit without joining.
  DescribeGroups({ request, requestBody }, model, { offsets } = model) {
    for (const group of requestBody?.groups ?? []) offsets.recordDescribe(request, group);
  },

  ConsumerGroupDescribe({ request, requestBody }, model, { offsets } = model) {
    for (const group of requestBody?.groupIds ?? []) offsets.recordDescribe(request, group);
  },

  EndTxn({ request, requestBody, responseBody }, model, { offsets } = model) {
    if (requestBody !== null && responseBody?.errorCode === 0)
      offsets.recordTransactionEnd(requestBody.producerId, requestBody.committed, request);
  },

  // In a capture at the group coordinator, this is the only evidence that a transaction has ended.
  WriteTxnMarkers({ request, requestBody, responseBody }, model, { offsets } = model) {
    if (requestBody === null || responseBody === null) return;
    for (const { producerId, transactionResult } of requestBody.markers)
      offsets.recordTransactionEnd(producerId, transactionResult, request);
  },

  OffsetFetch(exchange, model, { offsets } = model) {
    for (const fetched of fetchedOffsets(exchange)) if (fetched.offset >= 0) offsets.recordFetchedOffset(fetched);
  },
};

/** The partitions of an OffsetFetch response with this error, by default none. An offset is -1 where the group has committed none. */
export function* fetchedOffsets({ request, requestBody, responseBody }: ReadExchange<'OffsetFetch'>, withError = 0): Generator<Committed> {
  if (responseBody === null) return;

  // Before version 8, a request is for one group, which the response doesn't name.
  const groups = responseBody.groups ?? [{ groupId: requestBody?.groupId, topics: responseBody.topics }];
  for (const { groupId: group, topics } of groups) {
    if (group === undefined || topics === undefined) continue;

    for (const fetchedTopic of topics) {
      const topic = topicOf(fetchedTopic);
      const isId = fetchedTopic.name === undefined;
      for (const { partitionIndex: partition, committedOffset: offset, errorCode } of fetchedTopic.partitions) {
        if (errorCode === withError) yield { request, group, topic, isId, partition, offset };
      }
    }
  }
}

function acceptedCommits(
  { request, requestBody, responseBody }: ReadExchange<'OffsetCommit' | 'TxnOffsetCommit'>,
  member: Member | null,
): Commit[] {
  if (requestBody === null || responseBody === null) return [];

  const errorCodes = new ByPartition<number>();
  for (const responseTopic of responseBody.topics)
    for (const { partitionIndex, errorCode } of responseTopic.partitions) errorCodes.set(topicOf(responseTopic), partitionIndex, errorCode);

  const group = requestBody.groupId;
  const events: Commit[] = [];
  for (const requestTopic of requestBody.topics) {
    const topic = topicOf(requestTopic);
    const isId = requestTopic.name === undefined;
    for (const { partitionIndex: partition, committedOffset: offset } of requestTopic.partitions) {
      const isAccepted = errorCodes.get(topic, partition) === 0;
      if (isAccepted && offset >= 0) events.push({ request, group, member, topic, isId, partition, offset });
    }
  }
  return events;
}

export function topicOf({ name, topicId }: { readonly name?: string; readonly topicId?: string }): string {
  return name ?? topicId ?? '';
}
