import { groupBy, isNonEmpty, type NonEmpty, unique } from '../../../base/collections.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { apiKeysOf } from '../../../protocol/schema/api-keys.ts';
import { elapsed, isAfter, isKnownBefore, spanOf } from '../../../request/instants.ts';
import { PROPAGATION_MILLIS } from '../../../request/timings.ts';
import { type Message, message } from '../../../wording/message.ts';
import { type Broker, isNeverListed } from '../../entities/brokers/brokers.ts';
import type { Failure } from '../../entities/failures.ts';
import { type Finding, type PartialFinding, type Rule, resourceFields } from '../../findings/rule.ts';
import { adminOperations } from '../../inference/admin/operations.ts';
import type { Outage } from '../../inference/brokers/outages/outage.ts';
import { outageAtStateChange } from '../../inference/brokers/outages/outages.ts';
import { type OutOfSyncPeriod, outOfSyncPeriods } from '../../inference/replication/isr.ts';
import { shortIsrs } from '../../inference/replication/short-isrs.ts';
import { causingChanges } from '../../inference/requests/blame.ts';
import { isConfigChange } from '../../inference/requests/suspects.ts';
import { type Model, memoized } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { underMinIsrPeriods, withMinIsrAdvice } from '../../wording/replication/min-isr-advice.ts';
import { shortIsrSentence } from '../../wording/replication/short-isrs.ts';
import { withStartOrder } from '../../wording/replication/start-order.ts';

// A "period" is a time in which one replica was outside the ISR of one partition. Its `state` is the partition's state at its start.

export const isrShrunk: Rule = {
  code: 'isr-shrunk',
  docs: {
    title: 'Under-replicated partitions',
    what:
      'A replica is not in the ISR of partitions that have a leader. A replica that a reassignment is adding does not count, if the ' +
      'capture shows that. Redpanda always lists all replicas as the ISR, so a lagging replica does not show there.',
    causes: [
      "The replica's broker is down, frozen, or cut off from the leader.",
      'The replica has not caught up with the leader for replica.lag.time.max.ms.',
      "The replica's log directory is offline.",
      'A reassignment that began before the capture is adding the replica.',
    ],
    routineWhen: "The replica's broker is being restarted. Observers in Confluent Platform are outside the ISR by design.",
    action:
      "Bring the replica's broker back in sync. Produce requests with acks=all fail while the ISR is smaller than " +
      'min.insync.replicas. Lowering that value lets them succeed, but acknowledged records then have fewer copies.',
  },
  causedBy: ['broker-stopped', 'broker-unresponsive', 'connection-refused', 'log-dir-offline'],
  *find(model) {
    const unplannedPeriods = outOfSyncPeriods(model).filter((period) => period.hadLeader && !isPlanned(model, period));
    const periodsByCause = groupBy(unplannedPeriods, (period) => outageOf(model, period) ?? period.broker);
    for (const periods of periodsByCause.values()) yield findingOf(model, periods);
  },
};

function isPlanned(model: Model, period: OutOfSyncPeriod): boolean {
  return !outageOf(model, period) && isBeingReassigned(model, period);
}

function outageOf(model: Model, { nodeId, state }: OutOfSyncPeriod): Outage | undefined {
  return outageAtStateChange(model, nodeId, state);
}

/** The periods are those of one broker. */
function findingOf(model: Model, periods: NonEmpty<OutOfSyncPeriod>): Finding {
  const [{ broker, partition }] = periods;
  const outage = outageOf(model, periods[0]);
  const states = periods.map(({ state }) => state);
  const partitions = unique(periods, (period) => period.partition);
  const periodsBelowMinIsr = periods.filter((period) => underMinIsrPeriods(model).has(period));
  const unendedPeriods = periods.filter(({ rejoinedAt }) => rejoinedAt === null);
  const stillOutCount = unique(unendedPeriods, (period) => period.partition).length;

  const name = say.broker(broker);
  const isDown = isDownThroughout(model, broker, periods);
  const advice = isDown ? message`bring back ${name}` : message`bring ${name} back in sync: check that it runs and can reach the leaders`;
  return {
    ...titleAndObservations(model, periods, periodsBelowMinIsr),
    cause: isDown && message`${name} is down or fenced (no Metadata response lists it)`,
    outcome: rejoinSentence(stillOutCount, partitions.length),
    action: withMinIsrAdvice(model, withStartOrder(model, [broker], advice), periodsBelowMinIsr),
    followUp: withMinIsrAdvice(model, message`read the log of ${name} at that time to see why it fell behind`, periodsBelowMinIsr),
    about: { brokers: [broker], topics: unique(partitions, ({ topic }) => topic) },
    count: periods.length,
    ...spanOf(periods.map(({ state, lastSeen, rejoinedAt }) => ({ first: state.since, last: rejoinedAt ?? lastSeen }))),
    // A broker that is back rejoins within moments, which clients learn only at their next Metadata request.
    course: periods.map(({ lastSeen, rejoinedAt }) => ({
      confirmedAt: isKnownBefore(lastSeen, outage?.recoveredAt ?? null) ? null : lastSeen,
      isOver: rejoinedAt !== null,
    })),
    ...resourceFields(partition.topic),
    evidence: { view: 'lines', apis: apiKeysOf('AlterPartition', 'Metadata', 'DescribeTopicPartitions') },
    subjects: states,
    // Without an outage, the cause is a finding that has one of these periods or states as a subject, such as log-dir-offline.
    explainedBy: outage ? [outage] : [...periods, ...states],
  };
}

