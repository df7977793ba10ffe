import { groupBy, unique } from '../../../base/collections.ts';
import type { ConfigChange, ConfigWrite } from '../../../configs/facts.ts';
import { actionMessage, conflictMessage, isReload, listEditMessage, valueMessage, valuesMessage } from '../../../configs/wording.ts';
import { isAccepted } from '../../../configs/writes.ts';
import type { Resource } from '../../../protocol/decode/resources.ts';
import { codeName, resourceTypes, TOPIC } from '../../../protocol/schema/enums.ts';
import { elapsed } from '../../../request/instants.ts';
import { literal, type Message, message, typed } from '../../../wording/message.ts';
import { type Batch, type Changes, isBlindDelete } from '../../inference/configs/batches.ts';
import type { Override } from '../../inference/configs/overrides.ts';
import { caveatOfChange } from '../../inference/configs/unused-values.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../wording/say.ts';
import type { Sentences } from '../rule.ts';

// The sentences of findings about config changes. The words for a single change are in configs/wording.ts.
// A change's `by` is the request that made it (null if not captured), and `notAfter` is the latest time at which it can have happened.

type WithResource = { readonly resource: Resource };
type WithKey = { readonly key: string };

/** `topics "a", "b", "c" and 7 more`, `broker 1`, `all brokers`; `topic "a", as well as broker 1` if the types differ. */
export function resourcesMessage(items: readonly WithResource[]): Message {
  const byType = groupBy(items, ({ resource }) => resource.type);
  if (byType.size > 1) return say.joined(', as well as ', ...Array.from(byType.values(), resourcesMessage));

  const names = unique(items, ({ resource }) => resource.name);
  const type = items[0]?.resource.type ?? TOPIC;
  if (type === TOPIC) return message`${say.plural(names.length, 'topic')} ${say.list(names.map((name) => typed('topic', name)))}`;
  return say.list(names.map((name) => say.resource(codeName(resourceTypes, type), name)));
}

/** For titles: `topic "orders"`, `10 topics`. */
export function resourcesInShort(items: readonly WithResource[]): Message {
  const names = unique(items, ({ resource }) => resource.name);
  if (names.length === 1) return resourcesMessage(items);

  // An empty name stands for the default of all brokers, which covers the single brokers too.
  if (names.includes('')) return resourcesMessage(items.filter(({ resource }) => resource.name === ''));

  const typeName = codeName(resourceTypes, items[0]?.resource.type ?? TOPIC);
  return say.pluralize(names.length, /^(TOPIC|BROKER|GROUP)$/.test(typeName) ? typeName.toLowerCase() : 'resource');
}

export function keysMessage(items: readonly WithKey[]): Message {
  return say.list(unique(items, ({ key }) => key).map(say.configKey));
}

/** For titles: `retention.ms`, `3 configs`. */
export function keysInShort(items: readonly WithKey[]): Message {
  const { length } = unique(items, ({ key }) => key);
  return length === 1 ? keysMessage(items) : say.pluralize(length, 'config');
}

/** `retention.ms and segment.ms of topic "orders"` */
export function configsMessage(changes: readonly ConfigChange[]): Message {
  return message`${keysMessage(changes)} of ${resourcesMessage(changes)}`;
}

/** For titles: `2 configs of 10 topics`. */
export function configsInShort(changes: readonly ConfigChange[]): Message {
  return message`${keysInShort(changes)} of ${resourcesInShort(changes)}`;
}

/** The subject of a sentence about a change. It ends in "may have" if no response confirms the request. */
export function authorMessage({ by }: ConfigChange): Message {
  if (by === null) return literal('somebody whose request was not seen');
  return message`${say.actor(by)}${isAccepted(by) ? '' : ' may have'}`;
}

/** The sentence that explains the "may have" of {@link authorMessage}. */
export function unconfirmedSentence({ by }: ConfigChange): Message | null {
  return by === null || isAccepted(by) ? null : literal('no response confirms the request');
}

