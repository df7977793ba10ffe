// A "run" is a period in which one broker kept reporting one value for a config key, from its first such response to its last. Two brokers
// disagree if they have runs with different values at the same time. A "static" value comes from a broker's properties file or from Kafka's
// default.

import { groupBy, groupByFields, type NonEmpty } from '../../../base/collections.ts';
import { type ConfigResource, LOOK_BACK } from '../../../configs/facts.ts';
import { type ResponseRun, runsOf, varyingKeys } from '../../../configs/series.ts';
import { isOfFile } from '../../../configs/values.ts';
import { isSecretConfig } from '../../../protocol/decode/secret-keys.ts';
import { isSameValue } from '../../../protocol/schema/config-verdicts.ts';
import { DYNAMIC_TOPIC_CONFIG, TOPIC } from '../../../protocol/schema/enums.ts';
import { elapsed, isAfter, spanOf } from '../../../request/instants.ts';
import type { Server } from '../../../request/server.ts';
import { PROPAGATION_MILLIS } from '../../../request/timings.ts';
import { type Message, message } from '../../../wording/message.ts';
import { type Broker, isOneCluster } from '../../entities/brokers.ts';
import { descriptionsByBroker, topicOfConfig } from '../../entities/resources.ts';
import type { Topic } from '../../entities/topics.ts';
import { type Finding, type Rule, resourceFields } from '../../findings/rule.ts';
import { mayDeleteRecords } from '../../findings/wording/config-advice.ts';
import { resourcesInShort } from '../../findings/wording/config-changes.ts';
import { valueWithSourceMessage } from '../../findings/wording/config-values.ts';
import { joinSentences } from '../../findings/wording/sentences.ts';
import { type Model, memoized } from '../../model/model.ts';
import * as say from '../../wording/say.ts';

/** Each run of a key is compared with every other, so this limit bounds the quadratic work. Its size is a heuristic. */
const MAX_COMPARED_RUNS = 4 * LOOK_BACK;

/** A run, with the broker that reported it. */
interface BrokerRun extends ResponseRun {
  readonly broker: Broker;
  readonly server: Server;
  /** The broker never reported another value. */
  readonly isOnlyValue: boolean;
  /** The broker's last response had this value. */
  readonly isLastValue: boolean;
}

/** Two brokers reported different values for one config of one topic. */
interface Disagreement {
  readonly resource: ConfigResource;
  readonly topic: Topic;
  readonly key: string;
  readonly sides: readonly [BrokerRun, BrokerRun];
}

export const brokersDisagree: Rule = {
  code: 'brokers-disagree',
  docs: {
    title: 'Brokers disagree on a config',
    what: 'Brokers of one cluster report different values for a config of a topic, and no change that is still spreading explains that.',
    causes: [
      "The topic has no override, and the brokers' properties files differ.",
      'The topic has no override, and the default was set on only some of the brokers.',
      'A broker no longer receives metadata from the controller.',
    ],
    routineWhen: 'A new default is being rolled out, broker by broker.',
    action:
      'Compare the brokers with kafka-dissect diff --left broker:1 --right broker:2. Choose the value with care, because a shorter ' +
      'retention or another cleanup.policy deletes records. Then align their defaults, or set the config on the topic.',
  },
  find(model) {
    const disagreements = [...model.configs.inEachCluster(TOPIC)].flatMap(({ resource }) => [...disagreementsOn(model, resource)]);
    const byKeyAndValues = groupByFields(disagreements, ({ key, sides }) => [
      sides[0].broker.clusterId,
      key,
      sides.map(({ entry }) => entry.value).sort(),
    ]);
    return byKeyAndValues.map(describe);
  },
};

/** At most one disagreement for each config of a topic. */
function* disagreementsOn(model: Model, resource: ConfigResource): Generator<Disagreement> {
  const comparableRuns = runsOfVaryingKeys(model, resource).filter(isComparable);
  for (const [key, runs] of groupBy(comparableRuns, ({ entry }) => entry.key)) {
    const sides = firstDisagreeingPair(model, runs.slice(0, MAX_COMPARED_RUNS));
    if (sides !== null) yield { resource, topic: topicOfConfig(model, { resource, server: sides[0].server }), key, sides };
  }
}

/** The runs of all brokers, for the keys that were reported with more than one value. */
function runsOfVaryingKeys(model: Model, resource: ConfigResource): BrokerRun[] {
  const keys = varyingKeys(resource.descriptions.map(({ configs }) => configs));
  if (keys.size === 0) return [];
  const byBroker = [...descriptionsByBroker(model, resource)];
  if (byBroker.length < 2) return [];

  const brokerRuns: BrokerRun[] = [];
  for (const [broker, descriptions] of byBroker) {
    const { server } = descriptions[0];
    const runsByKey = runsOf(descriptions, (key) => keys.has(key) && !isSecretConfig(TOPIC, key));
    for (const runs of runsByKey.values()) {
      const isOnlyValue = runs.length === 1;
      const lastValue = runs.at(-1)?.entry.value ?? null;
      for (const run of runs)
        brokerRuns.push({ ...run, broker, server, isOnlyValue, isLastValue: isSameValue(run.entry.value, lastValue) });
    }
  }
  return brokerRuns;
}

