import { groupBy, groupByFields } from '../../../base/collections.ts';
import { type ConfigResource, LOOK_BACK } from '../../../configs/facts.ts';
import { type Run, runsOf, varyingKeys } from '../../../configs/series.ts';
import { isOfFile } from '../../../configs/values.ts';
import { isSecretConfig } from '../../../protocol/decode/secret-keys.ts';
import { isSameValue } from '../../../protocol/schema/config-verdicts.ts';
import { DYNAMIC_TOPIC_CONFIG, TOPIC } from '../../../protocol/schema/enums.ts';
import { elapsed, isAfter, spanOf } from '../../../request/instants.ts';
import type { Server } from '../../../request/server.ts';
import { PROPAGATION_MILLIS } from '../../../request/timings.ts';
import { message } from '../../../wording/message.ts';
import { type Broker, isOneCluster } from '../../entities/brokers.ts';
import { descriptionsByBroker, topicOfConfig } from '../../entities/resources.ts';
import { aboutResource, type Rule } from '../../findings/rule.ts';
import { mayDeleteRecords } from '../../findings/wording/config-advice.ts';
import { resourcesInShort } from '../../findings/wording/config-changes.ts';
import { sourcedMessage } from '../../findings/wording/config-values.ts';
import { inSentences } from '../../findings/wording/sentences.ts';
import { type Model, memoized } from '../../model/model.ts';
import * as say from '../../wording/say.ts';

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
  *find(model) {
    const all = [...model.configs.inEachCluster(TOPIC)].flatMap(({ resource }) => [...disagreements(model, resource)]);
    for (const alike of groupByFields(all, ({ key, sides }) => [
      sides[0].broker.clusterId,
      key,
      sides.map(({ entry }) => entry.value).sort(),
    ])) {
      const [{ resource, topic, key, sides }] = alike;
      const [one, other] = sides;
      const topics = alike.map(({ topic }) => topic);
      const report = ({ broker, entry, isLast }: BrokerRun) =>
        message`${say.broker(broker)} ${isLast ? 'reports' : 'reported'} ${sourcedMessage(resource, key, entry)}`;
      const changed = sides.filter(({ isLast }) => !isLast).map(({ broker }) => broker);
      yield {
        title: message`brokers report different values for ${say.configKey(key)} of ${resourcesInShort(alike)}`,
        text: [
          message`brokers disagree on ${say.configKey(key)} of ${say.topics(topics)}`,
          message`${alike.length > 1 ? message`for ${say.topic(topic)}, ` : ''}${report(one)}, and ${report(other)}`,
          changed.length > 0 && message`${say.brokers(changed)} later reported another value`,
        ],
        action: inSentences(
          sides.every(({ entry }) => entry.source !== DYNAMIC_TOPIC_CONFIG)
            ? message`decide which value is right, and set it on the topic or as the default of all brokers`
            : message`check whether ${say.brokers(sides.map(({ broker }) => broker))} both still receive metadata from the controller`,
          mayDeleteRecords(key) && message`a shorter retention or another cleanup.policy deletes records`,
        ),
        about: { topics, brokers: sides.map(({ broker }) => broker), configKeys: [key] },
        count: alike.length,
        ...spanOf(sides.map(({ first }) => first)),
        ...aboutResource(topic),
        evidence: { view: 'timeline', resource: topic, configKey: key },
      };
    }
  },
};

/** A period in which one broker reported one value. `isOnly`: it never reported another one. `isLast`: its last response had this one. */
type BrokerRun = Run & { readonly broker: Broker; readonly server: Server; readonly isOnly: boolean; readonly isLast: boolean };

/** The configs of a topic on which brokers disagree, each with the runs of two such brokers. */
function* disagreements(model: Model, resource: ConfigResource) {
  const keys = varyingKeys(resource.descriptions.map(({ configs }) => configs));
  if (keys.size === 0) return;
  const byBroker = [...descriptionsByBroker(model, resource)];
  if (byBroker.length < 2) return;
  const all = byBroker.flatMap(([broker, descriptions]) =>
    [...runsOf(descriptions, (key) => keys.has(key) && !isSecretConfig(TOPIC, key)).values()].flatMap((runs) =>
      runs.map(
        (run): BrokerRun => ({
          ...run,
          broker,
          server: descriptions[0].server,
          isOnly: runs.length === 1,
          isLast: isSameValue(run.entry.value, runs.at(-1)?.entry.value ?? null),
        }),
      ),
    ),
  );
  const lasting = all.filter((run) => run.entry.value !== null && !run.entry.isSensitive && (isStatic(run) || overlap(run, run)));
  const isOfKafka = ({ server }: BrokerRun) => kafkaServers(model).has(server);
  for (const [key, ofKey] of groupBy(lasting, ({ entry }) => entry.key)) {
    const runs = ofKey.slice(0, 4 * LOOK_BACK);
    const opponentOf = (one: BrokerRun) =>
      runs.find(
        (other) =>
          !isSameValue(one.entry.value, other.entry.value) &&
          (overlap(one, other) ||
            (isStatic(one) &&
              isStatic(other) &&
              heldUntil(one, other) &&
              heldUntil(other, one) &&
              (isAround(one, other) || isAround(other, one) || [one, other].every(isOfKafka)))) &&
          isOneCluster(model, one.server, other.server),
      );
    const one = runs.find(opponentOf);
    const other = one && opponentOf(one);
    if (one && other) yield { resource, topic: topicOfConfig(model, { resource, server: one.server }), key, sides: [one, other] as const };
  }
}

/** Whether two runs overlap for longer than a change takes to reach all brokers. */
function overlap(one: Run, other: Run): boolean {
  return [one, other].every(({ first }) => [one, other].every(({ last }) => elapsed(first, last) >= PROPAGATION_MILLIS));
}

/** Whether a value was reported both before and after the other one. */
function isAround(one: Run, other: Run): boolean {
  return isAfter(other.first, one.first) && isAfter(one.last, other.first);
}

/** Whether a value was still reported once the other had begun. In a rolling restart, a broker that isn't asked again may have followed. */
function heldUntil(one: BrokerRun, other: BrokerRun): boolean {
  return other.isOnly || isAfter(one.last, other.first);
}

/** The servers that describe all configs, as Apache Kafka does. */
const kafkaServers = memoized(({ configs }) => {
  const servers = new Set<Server>();
  for (const { descriptions } of configs.resources())
    for (const { server, isComplete } of descriptions) if (isComplete) servers.add(server);
  return servers;
});

/**
 * Whether a broker's last value is a static one or a default. On Apache Kafka only a restart changes such a value, but Redpanda
 * reports the same sources for defaults that change while it runs.
 */
function isStatic({ entry, isLast }: BrokerRun): boolean {
  return isLast && isOfFile(entry);
}
