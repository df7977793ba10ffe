import { groupBy, groupByFields } from '../../../base/collections.ts';
import { isBefore } from '../../../request/instants.ts';
import type { Client } from '../../../request/request-info.ts';
import { clusterIdOf } from '../../entities/brokers/brokers.ts';
import { type AdminOperation, operationsOf } from '../../entities/operations.ts';
import { type Model, memoized } from '../../model/model.ts';
import { countBefore } from '../topics/partition-increases.ts';
import { offsetMoveOf } from './offset-moves.ts';
import { isOffsetReset } from './offset-resets.ts';

/**
 * The admin operations, sorted by time. Each OffsetCommit from outside a group is recorded as an `offsets-set` operation, but only those
 * that are offset resets are kept here.
 */
export const adminOperations = memoized((model) => {
  return operationsOf(model).flatMap((operation): AdminOperation[] => {
    if (operation.kind === 'partitions-added') return [{ ...operation, countBefore: countBefore(model, operation) }];
    if (operation.kind !== 'offsets-set') return [operation];

    // If the model has no details about the committer, the operation is kept, since nothing shows that it is not a reset.
    const committer = model.offsets.nonMember(operation.request.client, operation.group.id, operation.request.server);
    if (committer === undefined) return [{ ...operation, moved: null }];

    const commit = { ...operation, moved: offsetMoveOf(model, operation.request) };
    return isOffsetReset(model, commit, committer) ? [commit] : [];
  });
});

/** The CreateTopics operations of each topic. */
export const creations = memoized((model) =>
  groupBy(
    adminOperations(model).flatMap((operation) => (operation.kind === 'topic-created' ? operation : [])),
    ({ topic }) => topic,
  ),
);

interface Neighbors {
  readonly previous: AdminOperation | undefined;
  readonly next: AdminOperation | undefined;
}

/** For each operation, the previous and the next one on the same topic, ACL, quota or password. */
export const adjacentOperations = memoized((model) => {
  const operations = adminOperations(model).filter((each) => historyKeyOf(each) !== null);
  const histories = groupByFields(operations, (each) => [clusterIdOf(model, each.request.server), historyKeyOf(each)]);

  const neighbors = new Map<AdminOperation, Neighbors>();
  for (const history of histories) {
    for (const [index, operation] of history.entries())
      neighbors.set(operation, { previous: history[index - 1], next: history[index + 1] });
  }
  return neighbors;
});

/** Identifies the quota, password or ACL that an operation changes, or the topic that it creates or deletes. Otherwise null. */
function historyKeyOf(operation: AdminOperation): unknown {
  if (operation.kind === 'quota') return [operation.entity, operation.key];
  if ('user' in operation) return [operation.user, operation.mechanism];
  if ('acl' in operation) return operation.acl;
  return operation.kind === 'topic-created' || operation.kind === 'topic-deleted' ? operation.topic : null;
}

/** The producers and consumers that had used a topic before an operation on it. */
export function earlierUsers(operation: AdminOperation): Client[] {
  const traffic = 'topic' in operation ? operation.topic.traffic : [];
  return traffic
    .filter(({ role, first }) => role !== 'follower' && isBefore(first, operation.request.answeredAt))
    .map(({ request }) => request.client);
}

/** Whether a client deleted a topic that it had created in the capture itself and that no other host had used, as tests do. */
export function isTemporaryTopic(model: Model, deletion: AdminOperation): boolean {
  const { client } = deletion.request;
  const previous = adjacentOperations(model).get(deletion)?.previous;
  if (previous?.kind !== 'topic-created' || previous.request.client !== client) return false;
  return earlierUsers(deletion).every(({ host }) => host === client.host);
}