/** Whether a run has a visible value that is more than a passing state. */
function isComparable(run: BrokerRun): boolean {
  if (run.entry.value === null || run.entry.isSensitive) return false;
  return isFinalStaticValue(run) || elapsed(run.first, run.last) >= PROPAGATION_MILLIS;
}

function firstDisagreeingPair(model: Model, runs: readonly BrokerRun[]): Disagreement['sides'] | null {
  for (const one of runs) {
    for (const other of runs) {
      if (isSameValue(one.entry.value, other.entry.value)) continue;
      const areConcurrent = overlapLongEnough(one, other) || areConcurrentStaticValues(model, one, other);
      if (areConcurrent && isOneCluster(model, one.server, other.server)) return [one, other];
    }
  }
  return null;
}

/**
 * Whether two runs overlap for at least as long as a change takes to reach all brokers. The overlap is the shortest time from either start
 * to either end: runs at 0-30 s and 25-60 s overlap for 30 - 25 = 5 s.
 */
function overlapLongEnough(one: ResponseRun, other: ResponseRun): boolean {
  const starts = [one.first, other.first];
  const ends = [one.last, other.last];
  return starts.every((start) => ends.every((end) => elapsed(start, end) >= PROPAGATION_MILLIS));
}

/** Static values don't spread from broker to broker, so they can disagree without a long overlap. */
function areConcurrentStaticValues(model: Model, one: BrokerRun, other: BrokerRun): boolean {
  if (!isFinalStaticValue(one) || !isFinalStaticValue(other)) return false;
  if (mayHaveSwitchedUnseen(one, other) || mayHaveSwitchedUnseen(other, one)) return false;
  if (spansStartOf(one, other) || spansStartOf(other, one)) return true;

  // The values were reported one after the other. On Apache Kafka only a restart changes a static value, so the earlier value is assumed to
  // hold still. That can't be assumed for Redpanda, which also reports defaults that change at run time as static.
  return [one, other].every(({ server }) => kafkaServers(model).has(server));
}

/**
 * Whether the broker of `run` may have switched to the value of `other` unseen, as in a rolling restart. For example, broker 1 last reports
 * A at 10 s, and broker 2 changes from A to B at 20 s. Nobody asks broker 1 again, so it may have B by now too.
 */
function mayHaveSwitchedUnseen(run: BrokerRun, other: BrokerRun): boolean {
  const hasOtherBrokerChanged = !other.isOnlyValue;
  const isConfirmedAfterChange = isAfter(run.last, other.first);
  return hasOtherBrokerChanged && !isConfirmedAfterChange;
}

function spansStartOf(run: ResponseRun, other: ResponseRun): boolean {
  return isAfter(other.first, run.first) && isAfter(run.last, other.first);
}

/** The servers that are taken to run Apache Kafka, because they list every config key when they are asked for all. */
const kafkaServers = memoized(({ configs }) => {
  const servers = new Set<Server>();
  for (const { descriptions } of configs.resources())
    for (const { server, isComplete } of descriptions) if (isComplete) servers.add(server);
  return servers;
});

/** Whether this is the broker's last value, and comes from its properties file or from Kafka's default. */
function isFinalStaticValue({ entry, isLastValue }: BrokerRun): boolean {
  return isLastValue && isOfFile(entry);
}

/** One finding for topics with the same disagreement. The first topic serves as the example. */
function describe(disagreements: NonEmpty<Disagreement>): Finding {
  const [{ resource, topic, key, sides }] = disagreements;
  const topics = disagreements.map((each) => each.topic);
  const changedBrokers = sides.filter(({ isLastValue }) => !isLastValue).map(({ broker }) => broker);

  const forExampleTopic = disagreements.length > 1 ? message`for ${say.topic(topic)}, ` : '';
  const reportOf = ({ broker, entry, isLastValue }: BrokerRun) =>
    message`${say.broker(broker)} ${isLastValue ? 'reports' : 'reported'} ${valueWithSourceMessage(resource, key, entry)}`;

  return {
    title: message`brokers report different values for ${say.configKey(key)} of ${resourcesInShort(disagreements)}`,
    text: [
      message`brokers disagree on ${say.configKey(key)} of ${say.topics(topics)}`,
      message`${forExampleTopic}${reportOf(sides[0])}, and ${reportOf(sides[1])}`,
      changedBrokers.length > 0 && message`${say.brokers(changedBrokers)} later reported another value`,
    ],
    action: adviceFor(disagreements[0]),
    about: { topics, brokers: sides.map(({ broker }) => broker), configKeys: [key] },
    count: disagreements.length,
    ...spanOf(sides.map(({ first }) => first)),
    ...resourceFields(topic),
    evidence: { view: 'timeline', resource: topic, configKey: key },
  };
}

function adviceFor({ key, sides }: Disagreement): Message {
  const hasTopicOverride = sides.some(({ entry }) => entry.source === DYNAMIC_TOPIC_CONFIG);
  const advice = hasTopicOverride
    ? message`check whether ${say.brokers(sides.map(({ broker }) => broker))} both still receive metadata from the controller`
    : message`decide which value is right, and set it on the topic or as the default of all brokers`;
  return joinSentences(advice, mayDeleteRecords(key) && message`a shorter retention or another cleanup.policy deletes records`);
}
