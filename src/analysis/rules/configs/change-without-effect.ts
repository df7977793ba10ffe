import { grouped } from '../../../printed/grouped.ts';
import { type Message, message, plain } from '../../../printed/message.ts';
import { configKey, misplacedText } from '../../../schema/config-keys.ts';
import { BROKER_LOGGER, TOPIC } from '../../../schema/enums.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { elapsed } from '../../instants.ts';
import type { Cluster } from '../../model/cluster.ts';
import { type ConfigChange, LOOK_BACK } from '../../model/configs/facts.ts';
import { PROPAGATION_MILLIS } from '../../timings.ts';
import { aboutChanges, authorMessage, type Changes, keysMessage, resourcesMessage } from './shared/config-changes.ts';
import { sourcedMessage } from './shared/config-values.ts';

export const changeWithoutEffect: Rule = {
  code: 'change-without-effect',
  docs: {
    what:
      'A config was accepted, but does not apply: the key belongs to topics or clients and was set on brokers, ' +
      'or a full description lacks it, or more than 10 seconds later a broker still reported the old value.',
    routineWhen: 'A plugin reads the key, a managed service hides it, or a request outside the capture restored the value.',
    action:
      'Run explain with the key. Before setting the right key on brokers, ' +
      "check that the value suits every topic without an override. If the key is right, check the broker's log and metadata lag, " +
      'and whether a reconciler or a managed service overrides it.',
  },
  *find(cluster) {
    const all = cluster.configs.changes();
    const futile = all.filter(({ effect }) => effect === 'not-applied');
    const identity = ({ by, resource, key, from, to }: ConfigChange) => [
      by?.client.serial,
      resource.type,
      key,
      misplacedText(resource.type, key) ?? from.value,
      to.isSet,
    ];
    for (const changes of grouped(futile, identity)) {
      // Without a request it is a leftover in the metadata log, which nobody is waiting for.
      const harm = changes[0].by === null ? null : ({ kind: 'failed', count: changes.length } as const);
      yield { ...aboutChanges(cluster, changes), message: message`${actionOf(changes)}${outcomeOf(changes)}`, harm };
    }
    const missing = all.filter((change) => isMissing(change, cluster));
    for (const changes of grouped(missing, ({ by, resource, key }) => [
      by?.client.serial,
      resource.type,
      misplacedText(resource.type, key),
    ])) {
      const misplaced = misplacedText(changes[0].resource.type, changes[0].key);
      const hint = misplaced ? plain(`; it is ${misplaced}`) : '';
      const reason = message`accepted, but missing from a later description of all configs${hint}`;
      yield { ...aboutChanges(cluster, changes), message: message`${actionOf(changes)}, likely with no effect: ${reason}` };
    }
  },
};

function actionOf(changes: Changes): Message {
  const [first] = changes;
  return message`${authorMessage(first)} ${first.to.isSet ? 'set' : 'deleted'} ${keysMessage(changes)} of ${resourcesMessage(changes)}`;
}

function outcomeOf(changes: Changes): Message {
  const [{ resource, key, from, to, isSecret, notAfter, contradictedAt }] = changes;
  if (contradictedAt === null) return plain(` with no effect: it is ${misplacedText(resource.type, key)}`);
  const still = from.value === null || isSecret ? message`as before` : sourcedMessage(resource, key, from, null, to.value);
  const later = message`${say.duration(elapsed(notAfter, contradictedAt))} later it was still ${still}`;
  return message`: accepted ${say.times(changes.length)}, but ${later}; it had no effect, or a request outside the capture undid it`;
}

/** A topic's description has every key that the broker knows, set or not. Other resources list some keys only once they are set. */
function isMissing({ resource, key, to, effect, evidence, next, notAfter, server }: ConfigChange, { configs }: Cluster): boolean {
  if (!to.isSet || next !== null || effect === 'none' || effect === 'not-applied' || resource.type === BROKER_LOGGER) return false;
  if (!evidence.includes('accepted') || evidence.includes('described')) return false;
  const known = configKey(resource.type, key);
  if (known && [known, ...known.earlier].some(({ isInternal, update }) => isInternal || update === 'dynamic-only')) return false;
  const descriptions = configs.get(resource.type, resource.name)?.descriptions.slice(-LOOK_BACK) ?? [];
  const full = descriptions.findLast((each) => each.isComplete && configs.history.servers.isOneCluster(each.server, server));
  const lagMillis = resource.type === TOPIC ? 0 : PROPAGATION_MILLIS;
  return full !== undefined && elapsed(notAfter, full.last) > lagMillis && full.configs.get(key) === undefined;
}
