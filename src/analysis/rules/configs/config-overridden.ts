import { grouped } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import { topicKeyOf } from '../../../schema/config-keys.ts';
import { BROKER, TOPIC } from '../../../schema/enums.ts';
import { topicAt } from '../../entities/topics.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import * as see from '../../findings/see.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { ConfigChange } from '../../model/configs/facts.ts';
import { isClusterDefault, isSameValue, listItems } from '../../model/configs/values.ts';
import { aboutChanges, authorMessage, resourcesMessage, valueMessage } from './shared/config-changes.ts';
import { alterations } from './shared/config-harm.ts';

/** Brokers create these with the overrides that they need, such as the compaction that keeps committed offsets (`GroupCoordinatorService`). */
const KAFKA_TOPICS: ReadonlySet<string> = new Set([
  '__consumer_offsets',
  '__transaction_state',
  '__share_group_state',
  '__remote_log_metadata',
]);

export const configOverridden: Rule = {
  code: 'config-overridden',
  docs: {
    what:
      'A default was set on the brokers, but some topics or brokers have a value of their own, which wins. ' +
      "Kafka's own topics, such as __consumer_offsets, are not reported.",
    routineWhen: 'The overrides are intentional.',
    action:
      'Keep the overrides of internal topics: Kafka, Connect, Streams and Schema Registry lose their state without compaction or with ' +
      'a shorter retention. For other topics, ask their owner first: a shorter retention or another cleanup.policy deletes records. ' +
      'Delete or change an override only if the default suits that topic.',
  },
  *find(cluster) {
    const { servers } = cluster.configs.history;
    const standing = alterations(cluster).filter(
      ({ resource, to, next, isSecret, isUndo }) => resource.type === BROKER && to.isSet && to.value && !next && !isSecret && !isUndo,
    );
    for (const all of grouped(standing, ({ key, resource, server }) => [key, isClusterDefault(resource), servers.clusterOf(server)])) {
      const [change] = all;
      const changes = all.filter(({ to, by }) => to.value === change.to.value && by?.client === change.by?.client);
      const levels = [
        [BROKER, isClusterDefault(change.resource) ? change.key : null],
        [TOPIC, topicKeyOf(change.key)],
      ] as const;
      for (const [type, key] of levels) {
        const overrides = key === null ? [] : overridesOf(change, type, key, cluster);
        if (key === null || overrides.length === 0) continue;
        const wanted = change.to.value ?? '';
        const did = message`set ${say.configKey(change.key)} of ${resourcesMessage(changes)} to ${valueMessage(key, wanted)}`;
        const values = say.listed([...new Set(overrides.map(({ value }) => value))].map((value) => valueMessage(key, value, wanted)));
        const own = message`${overrides.length === 1 ? 'its' : 'their'} own ${say.configKey(key)} of ${values} overrides it`;
        const needsOverride =
          key === 'cleanup.policy' && listItems(wanted).includes('delete') && overrides.some(({ value }) => value === 'compact');
        const warning = needsOverride
          ? message`. Keep the override of a compacted topic: without it, retention deletes even the latest record of a key`
          : '';
        yield {
          ...aboutChanges(cluster, changes),
          message: message`${authorMessage(change)} ${did}, which has no effect on ${resourcesMessage(overrides)}: ${own}${warning}`,
          subjects: type === TOPIC ? overrides.map(({ resource }) => topicAt(cluster, resource.name, change.server)) : [],
          see: ['timeline', ...see.byKey(key)],
        };
      }
    }
  },
};

/** The resources that had another value of their own when the default was set, and still have at the end. */
function overridesOf({ to, notAfter, server }: ConfigChange, type: number, key: string, { configs }: Cluster) {
  return [...configs.resources(type)].flatMap((resource) => {
    if (isClusterDefault(resource) || KAFKA_TOPICS.has(resource.name)) return [];
    const last = configs.valueAt(resource, key, undefined, server);
    const overrides = last?.isSet && !isSameValue(last.value, to.value) && configs.valueAt(resource, key, notAfter, server)?.isSet;
    return overrides ? { resource, value: last.value } : [];
  });
}
