// The coordinator of a group or a transactional id is the leader of one partition of __consumer_offsets or __transaction_state. While that
// partition is offline, the group or the id has no coordinator.

import { groupBy, groupByFields } from '../../../../base/collections.ts';
import { type Message, message } from '../../../../wording/message.ts';
import { failuresOf } from '../../../entities/failures.ts';
import type { Finding } from '../../../findings/rule.ts';
import { missingCoordinator } from '../../../inference/brokers/coordinators.ts';
import { type Model, memoized } from '../../../model/model.ts';
import type { ReplicationState } from '../../../model/replication/partition-states.ts';
import * as say from '../../../names/say.ts';
import { coordinatedName, missingCoordinatorSentence } from '../../../wording/brokers/coordinators.ts';

/**
 * Extends a finding about offline partitions with the groups and transactional ids that had no coordinator as a result. `states` are the
 * states in which the partitions were listed as offline.
 */
export function withMissingCoordinators(model: Model, finding: Finding, states: readonly ReplicationState[], tense: say.Tense): Finding {
  const occurrences = states.flatMap((state) => missingCoordinatorsByState(model).get(state) ?? []);
  const onePerGroupOrId = groupByFields(occurrences, coordinatedName).map(([occurrence]) => occurrence);
  const [first, ...others] = onePerGroupOrId;
  if (first === undefined) return finding;

  const names = others.length > 0 ? message`${coordinatedName(first)} and ${others.length} more` : coordinatedName(first);
  return {
    ...finding,
    title: message`${finding.title}, so ${names} ${have(others.length + 1, tense)} no coordinator`,
    more: [
      ...(finding.more ?? []),
      missingCoordinatorSentence(first),
      others.length > 0 && alsoOfflineSentence(others.map(coordinatedName), tense),
    ],
    // With the coordinator errors as its subjects, this finding is shown as their cause.
    subjects: [...(finding.subjects ?? []), ...occurrences.map(({ failure }) => failure)],
  };
}

function alsoOfflineSentence(groupsAndIds: Message[], tense: say.Tense): Message {
  const partitions = message`the ${say.plural(groupsAndIds.length, 'partition')} of ${say.list(groupsAndIds)}`;
  return message`${partitions} ${say.be(groupsAndIds.length, tense)} offline too`;
}

/** Has an entry for each failure that a missing coordinator caused. */
const missingCoordinatorsByState = memoized((model) =>
  groupBy(
    failuresOf(model).flatMap((failure) => missingCoordinator(model, failure) ?? []),
    ({ state }) => state,
  ),
);

function have(count: number, tense: say.Tense) {
  if (tense === 'past') return 'had';
  return count === 1 ? 'has' : 'have';
}
