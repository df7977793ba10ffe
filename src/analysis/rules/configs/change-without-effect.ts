import { groupByFields } from '../../../base/collections.ts';
import { whyIgnored } from '../../../configs/caveats.ts';
import type { ConfigChange } from '../../../configs/facts.ts';
import { valueMessage } from '../../../configs/wording.ts';
import { configKey, configKeys, isClientKey, misplacedText } from '../../../protocol/schema/config-keys.ts';
import { isSameValue } from '../../../protocol/schema/config-verdicts.ts';
import { BROKER, STATIC_BROKER_CONFIG, TOPIC } from '../../../protocol/schema/enums.ts';
import { elapsed } from '../../../request/instants.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { clusterIdOf } from '../../entities/brokers.ts';
import type { Finding, OwnFields, Rule } from '../../findings/rule.ts';
import {
  authorMessage,
  configsInShort,
  configsMessage,
  keysInShort,
  keysMessage,
  resourcesInShort,
  resourcesMessage,
  unconfirmedSentence,
} from '../../findings/wording/config-changes.ts';
import { sourcedMessage } from '../../findings/wording/config-values.ts';
import { inSentences } from '../../findings/wording/sentences.ts';
import { type Changes, senderKeyOf } from '../../inference/configs/batches.ts';
import { isMissing } from '../../inference/configs/outcomes.ts';
import { interruptionAfter } from '../../inference/interruptions.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../wording/say.ts';
import { changeFinding } from './shared/change-finding.ts';
import { replicasAfter } from './shared/read-back.ts';

export const changeWithoutEffect: Rule = {
  code: 'change-without-effect',
  docs: {
    title: 'Config change without effect',
    what:
      'A config change was accepted, but a later description lacks the key, or still has the old value after more than 10 seconds. ' +
      'The finding also reports keys and values that brokers accept but ignore.',
    causes: [
      'The key belongs to topics or clients, and was set on brokers.',
      'The value is set where brokers do not read it, such as a throttle in server.properties.',
      'A request outside the capture undid the change.',
      'The broker lags behind the controller.',
      'A managed service or another implementation of Kafka ignores the key.',
    ],
    routineWhen: 'A plugin reads the key, a managed service hides it, or a request outside the capture restored the value.',
    action:
      "Check the key's name and where it belongs. Before setting the right key on brokers, check that the value suits every topic " +
      "without an override. If the key is right, check the broker's log and metadata lag, and whether a reconciler or a managed " +
      'service overrides it.',
  },
  *find(model) {
    const all = model.configs.changes();
    const alike = (changes: readonly ConfigChange[], identity: (change: ConfigChange, misplaced: string | null) => unknown) =>
      groupByFields(changes, (change) => [senderKeyOf(model, change), identity(change, misplacedText(change.resource.type, change.key))]);
    // topic-differs reports the values that a new topic did not get.
    const notApplied = all.filter(({ effect, op }) => effect === 'not-applied' && op !== 'CREATE');
    for (const changes of alike(notApplied, ({ key, from, to }, misplaced) => [key, misplaced ?? from.value, to.isSet])) {
      const [{ by, contradictedAt }] = changes;
      yield {
        ...changeFinding(model, changes),
        ...(contradictedAt === null ? describeIgnored(changes) : describeContradicted(changes, model)),
        // A change without a request is an old entry in the metadata log, and nobody is waiting for it to take effect.
        harm: by === null || mayBeUndoneUnseen(model, changes[0]) ? null : { kind: 'failed', count: changes.length },
      };
    }
    const missing = all.filter((change) => isMissing(change, model) && replicasAfter(change, model) === null);
    for (const changes of alike(missing, ({ op }, misplaced) => [op === 'CREATE', misplaced]))
      yield { ...changeFinding(model, changes), ...describeMissing(changes) };
    yield* ignoredValues(model, notApplied);
  },
};

/** The values that brokers describe but ignore, whenever they were set. `reported` already have a finding. */
function* ignoredValues(model: Model, reported: readonly ConfigChange[]): Generator<Finding> {
  const reportedKeys = new Set(reported.map(({ key }) => key));
  const ignored = [...model.configs.inEachCluster(BROKER)].flatMap(({ resource }) => {
    const description = resource.descriptions.findLast(({ isComplete }) => isComplete !== null) ?? resource.descriptions.at(-1);
    if (description === undefined) return [];
    const { configs, server, first: at } = description;
    return configs.entries.flatMap((entry) => {
      const reason = whyIgnored(resource, entry, (key) => configs.get(key));
      return reason === null || reportedKeys.has(entry.key)
        ? []
        : { resource, key: entry.key, source: entry.source, reason, server, at, by: null };
    });
  });
  for (const alike of groupByFields(ignored, ({ server, source, reason }) => [clusterIdOf(model, server), source, reason])) {
    const [{ source, reason }] = alike;
    const where = source === STATIC_BROKER_CONFIG ? 'in the properties file of' : 'for';
    yield {
      ...changeFinding(model, alike),
      title: message`the value of ${keysInShort(alike)} ${where} ${resourcesInShort(alike)} has no effect`,
      cause: message`the value is ignored because ${literal(reason)}`,
      seen: [message`${resourcesMessage(alike)} reported a value for ${keysMessage(alike)}`],
      action:
        'If the value should apply and suits the cluster, correct the name of its key or the place where it is set. Otherwise remove it.',
    };
  }
}

