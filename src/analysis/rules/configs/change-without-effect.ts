import { groupByFields } from '../../../base/collections.ts';
import { whyIgnored } from '../../../configs/caveats.ts';
import type { ConfigChange, ConfigResource } from '../../../configs/facts.ts';
import { valueMessage } from '../../../configs/wording.ts';
import { configKey, configKeys, isClientKey, misplacedText } from '../../../protocol/schema/config-keys.ts';
import { isSameValue } from '../../../protocol/schema/config-verdicts.ts';
import { BROKER, STATIC_BROKER_CONFIG, TOPIC } from '../../../protocol/schema/enums.ts';
import { elapsed, isKnownBefore } from '../../../request/instants.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { clusterIdOf } from '../../entities/brokers.ts';
import type { Finding, PartialFinding, Rule } from '../../findings/rule.ts';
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
import { valueWithSourceMessage } from '../../findings/wording/config-values.ts';
import { joinSentences } from '../../findings/wording/sentences.ts';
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
    // topic-differs reports the values that a new topic did not get.
    const notApplied = model.configs.changes().filter(({ effect, op }) => effect === 'not-applied' && op !== 'CREATE');
    const reportedKeys = new Set(notApplied.map(({ key }) => key));

    yield* notAppliedFindings(model, notApplied);
    yield* missingKeyFindings(model);
    yield* ignoredValueFindings(model, reportedKeys);
  },
};

/** Changes after which a broker kept the old value, and changes to keys that brokers are known to ignore. */
function* notAppliedFindings(model: Model, notApplied: readonly ConfigChange[]): Generator<Finding> {
  const groups = groupByFields(notApplied, (change) => [
    senderKeyOf(model, change),
    change.key,
    // A finding names either where the key belongs or the old value, so its changes must agree on that.
    misplacementOf(change) ?? change.from.value,
    change.to.isSet,
  ]);

  for (const changes of groups) {
    const [first] = changes;
    // `by` is the request that made the change. A change without one is an old entry in the metadata log, and nobody is waiting for it to
    // take effect.
    const isFailedRequest = first.by !== null && !mayBeUndoneUnseen(model, first);
    yield {
      ...changeFinding(model, changes),
      // `contradictedAt` is the last response that still had the old value. It is null for a key that brokers are known to ignore.
      ...(first.contradictedAt === null ? describeIgnored(changes) : describeContradicted(changes, model)),
      harm: isFailedRequest ? { kind: 'failed', count: changes.length } : null,
    };
  }
}

/**
 * Accepted keys that a later DescribeConfigs response lacks. Redpanda's `replication.factor` is left out if a new replica count in Metadata
 * shows that the change did work.
 */
function missingKeyFindings(model: Model): Finding[] {
  const missing = model.configs.changes().filter((change) => isMissing(change, model) && replicasAfter(change, model) === null);
  const groups = groupByFields(missing, (change) => [senderKeyOf(model, change), change.op === 'CREATE', misplacementOf(change)]);
  return groups.map((changes) => ({ ...changeFinding(model, changes), ...describeMissing(changes) }));
}

/** Values that brokers describe but ignore, whenever they were set. `reportedKeys` already have a finding. */
function* ignoredValueFindings(model: Model, reportedKeys: ReadonlySet<string>): Generator<Finding> {
  const ignoredValues = [...model.configs.inEachCluster(BROKER)]
    .flatMap(({ resource }) => [...ignoredValuesOf(resource)])
    .filter(({ key }) => !reportedKeys.has(key));

  for (const values of groupByFields(ignoredValues, ({ server, source, reason }) => [clusterIdOf(model, server), source, reason])) {
    const [{ source, reason }] = values;
    const where = source === STATIC_BROKER_CONFIG ? 'in the properties file of' : 'for';
    yield {
      ...changeFinding(model, values),
      title: message`the value of ${keysInShort(values)} ${where} ${resourcesInShort(values)} has no effect`,
      cause: message`the value is ignored because ${literal(reason)}`,
      seen: [message`${resourcesMessage(values)} reported a value for ${keysMessage(values)}`],
      action:
        'If the value should apply and suits the cluster, correct the name of its key or the place where it is set. Otherwise remove it.',
    };
  }
}

function* ignoredValuesOf(resource: ConfigResource) {
  // Prefer the last response to a request for all keys. `isComplete` is null if the request named only some keys.
  const lastOfAllKeys = resource.descriptions.findLast(({ isComplete }) => isComplete !== null);
  const description = lastOfAllKeys ?? resource.descriptions.at(-1);
  if (description === undefined) return;

  const { configs, server, first: at } = description;
  for (const entry of configs.entries) {
    const reason = whyIgnored(resource, entry, (key) => configs.get(key));
    if (reason !== null) yield { resource, key: entry.key, source: entry.source, reason, server, at, by: null };
  }
}

