import type { ConfigChange } from '../../../../configs/levels/change.ts';
import { configKey, configKeys, isClientKey, misplacedText } from '../../../../protocol/schema/config-keys.ts';
import { BROKER, TOPIC } from '../../../../protocol/schema/enums.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import type { PartialFinding } from '../../../findings/rule.ts';
import type { Changes } from '../../../inference/configs/batches.ts';
import * as say from '../../../names/say.ts';
import { authorMessage, unconfirmedSentence } from '../../../wording/configs/config-changes.ts';
import {
  configsInShort,
  configsMessage,
  keysInShort,
  keysMessage,
  resourcesInShort,
  resourcesMessage,
} from '../../../wording/configs/config-names.ts';
import { joinSentences } from '../../../wording/sentences.ts';

/** Brokers ignore a key that belongs to topics or clients. */
export function findingOfIgnored(changes: Changes): PartialFinding {
  return {
    title: message`setting ${keysInShort(changes)} on ${resourcesInShort(changes)} had no effect`,
    cause: misplacedSentence(changes[0]),
    seen: [joinSentences(writeSentence(changes), unconfirmedSentence(changes[0]))],
    action: keyAdvice(changes[0]),
  };
}

/** Describes accepted keys that a later DescribeConfigs response lacks. */
export function findingOfMissing(changes: Changes): PartialFinding {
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
    probableCause: message`the broker ignores or hides ${isOneKey ? 'the key' : 'the keys'}`,
    outcome: misplacementOf(changes[0]) === null && literal('the change is not confirmed, but may still apply'),
  };
}

export function writeSentence(changes: Changes): Message {
  const [first] = changes;
  return message`${authorMessage(first)} ${first.to.isSet ? 'set' : 'deleted'} ${configsMessage(changes)}`;
}

/** Where a key belongs, such as `a topic config`, if it was set on another type of resource; otherwise null. */
export function misplacementOf({ resource, key }: ConfigChange): string | null {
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