/** `the last response for retention.ms, 3 s after the change, still had 7 days`; null if no response conflicts with the change. */
export function conflictSentence(change: ConfigChange, which: 'the change' | 'the last change', config: Message): Message | null {
  const { conflictingRead: read, notAfter } = change;
  if (read === undefined) return null;

  const millis = elapsed(notAfter, read.at);
  const when = Number.isNaN(millis) ? '' : message`, ${say.duration(millis)} after ${which},`;
  return message`the last response for ${config}${when} ${conflictMessage(change, read.state)}`;
}

/** `, but DescribeConfigs disagrees`: the end of a title that states new values, if later responses had other values. */
export function conflictSuffix(changes: readonly ConfigChange[]): Message {
  const conflictCount = changes.filter(({ conflictingRead }) => conflictingRead).length;
  if (conflictCount === 0) return [];
  return message`, but DescribeConfigs ${conflictCount < changes.length ? 'partly ' : ''}disagrees`;
}

/** "Changed" if the old values are known to have been different, otherwise "set". */
export function changedOrSet(changes: readonly ConfigChange[]) {
  return changes.every(({ effect }) => effect === 'changed') ? 'changed' : 'set';
}

/** `client "ops" changed retention.ms of topic "orders" from 7 days to 1 hour` */
export function changeMessage(change: ConfigChange): Message {
  const unconfirmed = unconfirmedSentence(change);
  const action = actionMessage(change, configsMessage([change]));
  return message`${authorMessage(change)} ${action}${unconfirmed ? message` (${unconfirmed})` : ''}`;
}

/** `cut` is for a retention that was lowered. For the other verbs, see {@link changedOrSet}. */
type Verb = 'changed' | 'set' | 'cut';

/**
 * Who did what to which configs, with the old and the new values. A batch is a set of changes that are reported together. If all its
 * requests made the same changes, `changesOfOneRequest` represents them. It is null if the values vary too much to list.
 */
export function batchSentences({ changes, changesOfOneRequest }: Batch, verb: Verb = changedOrSet(changes)): Sentences {
  const caveat = unconfirmedSentence(changes[0]);
  if (changesOfOneRequest === null) return [...mixedBatchSentences(changes, verb), caveat];
  if (changesOfOneRequest.length === 1) return [...oneKeySentences(changes, changesOfOneRequest, verb), caveat];
  return [...severalKeysSentences(changes, changesOfOneRequest, verb), caveat];
}

function mixedBatchSentences(changes: Changes, verb: Verb): Sentences {
  const [first] = changes;
  const count = say.pluralize(changes.length, verb === 'set' ? 'write' : 'change');
  return [
    message`${openingClause(changes, verb, keysMessage(changes))}, in ${count}`,
    !first.isSecret && message`the first one ${valuesClause([first], verb)}`,
    listEditSentence([first]),
  ];
}

function oneKeySentences(changes: Changes, changesOfOneRequest: readonly ConfigChange[], verb: Verb): Sentences {
  const [first] = changes;
  if (verb === 'cut') return [message`${openingClause(changes, verb, keysMessage(changesOfOneRequest))}${valuesMessage(first)}`];
  return [message`${authorMessage(first)} ${actionMessage(first, configsMessage(changes))}`, listEditSentence(changesOfOneRequest)];
}

/** This many keys with their old and new values fill a sentence. */
const KEYS_PER_SENTENCE = 2;

