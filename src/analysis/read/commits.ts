import type { Member } from '../model/members.ts';
import type { Commit } from '../model/offsets.ts';
import type { Handler, ReadExchange } from './handler.ts';
import { ByPartition } from './partitions.ts';

/** The committed offsets of groups. */
export const commits: Handler = {
  OffsetCommit(exchange, model, counts = model) {
    const { origin, request } = exchange;
    const { offsets } = counts;
    if (request === null) return;
    const { groupId, memberId, generationIdOrMemberEpoch: generation = 0 } = request;
    if (memberId && counts === model) model.groups.seen(origin, groupId, memberId, generation);
    const events = accepted(exchange, memberId ? (model.groups.member(groupId, memberId, origin.server) ?? null) : null);
    if (generation < 0 && events.length > 0) offsets.committedByNonMember(origin, groupId, events);
    for (const event of events) offsets.committed(event);
  },
  TxnOffsetCommit(exchange, model, { offsets } = model) {
    const { request } = exchange;
    if (request === null) return;
    const member = model.groups.member(request.groupId, request.memberId ?? '', exchange.origin.server) ?? null;
    for (const event of accepted(exchange, member)) offsets.committedInTransaction(request, event);
  },
  DescribeGroups({ origin, request }, model, { offsets } = model) {
    for (const group of request?.groups ?? []) offsets.described(origin, group);
  },
  ConsumerGroupDescribe({ origin, request }, model, { offsets } = model) {
    for (const group of request?.groupIds ?? []) offsets.described(origin, group);
  },
  EndTxn({ origin, request, response }, model, { offsets } = model) {
    if (request !== null && response?.errorCode === 0) offsets.transactionEnded(request.producerId, request.committed, origin);
  },
  // In a capture at the group coordinator, this is the only evidence that a transaction has ended.
  WriteTxnMarkers({ origin, request, response }, model, { offsets } = model) {
    if (request === null || response === null) return;
    for (const { producerId, transactionResult } of request.markers) offsets.transactionEnded(producerId, transactionResult, origin);
  },
  OffsetFetch(exchange, model, { offsets } = model) {
    for (const fetched of fetchedOffsets(exchange)) if (fetched.offset >= 0) offsets.listed(fetched);
  },
};

/** The offset is -1 where the group has committed none. Before version 8 a request is for one group. */
export function* fetchedOffsets({ origin, request, response }: ReadExchange<'OffsetFetch'>) {
  for (const { groupId: group, topics = [] } of response?.groups ?? [{ groupId: request?.groupId, topics: response?.topics }])
    for (const each of topics)
      for (const { partitionIndex: partition, committedOffset: offset, errorCode } of each.partitions)
        if (group !== undefined && errorCode === 0)
          yield { origin, group, topic: topicOf(each), isId: each.name === undefined, partition, offset };
}

function accepted({ origin, request, response }: ReadExchange<'OffsetCommit' | 'TxnOffsetCommit'>, member: Member | null): Commit[] {
  if (request === null || response === null) return [];
  const errors = new ByPartition<number>();
  for (const each of response.topics)
    for (const { partitionIndex, errorCode } of each.partitions) errors.set(topicOf(each), partitionIndex, errorCode);
  const group = request.groupId;
  const events: Commit[] = [];
  for (const each of request.topics) {
    const topic = topicOf(each);
    for (const { partitionIndex: partition, committedOffset: offset } of each.partitions)
      if (errors.get(topic, partition) === 0 && offset >= 0) events.push({ origin, group, member, topic, partition, offset });
  }
  return events;
}

export function topicOf({ name, topicId }: { readonly name?: string; readonly topicId?: string }): string {
  return name ?? topicId ?? '';
}
