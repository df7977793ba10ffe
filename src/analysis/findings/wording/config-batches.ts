import type { ConfigChange } from '../../../configs/facts.ts';
import { actionMessage, listEditMessage, valuesMessage } from '../../../configs/wording.ts';
import { type Message, message } from '../../../wording/message.ts';
import { type Batch, type Changes, isBlindDelete } from '../../inference/configs/batches.ts';
import * as say from '../../wording/say.ts';
import type { Sentences } from '../rule.ts';
import { authorMessage, changedOrSet, unconfirmedSentence } from './config-changes.ts';
import { configsMessage, keysInShort, keysMessage, resourcesMessage } from './config-names.ts';

/** `cut` is for a retention that was lowered. For the other verbs, see {@link changedOrSet}. */
type Verb = 'changed' | 'set' | 'cut';

/**
 * Who did what to which configs, with the old and the new values. If a client sets the same 2 values on 10 topics, one request each,
 * `changes` has all 20 changes and `changesOfOneRequest` has 2.
 */
export function batchSentences({ changes, changesOfOneRequest }: Batch, verb: Verb = changedOrSet(changes)): Sentences {
  const caveat = unconfirmedSentence(changes[0]);
  const doRequestsDiffer = changesOfOneRequest === null;
  if (doRequestsDiffer) return [...mixedBatchSentences(changes, verb), caveat];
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

/** `client "ops" changed min.insync.replicas of topic "orders" from 2 to 1` */
function oneKeySentences(changes: Changes, changesOfOneRequest: readonly ConfigChange[], verb: Verb): Sentences {
  const [first] = changes;
  if (verb === 'cut') {
    const opening = openingClause(changes, verb, keysMessage(changesOfOneRequest));
    return [message`${opening}${valuesMessage(first)}`];
  }
  return [message`${authorMessage(first)} ${actionMessage(first, configsMessage(changes))}`, listEditSentence(changesOfOneRequest)];
}

/** This many keys with their old and new values fill a sentence. */
const KEYS_PER_SENTENCE = 2;

function severalKeysSentences(changes: Changes, changesOfOneRequest: readonly ConfigChange[], verb: Verb): Sentences {
  // A blind delete removes a key that may never have been set, so there are no values to show.
  const blindDeletes = changesOfOneRequest.filter(isBlindDelete);
  const editsWithValues = changesOfOneRequest.filter((change) => !isBlindDelete(change));

  const fitsInTwoSentences = editsWithValues.length <= 2 * KEYS_PER_SENTENCE;
  const shownValueCount = fitsInTwoSentences ? editsWithValues.length : KEYS_PER_SENTENCE + 1;
  const firstEdits = editsWithValues.slice(0, KEYS_PER_SENTENCE);
  const nextEdits = editsWithValues.slice(KEYS_PER_SENTENCE, shownValueCount);
  const otherEdits = editsWithValues.slice(shownValueCount);

  const sentences = [openingClause(changes, verb, keysInShort(changesOfOneRequest))];
  if (firstEdits.length > 0) sentences.push(message`it ${valuesClause(firstEdits, verb)}`);
  if (nextEdits.length > 0) sentences.push(message`it also ${valuesClause(nextEdits, verb)}`);
  if (otherEdits.length > 0) sentences.push(message`the others were ${keysMessage(otherEdits)}`);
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
