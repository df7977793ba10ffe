// An `OfflinePeriod` is a time in which one partition had no leader.

import { groupBy, maxOf, unique } from '../../../../base/collections.ts';
import { errorCodesOf } from '../../../../protocol/schema/error-codes.ts';
import { elapsed, isBefore, spanOf } from '../../../../request/instants.ts';
import { type Message, message } from '../../../../wording/message.ts';
import type { Broker } from '../../../entities/brokers/brokers.ts';
import { type Failure, failuresOf } from '../../../entities/failures.ts';
import type { Finding, Slots } from '../../../findings/rule.ts';
import { lastSeenOffline, type OfflinePeriod } from '../../../inference/replication/leader-moves.ts';
import { type Model, memoized } from '../../../model/model.ts';
import type { ReplicationState } from '../../../model/replication/partition-states.ts';
import * as say from '../../../names/say.ts';
import { withStartOrder } from '../../../wording/replication/start-order.ts';

/**
 * How long a partition is assumed to stay offline after a response last listed it without a leader. Clients that need the partition ask for
 * its leader far more often. So after this time nobody is asking, and the partition may have got a leader unseen.
 */
const ASSUMED_OFFLINE_MILLIS = 60_000;

const [LEADER_NOT_AVAILABLE] = errorCodesOf('LEADER_NOT_AVAILABLE');

/**
 * The fields of any finding about partitions without a leader. `brokers` are the brokers that could lead the partitions again, and `states`
 * are the states in which the partitions were listed as offline.
 */
export function describeOffline(
  model: Model,
  periods: readonly OfflinePeriod[],
  brokers: readonly Broker[],
  states: readonly ReplicationState[],
): Slots & Pick<Finding, 'about' | 'harm' | 'action' | 'followUp' | 'subjects'> & Required<Pick<Finding, 'course'>> {
  const partitions = unique(periods, ({ partition }) => partition);
  const millis = maxOf(periods, ({ first, recoveredAt }) => elapsed(first, recoveredAt ?? model.capture.end));
  const partitionNames = say.partitions(partitions);
  const isOver = periods.every(({ recoveredAt }) => recoveredAt !== undefined);

  return {
    more: [message`${partitionNames} had no leader`],
    outcome: isOver
      ? message`the capture shows a leader again ${periods.length === 1 ? 'after' : 'within'} ${say.duration(millis)}`
      : stillOfflineSentence(model, periods),
    // These errors only repeat that there is no leader. With them as its subjects, this finding is shown as their cause.
    subjects: periods.flatMap((period) => errorsDuring(model, period)),
    course: periods.map((period) => ({ confirmedAt: lastSeenOffline(period), isOver: period.recoveredAt !== undefined })),
    ...offlineAdvice(model, brokers, states),
    about: { brokers, topics: unique(partitions, ({ topic }) => topic) },
    // Harm is ranked by clients times duration. The affected clients are not counted here, so with 1 the duration alone decides.
    harm: { kind: 'blocked', clients: 1, millis, effect: message`${partitionNames} went offline and had no leader` },
  };
}

/** The present tense is only for partitions that were all still offline near the end of the capture. */
export function tenseOf({ capture }: Model, periods: readonly OfflinePeriod[]): say.Tense {
  const mayBeOver = (period: OfflinePeriod) =>
    period.recoveredAt !== undefined || elapsed(lastSeenOffline(period), capture.end) > ASSUMED_OFFLINE_MILLIS;
  return periods.some(mayBeOver) ? 'past' : 'present';
}

function stillOfflineSentence(model: Model, periods: readonly OfflinePeriod[]): Message {
  const unendedPeriods = periods.filter(({ recoveredAt }) => recoveredAt === undefined);
  const { last } = spanOf(unendedPeriods.map(lastSeenOffline));
  const when = message`${say.duration(Math.max(0, elapsed(last, model.capture.end)))} before the capture ended`;
  const partitionNames = say.partitions(unendedPeriods.map(({ partition }) => partition));
  return tenseOf(model, unendedPeriods) === 'present'
    ? message`${partitionNames} still had no leader when last seen, ${when}`
    : message`the capture does not show whether ${partitionNames} got a leader again; that was last checked ${when}`;
}

const leaderErrorsByTopic = memoized((model) =>
  groupBy(
    failuresOf(model).filter(({ code }) => code === LEADER_NOT_AVAILABLE),
    ({ topic }) => topic,
  ),
);

/** The LEADER_NOT_AVAILABLE failures of the partition's topic that overlap the period. A failure is a series of equal errors. */
function errorsDuring(model: Model, period: OfflinePeriod): Failure[] {
  const failures = leaderErrorsByTopic(model).get(period.partition.topic) ?? [];
  return failures.filter((failure) => {
    const endedBeforePeriod = isBefore(failure.last, period.first);
    const beganBeforeRecovery = period.recoveredAt === undefined || isBefore(failure.first, period.recoveredAt);
    return !endedBeforePeriod && beganBeforeRecovery;
  });
}

function offlineAdvice(
  model: Model,
  brokers: readonly Broker[],
  states: readonly ReplicationState[],
): Pick<Finding, 'action' | 'followUp'> {
  const bringBack = message`bring back ${say.brokers(brokers)}`;
  const readLog = message`read the log of ${say.brokers(brokers)} at that time`;
  if (states.every(({ replicas }) => replicas.length === 1)) {
    const addReplicas = message`Then add replicas with kafka-reassign-partitions, so that another broker can take over next time`;
    return { action: message`${bringBack}. ${addReplicas}`, followUp: message`${readLog}. ${addReplicas}` };
  }

  const lastResort = message`An unclean election is the last resort, since it loses the records that the new leader lacks`;
  return { action: message`${withStartOrder(model, brokers, bringBack)}. ${lastResort}`, followUp: readLog };
}
