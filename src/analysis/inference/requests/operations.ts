import { groupBy, groupByFields } from '../../../base/collections.ts';
import { isAfter } from '../../../request/instants.ts';
import type { Client } from '../../../request/request-info.ts';
import { clusterIdOf } from '../../entities/brokers.ts';
import { isMemberOf, membersOf } from '../../entities/memberships.ts';
import { type AdminOperation, operationsOf } from '../../entities/operations.ts';
import { positionsByClient } from '../../entities/positions.ts';
import { type Model, memoized } from '../../model/model.ts';
import type { NonMemberClient } from '../../model/offsets.ts';
import { countBefore } from './partition-increases.ts';

/**
 * The admin operations, sorted by time. Each OffsetCommit from outside a group is recorded as an `offsets-set` operation, but only those
 * that are offset resets are kept here.
 */
export const adminOperations = memoized((model) => {
  const earlierCommitters = new Set<NonMemberClient>();
  return operationsOf(model).flatMap((operation): AdminOperation[] => {
    if (operation.kind === 'partitions-added') return [{ ...operation, countBefore: countBefore(model, operation) }];
    if (operation.kind !== 'offsets-set') return [operation];

    // If the model has no details about the committer, the operation is kept, since nothing shows that it is not a reset.
    const committer = model.offsets.nonMember(operation.request.client, operation.group.id, operation.request.server);
    if (committer === undefined) return [{ ...operation, moved: null }];

    // How far the offsets moved is known only for a client's first commit to a group.
    const moved = earlierCommitters.has(committer) ? null : committer.moved;
    earlierCommitters.add(committer);
    return isReset(model, operation, committer) ? [{ ...operation, moved }] : [];
  });
});

type NonMemberCommit = Extract<AdminOperation, { kind: 'offsets-set' | 'offsets-deleted' }>;

/**
 * Whether a non-member's commit is an offset reset by an operator. Consumers that assign their own partitions, and MirrorMaker, commit in
 * the same way, but regularly and only forward. A tool first describes the group, to make sure that it is empty
 * (`ConsumerGroupCommand.resetOffsets`).
 */
function isReset(model: Model, commit: NonMemberCommit, committer: NonMemberClient): boolean {
  const { client, endpoint } = commit.request;
  if (!isMemberOf(model, client, commit.group) && commitsWhatItRead(model, commit, committer)) return false;

  // `isRegular` means that the client committed more than once on one connection.
  const hasRewound = committer.moved !== null && committer.moved.back > 0;
  const actsLikeTool = !committer.isRegular && (committer.hasDescribed || hasRewound);
  if (actsLikeTool) return true;

  // Any other commit is a reset only if the group has members, and the committer is none of them.
  const members = membersOf(model, commit.group);
  if (members.length === 0) return false;
  if (committer.isRegular) return members.every(({ firstRequest }) => firstRequest.client !== client);
  // A one-off committer may have the client id and host of a member, so it counts as that member only on the member's own connection.
  return members.every(({ lastRequest }) => lastRequest.endpoint !== endpoint);
}

/** Whether the committer acts like a consumer that assigns its own partitions: it had fetched the records that it commits. */
function commitsWhatItRead(model: Model, { request, topics }: NonMemberCommit, { moved, isRegular }: NonMemberClient): boolean {
  // A position tracks a client's fetches from one partition. Its `furthestOffset` is -1 until records are delivered.
  const earlierReads = (positionsByClient(model).get(request.client) ?? [])
    .filter((position) => topics.includes(position.topic) && position.furthestOffset >= 0)
    .filter((position) => isAfter(request.sentAt, position.request.sentAt));
  if (isRegular || moved === null) return earlierReads.length > 0;

  // A script that resets offsets may fetch too. So after a single commit, the new offset (`moved.to`) must lie in the fetched range.
  return earlierReads.some(({ firstOffset, furthestOffset }) => firstOffset < moved.to && moved.to <= furthestOffset);
}

/** The CreateTopics operations of each topic. */
export const creations = memoized((model) =>
  groupBy(
    adminOperations(model).flatMap((operation) => (operation.kind === 'topic-created' ? operation : [])),
    ({ topic }) => topic,
  ),
);

/**
 * For each operation that creates, changes or deletes a topic, ACL, quota or password: the previous and the next operation on the same
 * target.
 */
export const adjacentOperations = memoized((model) => {
  const histories = groupByFields(
    adminOperations(model).filter((each) => targetOf(each) !== null),
    (each) => [clusterIdOf(model, each.request.server), targetOf(each)],
  );

  const neighbors = new Map<AdminOperation, { readonly previous: AdminOperation | undefined; readonly next: AdminOperation | undefined }>();
  for (const history of histories) {
    for (const [index, operation] of history.entries())
      neighbors.set(operation, { previous: history[index - 1], next: history[index + 1] });
  }
  return neighbors;
});

/** A grouping key for the quota, password, ACL or topic that an operation changes; null for other operations. */
function targetOf(operation: AdminOperation): unknown {
  if (operation.kind === 'quota') return [operation.entity, operation.key];
  if ('user' in operation) return [operation.user, operation.mechanism];
  if ('acl' in operation) return operation.acl;
  return operation.kind === 'topic-created' || operation.kind === 'topic-deleted' ? operation.topic : null;
}

/** The producers and consumers that had used a topic before an operation on it. */
export function earlierUsers(operation: AdminOperation): Client[] {
  const flows = 'topic' in operation ? operation.topic.flows : [];
  return flows
    .filter(({ role, first }) => role !== 'follower' && isAfter(operation.request.answeredAt, first))
    .map(({ request }) => request.client);
}

/** Whether a client deleted a topic that it had created in the capture itself and that no other host had used, as tests do. */
export function isTemporaryTopic(model: Model, deletion: AdminOperation): boolean {
  const { client } = deletion.request;
  const previous = adjacentOperations(model).get(deletion)?.previous;
  if (previous?.kind !== 'topic-created' || previous.request.client !== client) return false;
  return earlierUsers(deletion).every(({ host }) => host === client.host);
}