/** Brokers ignore a key that belongs to topics or clients. */
function describeIgnored(changes: Changes): OwnFields {
  return {
    title: message`setting ${keysInShort(changes)} on ${resourcesInShort(changes)} had no effect`,
    cause: misplacedSentence(changes[0]),
    seen: [inSentences(writeSentence(changes), unconfirmedSentence(changes[0]))],
    action: keyAdvice(changes[0]),
  };
}

/** Whether the capture was interrupted between a change and the response with the old value. */
function mayBeUndoneUnseen(model: Model, { server, notAfter, contradictedAt }: ConfigChange): boolean {
  return elapsed(interruptionAfter(model, server, notAfter), contradictedAt) > 0;
}

/** Describes changes after which a broker kept reporting the old value. */
function describeContradicted(changes: Changes, model: Model): OwnFields {
  const { configs } = model;
  const isDoubtful = mayBeUndoneUnseen(model, changes[0]);
  const [{ resource, key, from, to, isSecret, notAfter, contradictedAt, server }] = changes;
  const end = isSecret ? null : configs.valueAt(resource, key, undefined, server);
  const hasChangedSince = end !== null && !isSameValue(end.value, from.value);
  const isOneResource = changes.every((change) => change.resource.name === resource.name);
  const isOneValue = to.isSet && !isSecret && changes.every((change) => change.to.value === to.value);
  const wanted = isOneValue && to.value !== null ? message` to ${valueMessage(key, to.value)}` : '';
  const old = from.value === null || isSecret ? literal('as before') : sourcedMessage(resource, key, from);
  const times = changes.length > 1 ? message` ${say.times(changes.length)}` : '';
  return {
    title: message`config ${configsInShort(changes)} still had its old value after a change`,
    seen: [
      message`${writeSentence(changes)}${wanted}`,
      inSentences(
        message`the change was accepted${times}, but ${say.duration(elapsed(notAfter, contradictedAt))} later the value was still ${old}`,
        isDoubtful && literal('the capture lacks part of that time, in which another request may have undone the change'),
      ),
    ],
    outcome: end && isOneResource && hasChangedSince && message`at the end of the capture, the value was ${valueMessage(key, end.value)}`,
    action: hasChangedSince
      ? 'Check that the last value is the intended one.'
      : "Read the value again. If it is still the old one, look for a reconciler or a managed service that restores it, and for errors in the broker's log.",
    probableCause: !hasChangedSince && !isDoubtful && message`the change had no effect`,
  };
}

function describeMissing(changes: Changes): OwnFields {
  const isOneKey = changes.every(({ key }) => key === changes[0].key);
  if (changes[0].op === 'CREATE')
    return {
      title: message`DescribeConfigs did not list ${configsInShort(changes)}, which CreateTopics asked for`,
      seen: [
        message`${authorMessage(changes[0])} created ${resourcesMessage(changes)}, and asked for ${keysMessage(changes)}`,
        message`a later response to a request for all configs lacks ${isOneKey ? 'that key' : 'those keys'}`,
      ],
      action: keyAdvice(changes[0]),
    };
  return {
    title: message`DescribeConfigs did not list ${configsInShort(changes)} after a change`,
    seen: [
      writeSentence(changes),
      message`the change was accepted, but ${isOneKey ? 'the key is' : 'the keys are'} missing from a later description of all configs`,
    ],
    cause: misplacedSentence(changes[0]),
    action: keyAdvice(changes[0]),
    probableCause: message`the broker ignores ${isOneKey ? 'the key' : 'the keys'}, so the change had no effect`,
  };
}

function writeSentence(changes: Changes): Message {
  const [first] = changes;
  return message`${authorMessage(first)} ${first.to.isSet ? 'set' : 'deleted'} ${configsMessage(changes)}`;
}

function misplacedSentence({ resource, key }: ConfigChange): Message | null {
  const kind = misplacedText(resource.type, key);
  return kind === null ? null : message`the key ${say.configKey(key)} is ${literal(kind)}`;
}

function keyAdvice({ resource, key }: ConfigChange): Message {
  const [brokerKey] = (resource.type === BROKER && configKey(TOPIC, key)?.fallbacks) || [];
  if (brokerKey !== undefined && brokerKey !== key)
    return message`set ${say.configKey(key)} on the topics that need it. Only if the value suits every topic without an override, set ${literal(brokerKey)} on the brokers instead`;
  if (configKeys().get(key)?.every(isClientKey)) return message`set ${say.configKey(key)} in the clients instead`;
  return misplacedText(resource.type, key) === null
    ? message`check the spelling of ${say.configKey(key)}, and whether this release or service supports it`
    : message`delete ${say.configKey(key)} here, and set it where it belongs`;
}