function isDownThroughout(model: Model, broker: Broker, periods: readonly OutOfSyncPeriod[]): boolean {
  const wasNeverInSync = periods.every(({ inSyncState, rejoinedAt }) => inSyncState === null && rejoinedAt === null);
  // Only Metadata shows which brokers are up. The states from AlterPartition are recognized by having no list of replicas.
  const isFromMetadata = periods.every(({ state }) => state.replicas.length > 0);
  return wasNeverInSync && isFromMetadata && isNeverListed(model, broker);
}

function titleAndObservations(model: Model, periods: NonEmpty<OutOfSyncPeriod>, periodsBelowMinIsr: OutOfSyncPeriod[]): PartialFinding {
  const broker = say.broker(periods[0].broker);
  const partitions = unique(periods, ({ partition }) => partition);
  const underReplicated = underReplicatedClause(model, partitions.length);

  // Clients learn of a new ISR only at their next Metadata request, so the broker may have left it earlier than shown.
  const wasSeenInSync = periods.every(({ inSyncState }) => inSyncState !== null);
  const absence = wasSeenInSync
    ? message`${broker} had left the ISR of ${say.partitions(partitions)} by the time shown`
    : message`${broker} was missing from the ISR of ${say.partitions(partitions)}`;

  const periodsThatFellBelow = periodsBelowMinIsr.filter((period) => !periodsBeforeRaise(model).has(period));
  if (isNonEmpty(periodsThatFellBelow)) {
    return {
      title: message`${belowMinIsr(periodsThatFellBelow)} while ${broker} was out of sync`,
      seen: [shortIsrSentence(periodsThatFellBelow), underReplicated],
      more: [absence],
    };
  }

  const laterRaise =
    periodsBelowMinIsr.length > 0 && message`writes failed only after min.insync.replicas was raised above the size of the ISR`;
  return { title: message`${underReplicated} while ${broker} was out of sync`, seen: [absence, laterRaise] };
}

/** The periods whose ISR may have been large enough, until a later change of min.insync.replicas made writes fail. */
const periodsBeforeRaise = memoized((model) => {
  const periodsOf = ([failure, periods]: [Failure, OutOfSyncPeriod[]]) => {
    const cause = causingChanges(model).get(failure);
    if (cause === undefined || !isConfigChange(cause.change)) return [];

    const oldMinIsr = Number(cause.change.from.value ?? 1);
    return periods.filter(({ state }) => isKnownBefore(state.since, cause.at) && state.isr.length >= oldMinIsr);
  };
  return new Set([...shortIsrs(model)].flatMap(periodsOf));
});

/** The number of all partitions; null unless a Metadata response listed all topics. */
const clusterPartitionCount = memoized(({ topics }) => {
  const { listed, isAll } = topics.countListed();
  return isAll ? listed : null;
});

function underReplicatedClause(model: Model, count: number): Message {
  const partitions = say.pluralize(count, 'partition');
  if (count > 1 && count === clusterPartitionCount(model)) return message`all ${partitions} of the cluster were under-replicated`;

  // A capture rarely lists all partitions of a broker.
  return message`at least ${partitions} ${say.be(count, 'past')} under-replicated`;
}

function belowMinIsr(periods: NonEmpty<OutOfSyncPeriod>): Message {
  const topics = unique(periods, ({ partition }) => partition.topic);
  return message`${topics.length === 1 ? say.topics(topics) : say.pluralize(topics.length, 'topic')} fell below min.insync.replicas`;
}

function rejoinSentence(stillOutCount: number, partitionCount: number): Message {
  if (stillOutCount === 0) return message`the broker rejoined ${partitionCount === 1 ? 'the ISR' : 'the ISRs'} later`;
  if (stillOutCount < partitionCount) return message`the capture does not show the broker rejoining ${stillOutCount} of the ISRs`;
  return message`the capture does not show the broker rejoining`;
}

const reassignmentsByTopic = memoized((model) =>
  groupBy(adminOperations(model), (each) => (each.kind === 'reassigned' ? each.topic : null)),
);

/** Whether a reassignment explains why the replica is outside the ISR. */
function isBeingReassigned(model: Model, period: OutOfSyncPeriod): boolean {
  const reassignments = reassignmentsByTopic(model).get(period.partition.topic) ?? [];
  return reassignments.some(({ request }) => isPartOfReassignment(period, request.sentAt));
}

/** Whether a reassignment that was requested at this time may have added the replica or removed it. */
function isPartOfReassignment({ state, inSyncState }: OutOfSyncPeriod, requestedAt: PacketPosition): boolean {
  const beganAfterRequest = isAfter(state.since, requestedAt);
  if (!beganAfterRequest) return false;

  // A replica that was never seen in the ISR may be a new one, which can take hours to catch up.
  if (inSyncState === null) return true;

  // Once a new replica has caught up, it replaces the old one in the ISR.
  const isReplaced = state.isr.some((nodeId) => !inSyncState.isr.includes(nodeId));
  // A reassignment that only removes replicas has no catching up to wait for.
  const leftRightAfterRequest = elapsed(requestedAt, state.since) < PROPAGATION_MILLIS;
  return isReplaced || leftRightAfterRequest;
}
