import { isSecretConfig } from '../../../decode/secret-keys.ts';
import { grouped } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import { DEFAULT_CONFIG, STATIC_BROKER_CONFIG, TOPIC } from '../../../schema/enums.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import * as see from '../../findings/see.ts';
import { elapsed, spanOf } from '../../instants.ts';
import { type ConfigResource, LOOK_BACK } from '../../model/configs/facts.ts';
import { type Run, runsOf, varyingKeys } from '../../model/configs/series.ts';
import type { Servers } from '../../model/configs/servers.ts';
import { isSameValue } from '../../model/configs/values.ts';
import type { Server } from '../../model/server.ts';
import { PROPAGATION_MILLIS } from '../../timings.ts';
import { resourcesMessage } from './shared/config-changes.ts';
import { sourcedMessage } from './shared/config-values.ts';

export const brokersDisagree: Rule = {
  code: 'brokers-disagree',
  docs: {
    what: 'Brokers of one cluster report different values for a config of a topic, and no change on its way explains that.',
    routineWhen: 'A new default is being rolled out, broker by broker.',
    action:
      'Compare the brokers with kafka-dissect diff --left broker:1 --right broker:2. Choose the value with care: ' +
      'a shorter retention or another cleanup.policy deletes records. Then align their defaults, or set the config on the topic.',
  },
  *find(cluster) {
    const { configs } = cluster;
    const { servers } = configs.history;
    const all = [...configs.resources(TOPIC)].flatMap((resource) => [...disagreements(resource, servers)]);
    for (const group of grouped(all, ({ key, sides }) => [key, sides.map(({ value }) => value).sort()])) {
      const [{ resource, key, sides }] = group;
      const reports = sides.map(({ server, ...state }, index) => {
        const { nodeId } = servers.of(server);
        const value = sourcedMessage(resource, key, state, null, sides[1 - index]?.value);
        return message`${nodeId === null ? say.server(server) : say.brokerNode(nodeId)} reports ${value}`;
      });
      yield {
        message: message`Brokers disagree on ${say.configKey(key)} of ${resourcesMessage(group)}: ${say.joined(', ', ...reports)}`,
        count: group.length,
        ...spanOf(sides.map(({ first }) => first)),
        resourceTypeName: 'TOPIC',
        resourceName: resource.name,
        see: ['timeline', ...see.byResource('TOPIC', resource.name), ...see.byKey(key)],
      };
    }
  },
};

type BrokerRun = Run & { readonly server: Server; readonly isOnly: boolean };

function* disagreements(resource: ConfigResource, servers: Servers) {
  const keys = varyingKeys(resource.descriptions.map(({ configs }) => configs));
  const byBroker = keys.size === 0 ? [] : grouped(resource.descriptions, ({ server }) => servers.of(server).id);
  if (byBroker.length < 2) return;
  const all = byBroker.flatMap((descriptions) =>
    [...runsOf(descriptions, (key) => keys.has(key) && !isSecretConfig(TOPIC, key)).values()].flatMap((runs) =>
      runs.map((run): BrokerRun => ({ ...run, server: descriptions[0].server, isOnly: runs.length === 1 })),
    ),
  );
  const lasting = all.filter((run) => run.entry.value !== null && !run.entry.isSensitive && (isStatic(run) || overlap(run, run)));
  for (const group of grouped(lasting, ({ entry }) => [entry.key])) {
    const runs = group.slice(0, 4 * LOOK_BACK);
    const opponentOf = (one: BrokerRun) =>
      runs.find(
        (other) =>
          !isSameValue(one.entry.value, other.entry.value) &&
          (overlap(one, other) || (isStatic(one) && isStatic(other))) &&
          servers.isOneCluster(one.server, other.server) &&
          servers.clusterOf(one.server) === servers.clusterOf(other.server),
      );
    const one = runs.find(opponentOf);
    const sides = [one, one && opponentOf(one)].flatMap((run) =>
      run ? [{ server: run.server, value: run.entry.value ?? '', source: run.entry.source, first: run.first }] : [],
    );
    if (one) yield { resource, key: one.entry.key, sides };
  }
}

/** For longer than a change takes to reach all brokers. */
function overlap(one: Run, other: Run): boolean {
  return [one, other].every(({ first }) => [one, other].every(({ last }) => elapsed(first, last) >= PROPAGATION_MILLIS));
}

/** Only a restart changes it. */
function isStatic({ entry, isOnly }: BrokerRun): boolean {
  return isOnly && (entry.source === STATIC_BROKER_CONFIG || entry.source === DEFAULT_CONFIG);
}
