import { type NonEmpty, unique } from '../../../../base/collections.ts';
import { topicMetadataApis } from '../../../../protocol/schema/api-keys.ts';
import { spanOf } from '../../../../request/instants.ts';
import { type Message, message } from '../../../../wording/message.ts';
import { type Broker, isNeverListed } from '../../../entities/brokers/brokers.ts';
import { type Finding, resourceFields, type Slots } from '../../../findings/rule.ts';
import { outageAtStateChange } from '../../../inference/brokers/outages/outages.ts';
import { lastSeenOffline, type offlineFromTheStart } from '../../../inference/replication/leader-moves.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { withMissingCoordinators } from './offline-coordinators.ts';
import { describeOffline, tenseOf } from './offline-partitions.ts';

type InitiallyOffline = ReturnType<typeof offlineFromTheStart>[number];

/** The finding for partitions that already had no leader when they were first listed. */
export function findingOfInitiallyOffline(model: Model, periods: NonEmpty<InitiallyOffline>): Finding {
  const replicas = [...new Set(periods.flatMap((period) => period.replicas))];
  const partitions = unique(periods, ({ partition }) => partition);
  const states = periods.map(({ state }) => state);
  const replicaOutages = states.flatMap((state) => state.replicas.flatMap((nodeId) => outageAtStateChange(model, nodeId, state) ?? []));
  const tense = tenseOf(model, periods);

  const finding: Finding = {
    title: message`${say.partitions(partitions)} ${say.be(partitions.length, tense)} offline`,
    ...describeReplicas(model, partitions.length, replicas),
    ...describeOffline(model, periods, replicas, states),
    count: periods.length,
    ...spanOf(periods.map((period) => ({ first: period.first, last: period.recoveredAt ?? lastSeenOffline(period) }))),
    ...resourceFields(periods[0].partition.topic),
    evidence: { view: 'lines', apis: topicMetadataApis },
    explainedBy: [...replicaOutages, ...states],
  };
  return withMissingCoordinators(model, finding, states, tense);
}

/** Says where the replicas are. That is the cause if one of their brokers is known to be down. */
function describeReplicas(model: Model, partitionCount: number, replicas: readonly Broker[]): Slots {
  const placement = replicaPlacement(partitionCount, replicas);
  const unlistedBrokers = replicas.filter((broker) => isNeverListed(model, broker));
  if (unlistedBrokers.length === 0) return { seen: [placement] };

  const areDown = message`${say.brokers(unlistedBrokers)} ${say.be(unlistedBrokers.length, 'present')} down or fenced`;
  const proof = message`no Metadata response lists ${unlistedBrokers.length === 1 ? 'it' : 'them'}`;
  return { cause: message`${placement}, and ${areDown} (${proof})`, seen: [] };
}

function replicaPlacement(partitionCount: number, replicas: readonly Broker[]): Message {
  const brokers = say.brokers(replicas);
  if (replicas.length === 1) return message`${partitionCount === 1 ? 'the' : 'each'} partition has its only replica on ${brokers}`;
  return message`${partitionCount === 1 ? 'the partition has' : 'the partitions have'} replicas on ${brokers}`;
}
