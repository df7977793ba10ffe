import { groupBy, groupByFields, maxOf, unique } from '../../../../base/collections.ts';
import { errorCodesOf } from '../../../../protocol/schema/error-codes.ts';
import { elapsed, isAfter, spanOf } from '../../../../request/instants.ts';
import { type Message, message } from '../../../../wording/message.ts';
import type { Broker } from '../../../entities/brokers.ts';
import { type Failure, failuresOf } from '../../../entities/failures.ts';
import type { Finding, Slots } from '../../../findings/rule.ts';
import { coordinatedName, missingCoordinatorSentence } from '../../../findings/wording/coordinators.ts';
import { missingCoordinator } from '../../../inference/brokers/coordinators.ts';
import { lastSeenOffline, type OfflinePeriod } from '../../../inference/brokers/leader-moves.ts';
import { type Model, memoized } from '../../../model/model.ts';
import type { ReplicationState } from '../../../model/partition-states.ts';
import * as say from '../../../wording/say.ts';

/** Clients that need an offline partition ask for its leader far more often than this. After a longer time, its state is unknown. */
const CURRENT_MILLIS = 60_000;

const [LEADER_NOT_AVAILABLE] = errorCodesOf('LEADER_NOT_AVAILABLE');

/** The fields of any finding about partitions without a leader. `brokers` are those that could lead them again. */
export function describeOffline(
  model: Model,
  periods: readonly OfflinePeriod[],
  brokers: readonly Broker[],
  states: readonly ReplicationState[],
): Slots & Pick<Finding, 'about' | 'harm' | 'action' | 'subjects'> {
  const partitions = unique(periods, ({ partition }) => partition);
  const millis = maxOf(periods, ({ first, back }) => elapsed(first, back ?? model.capture.end));
  const partitionNames = say.partitions(partitions);
  const isOver = periods.every(({ back }) => back !== undefined);

  return {
    more: [message`${partitionNames} had no leader`],
    outcome: isOver
      ? message`the capture shows a leader again ${periods.length === 1 ? 'after' : 'within'} ${say.duration(millis)}`
      : stillOfflineSentence(model, periods),
    subjects: periods.flatMap((period) => errorsDuring(model, period)),
    action: offlineAdvice(brokers, states, isOver),
    about: { brokers, topics: unique(partitions, ({ topic }) => topic) },
    harm: { kind: 'blocked', clients: 1, millis, effect: message`${partitionNames} went offline and had no leader` },
  };
}

/** The present tense is only for partitions that were all still offline near the end of the capture. */
export function tenseOf({ capture }: Model, periods: readonly OfflinePeriod[]): say.Tense {
  const mayBeOver = (period: OfflinePeriod) => period.back !== undefined || elapsed(lastSeenOffline(period), capture.end) > CURRENT_MILLIS;
  return periods.some(mayBeOver) ? 'past' : 'present';
}

function stillOfflineSentence(model: Model, periods: readonly OfflinePeriod[]): Message {
  const unendedPeriods = periods.filter(({ back }) => back === undefined);
  const { last } = spanOf(unendedPeriods.map(lastSeenOffline));
  const when = message`${say.duration(Math.max(0, elapsed(last, model.capture.end)))} before the capture ended`;
  const partitionNames = say.partitions(unendedPeriods.map(({ partition }) => partition));
  return tenseOf(model, unendedPeriods) === 'present'
    ? message`${partitionNames} still had no leader when last seen, ${when}`
    : message`the capture does not show whether ${partitionNames} got a leader again; that was last checked ${when}`;
}

const leaderErrors = memoized((model) =>
  groupBy(
    failuresOf(model).filter(({ code }) => code === LEADER_NOT_AVAILABLE),
    ({ topic }) => topic,
  ),
);

/** The errors that only repeat that the partition has no leader. They become symptoms. */
function errorsDuring(model: Model, { partition, first, back }: OfflinePeriod): Failure[] {
  const errors = leaderErrors(model).get(partition.topic) ?? [];
  return errors.filter((error) => !isAfter(first, error.last) && (back === undefined || isAfter(back, error.first)));
}

function offlineAdvice(brokers: readonly Broker[], states: readonly ReplicationState[], isOver: boolean): Message {
  const advice = isOver ? message`read the log of ${say.brokers(brokers)} at that time` : message`bring back ${say.brokers(brokers)}`;
  if (states.every(({ replicas }) => replicas.length === 1))
    return message`${advice}. Then add replicas with kafka-reassign-partitions, so that another broker can take over next time`;
  if (isOver) return advice;
  return message`${advice}. An unclean election is the last resort, since it loses the records that the new leader lacks`;
}

const missingCoordinators = memoized((model) =>
  groupBy(
    failuresOf(model).flatMap((failure) => missingCoordinator(model, failure) ?? []),
    ({ state }) => state,
  ),
);

/** Adds the groups and transactional ids that had no coordinator in these states. Their errors become symptoms. */
export function withCoordinators(model: Model, finding: Finding, states: readonly ReplicationState[], tense: say.Tense): Finding {
  const coordinators = states.flatMap((state) => missingCoordinators(model).get(state) ?? []);
  const [first, ...others] = groupByFields(coordinators, coordinatedName).map(([coordinator]) => coordinator);
  if (first === undefined) return finding;

  const names = others.length > 0 ? message`${coordinatedName(first)} and ${others.length} more` : coordinatedName(first);
  const otherPartitions = message`the ${say.plural(others.length, 'partition')} of ${say.list(others.map(coordinatedName))}`;
  return {
    ...finding,
    title: message`${finding.title}, so ${names} ${have(others.length + 1, tense)} no coordinator`,
    more: [
      ...(finding.more ?? []),
      missingCoordinatorSentence(first),
      others.length > 0 && message`${otherPartitions} ${say.be(others.length, tense)} offline too`,
    ],
    subjects: [...(finding.subjects ?? []), ...coordinators.map(({ failure }) => failure)],
  };
}

function have(count: number, tense: say.Tense) {
  if (tense === 'past') return 'had';
  return count === 1 ? 'has' : 'have';
}