function severalKeysSentences(changes: Changes, changesOfOneRequest: readonly ConfigChange[], verb: Verb): Sentences {
  // A blind delete removes a key that may never have been set, so there are no values to show.
  const blindDeletes = changesOfOneRequest.filter(isBlindDelete);
  const editsWithValues = changesOfOneRequest.filter((change) => !isBlindDelete(change));
  const firstEdits = editsWithValues.slice(0, KEYS_PER_SENTENCE);
  const furtherEdits = editsWithValues.slice(KEYS_PER_SENTENCE);

  const sentences = [openingClause(changes, verb, keysInShort(changesOfOneRequest))];
  if (firstEdits.length > 0) sentences.push(message`it ${valuesClause(firstEdits, verb)}`);

  // If the remaining keys don't fit into one more sentence, only one of them is shown with its values, and the others are just named.
  if (furtherEdits.length > KEYS_PER_SENTENCE) {
    sentences.push(message`it also ${valuesClause(furtherEdits.slice(0, 1), verb)}`);
    sentences.push(message`the others were ${keysMessage(furtherEdits.slice(1))}`);
  } else if (furtherEdits.length > 0) {
    sentences.push(message`it also ${valuesClause(furtherEdits, verb)}`);
  }

  if (blindDeletes.length > 0) sentences.push(message`it deleted ${keysMessage(blindDeletes)}`);
  return [...sentences, listEditSentence(changesOfOneRequest)];
}

/** `client "ops" changed 3 configs of topic "orders"` */
function openingClause(changes: Changes, verb: Verb, keys: Message): Message {
  return message`${authorMessage(changes[0])} ${verb} ${keys} of ${resourcesMessage(changes)}`;
}

/** `changed retention.ms from 7 days to 1 hour` */
function valuesClause(changes: readonly ConfigChange[], verbOfBatch: Verb): Message {
  const keysWithValues = changes.map((change) => {
    // `isSet` is false if the key was deleted, and null if that is unknown.
    const setsSecret = change.isSecret && change.to.isSet !== false;
    return message`${say.configKey(change.key)}${setsSecret ? ' to a secret value' : valuesMessage(change)}`;
  });
  return message`${verbOfBatch === 'cut' ? 'cut' : changedOrSet(changes)} ${say.list(keysWithValues)}`;
}

/** Describes the first change that edits the items of a list value, if there is one. */
function listEditSentence(changes: readonly ConfigChange[]) {
  return changes.map(listEditMessage).find(Boolean);
}

/** `sent AlterConfigs for topic "orders" with only retention.ms` */
export function replacementAction(items: readonly WithResource[], named: ConfigWrite['edits']): Message {
  const keys = named.length === 0 ? literal('no configs') : message`only ${keysMessage(named)}`;
  return message`sent AlterConfigs for ${resourcesMessage(items)} with ${keys}`;
}

/** `this has no effect on broker 1, whose own max.connections of 500 overrides the default` */
export function overriddenSentence(overrides: readonly Override[]): Message {
  const values = say.list(unique(overrides, ({ value }) => value).map((value) => valueMessage(overrides[0]?.key ?? '', value)));
  return message`this has no effect on ${resourcesMessage(overrides)}, whose own ${keysMessage(overrides)} of ${values} overrides the default`;
}

/** Says why the values that changes set may not count: one sentence for each reason. */
export function caveatSentences(changes: readonly ConfigChange[], model: Model): Message[] {
  const sentences: Message[] = [];
  for (const [caveat, affectedChanges] of groupBy(changes, (change) => caveatOfChange(change, model))) {
    if (caveat !== null) sentences.push(message`note on ${keysMessage(affectedChanges)}: ${literal(caveat)}`);
  }
  return sentences;
}

/** `set retention.ms of topic "a" 8 times, but nothing changed` */
export function repeatsAction(changes: Changes): Message {
  const verb = verbOfRepeats(changes);
  const requests = unique(changes, ({ at }) => at).length;
  const times = requests > 1 ? message` ${say.times(requests)}` : '';
  const effect = changes.some(isReload) ? 'which reloads a keystore or truststore' : 'but nothing changed';
  return message`${verb} ${configsMessage(changes)}${times}, ${effect}`;
}

function verbOfRepeats(changes: Changes) {
  const deletes = changes.filter(({ op }) => op === 'DELETE').length;
  if (deletes === 0) return 'set';
  return deletes === changes.length ? 'deleted' : 'set or deleted';
}