/** Brokers ignore a key that belongs to topics or clients. */
function describeIgnored(changes: Changes): PartialFinding {
  return {
    title: message`setting ${keysInShort(changes)} on ${resourcesInShort(changes)} had no effect`,
    cause: misplacedSentence(changes[0]),
    seen: [joinSentences(writeSentence(changes), unconfirmedSentence(changes[0]))],
    action: keyAdvice(changes[0]),
  };
}

/** Whether the capture was interrupted between a change and the response with the old value. */
function mayBeUndoneUnseen(model: Model, { server, notAfter: changedAt, contradictedAt }: ConfigChange): boolean {
  const interruptedAt = interruptionAfter(model, server, changedAt);
  return interruptedAt !== null && isKnownBefore(interruptedAt, contradictedAt);
}

/** Describes changes after which a broker kept reporting the old value. */
function describeContradicted(changes: Changes, model: Model): PartialFinding {
  const [{ resource, key, from, isSecret, server }] = changes;
  const isDoubtful = mayBeUndoneUnseen(model, changes[0]);
  const description: PartialFinding = {
    title: message`config ${configsInShort(changes)} still had its old value after a change`,
    seen: [
      writeSentenceWithValue(changes),
      joinSentences(
        oldValueSentence(changes),
        isDoubtful && literal('the capture lacks part of that time, in which another request may have undone the change'),
      ),
    ],
  };

  const stateAtEnd = isSecret ? null : model.configs.valueAt(resource, key, /* at: the end of the capture */ undefined, server);
  const hasChangedSince = stateAtEnd !== null && !isSameValue(stateAtEnd.value, from.value);
  if (hasChangedSince) {
    const isOneResource = changes.every((change) => change.resource.name === resource.name);
    return {
      ...description,
      outcome: isOneResource && message`at the end of the capture, the value was ${valueMessage(key, stateAtEnd.value)}`,
      action: 'Check that the last value is the intended one.',
    };
  }
  return {
    ...description,
    action:
      "Read the value again. If it is still the old one, look for a reconciler or a managed service that restores it, and for errors in the broker's log.",
    probableCause: !isDoubtful && message`the change had no effect`,
  };
}

/** Names the new value, if all changes set the same visible one. */
function writeSentenceWithValue(changes: Changes): Message {
  const [{ key, to, isSecret }] = changes;
  const setsOneValue = to.isSet && changes.every((change) => change.to.value === to.value);
  if (!setsOneValue || isSecret || to.value === null) return writeSentence(changes);
  return message`${writeSentence(changes)} to ${valueMessage(key, to.value)}`;
}

function oldValueSentence(changes: Changes): Message {
  const [{ resource, key, from, isSecret, notAfter: changedAt, contradictedAt }] = changes;
  const times = changes.length > 1 ? message` ${say.times(changes.length)}` : '';
  const delay = say.duration(elapsed(changedAt, contradictedAt));
  const oldValue = from.value === null || isSecret ? literal('as before') : valueWithSourceMessage(resource, key, from);
  return message`the change was accepted${times}, but ${delay} later the value was still ${oldValue}`;
}

function describeMissing(changes: Changes): PartialFinding {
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

/** Where a key belongs, such as `a topic config`, if it was set on another type of resource; otherwise null. */
function misplacementOf({ resource, key }: ConfigChange): string | null {
  return misplacedText(resource.type, key);
}

function misplacedSentence(change: ConfigChange): Message | null {
  const misplacement = misplacementOf(change);
  return misplacement === null ? null : message`the key ${say.configKey(change.key)} is ${literal(misplacement)}`;
}

function keyAdvice(change: ConfigChange): Message {
  const { resource, key } = change;
  const keyName = say.configKey(key);

  // The broker config that holds the default of a topic config, such as log.retention.ms for retention.ms.
  const brokerKey = configKey(TOPIC, key)?.fallbacks[0];
  const isTopicKeyOnBroker = resource.type === BROKER && brokerKey !== undefined && brokerKey !== key;
  if (isTopicKeyOnBroker)
    return message`set ${keyName} on the topics that need it. Only if the value suits every topic without an override, set ${literal(brokerKey)} on the brokers instead`;

  if (configKeys().get(key)?.every(isClientKey)) return message`set ${keyName} in the clients instead`;
  if (misplacementOf(change) !== null) return message`delete ${keyName} here, and set it where it belongs`;
  return message`check the spelling of ${keyName}, and whether this release or service supports it`;
}
