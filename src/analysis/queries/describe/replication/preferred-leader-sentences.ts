import { BROKER } from '../../../../protocol/schema/enums.ts';
import { type Message, message } from '../../../../wording/message.ts';
import type { Broker } from '../../../entities/brokers/brokers.ts';
import type { Partition } from '../../../entities/topics/topics.ts';
import type { Sentences } from '../../../findings/rule.ts';
import * as say from '../../../names/say.ts';
import { configsOf, lastValuesOf } from '../../shared/configs/last-values.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';

/** The partitions that a broker should lead but doesn't, and the reverse. A partition's preferred leader is its first replica. */
export function preferredLeaderSentences(facts: ScopeFacts, broker: Broker, clusterBrokers: readonly Broker[]): Sentences {
  const { brokers, leaders } = facts;
  const preferredButNotLed = (brokers.preferredPartitions.get(broker) ?? []).filter((partition) => {
    const leader = leaders.leadingBroker(partition);
    return leader && leader !== broker;
  });
  const ledButNotPreferred = (brokers.ledPartitions.get(broker) ?? []).filter((partition) => {
    const preferredId = leaders.stateOf(partition)?.replicas[0];
    return preferredId !== undefined && preferredId !== broker.nodeId;
  });
  if (preferredButNotLed.length + ledButNotPreferred.length === 0) return [];

  const otherLeaders = preferredButNotLed.flatMap((partition) => leaders.leadingBroker(partition) ?? []);
  const withoutBalancing = clusterBrokers.filter((each) => disablesLeaderRebalance(facts, each));
  return [
    preferredButNotLed.length > 0 &&
      message`${say.broker(broker)} is the preferred leader of ${say.partitions(preferredButNotLed)}, led by ${say.brokers(otherLeaders)} instead`,
    preferredButNotLed.length > 0 && message`${say.broker(broker)} is ${inSyncText(facts, broker, preferredButNotLed)}`,
    ledButNotPreferred.length > 0 &&
      message`${say.broker(broker)} leads ${say.partitions(ledButNotPreferred)} without being the preferred leader`,
    withoutBalancing.length > 0 &&
      message`the config auto.leader.rebalance.enable is false on ${say.brokers(withoutBalancing)}; if the controller has the same value, only a preferred leader election moves the leaders back`,
  ];
}

function disablesLeaderRebalance(facts: ScopeFacts, { nodeId, clusterId }: Broker): boolean {
  const configured = configsOf(facts, BROKER, `${nodeId}`, clusterId);
  if (configured === undefined) return false;
  return lastValuesOf(configured, facts.options).some(({ key, value }) => key === 'auto.leader.rebalance.enable' && value === 'false');
}

/** Completes "broker 1 is …", as in "broker 1 is in sync for only 2 of those partitions". */
function inSyncText({ leaders }: ScopeFacts, broker: Broker, partitions: readonly Partition[]): Message {
  const inSyncCount = partitions.filter((partition) => leaders.stateOf(partition)?.isr.includes(Number(broker.nodeId))).length;
  const them = partitions.length === 1 ? 'that partition' : 'those partitions';

  if (inSyncCount === 0) return message`not in sync for ${them}`;
  if (inSyncCount === partitions.length) return message`in sync for ${them}`;
  return message`in sync for only ${say.number(inSyncCount)} of ${them}`;
}
