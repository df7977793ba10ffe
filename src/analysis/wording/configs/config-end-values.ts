import { groupByFields, type NonEmpty, unique } from '../../../base/collections.ts';
import { isClusterDefault } from '../../../configs/semantics/values.ts';
import { fallbackMessage, valueMessage } from '../../../configs/wording/changes.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { dottedKeyOf } from '../../../protocol/schema/config-keys.ts';
import { isSameValue } from '../../../protocol/schema/config-verdicts.ts';
import { elapsed, spanOf } from '../../../request/instants.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import type { ConfigOutcome } from '../../inference/configs/outcomes.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';

/** With more different values at the end, they are counted instead of listed. */
const MAX_LISTED = 2;

/** The sentence on the values that changed configs had at the end of the capture. */
export function valuesAtEnd(model: Model, outcomes: NonEmpty<ConfigOutcome>): Message {
  const outcomesBySameEnd = groupByFields(outcomes, ({ change, endState, isRestored }) => [change.key, endState.value, isRestored]);
  const distinctEnds = outcomesBySameEnd.map(([first]) => first);

  if (outcomes.every(keptNewValue)) {
    const times = outcomes.map(({ change }) => change.at);
    return message`${noFurtherChange(model, times)}${lastValueClause(distinctEnds)}`;
  }
  if (!fitInSentence(distinctEnds)) return message`at the end of the capture, ${countsClause(outcomes)}`;

  const timeClause = outcomes.length === 1 ? lastChangeClause(outcomes[0]) : [];
  return message`at the end of the capture, ${say.list(distinctEnds.map(keyAndEndValue))}${timeClause}`;
}

/** Whether the config still has the value that the change gave it. An unknown (null) new value is assumed to have stayed. */
function keptNewValue(outcome: ConfigOutcome): boolean {
  const wasChangedAgain = outcome.lastChange !== outcome.change;
  if (wasChangedAgain || differsByBroker(outcome)) return false;

  const newValue = outcome.change.to.value;
  return newValue === null || isSameValue(newValue, outcome.endState.value);
}

/** Says only that no later change was seen, and not that the changes still hold: a request outside the capture may have undone them. */
export function noFurtherChange({ capture }: Model, changes: readonly PacketPosition[]): Message {
  const millis = elapsed(spanOf(changes).last, capture.end);
  const hasTimestamps = !Number.isNaN(millis);
  const remainingTime = millis < 1000 ? literal('less than 1 s') : say.duration(millis);
  const timeClause = hasTimestamps ? message` ${remainingTime} later` : '';
  return message`no further change was seen before the capture ended${timeClause}`;
}

/** `; last value: 1 hour`, if there is only one. */
function lastValueClause([outcome, ...others]: readonly ConfigOutcome[]): Message {
  if (outcome === undefined || others.length > 0) return [];

  // After the default for all brokers is deleted, each broker falls back to a value of its own.
  const isDeletedDefault = isClusterDefault(outcome.change.resource) && outcome.endState.isSet === false;
  return isDeletedDefault ? [] : message`; last value: ${endMessage(outcome)}`;
}

function fitInSentence(distinctEnds: readonly ConfigOutcome[]): boolean {
  // A value that differs by broker is a list itself, and fills the sentence.
  const maxListed = distinctEnds.some(differsByBroker) ? 1 : MAX_LISTED;
  const hasOneValuePerKey = unique(distinctEnds, ({ change }) => change.key).length === distinctEnds.length;
  return distinctEnds.length <= maxListed && hasOneValuePerKey;
}

function differsByBroker({ endValuesByBroker }: ConfigOutcome): boolean {
  return endValuesByBroker.length > 0;
}

/** `3 configs had the new value and 1 config had the old value again` */
function countsClause(outcomes: readonly ConfigOutcome[]): Message {
  const keptCount = outcomes.filter(keptNewValue).length;
  const restoredCount = outcomes.filter(({ isRestored }) => isRestored).length;
  const otherCount = outcomes.length - keptCount - restoredCount;

  const clauses: Message[] = [];
  if (keptCount > 0) clauses.push(message`${say.pluralize(keptCount, 'config')} had the new value`);
  if (restoredCount > 0) clauses.push(message`${say.pluralize(restoredCount, 'config')} had the old value again`);
  if (otherCount > 0) clauses.push(message`${say.pluralize(otherCount, 'config')} had another value`);
  return say.list(clauses);
}

/** When the final value was set. Other sentences already give the times of the first change and of the one that replaced it. */
function lastChangeClause(outcome: ConfigOutcome): Message {
  const { change, lastChange } = outcome;
  const isTimeAlreadyStated = lastChange === change || lastChange === change.next;
  if (isTimeAlreadyStated || differsByBroker(outcome)) return [];
  return message`, as set ${say.duration(elapsed(change.at, lastChange.at))} after the first change`;
}

/** `retention.ms was 7 days again` */
function keyAndEndValue(outcome: ConfigOutcome): Message {
  const isRestoredEverywhere = outcome.isRestored && !differsByBroker(outcome);
  return message`${say.configKey(outcome.change.key)} was ${endMessage(outcome)}${isRestoredEverywhere ? ' again' : ''}`;
}

/** The final value, or a phrase in its place if it is unset, hidden or unknown. */
function endMessage({ lastChange, endState, endValuesByBroker }: ConfigOutcome): Message {
  if (endValuesByBroker.length > 0) return valuesByBroker(lastChange.key, endValuesByBroker);
  if (endState.value !== null && !lastChange.isSecret) return valueMessage(lastChange.key, endState.value);
  if (endState.isSet === false) return fallbackMessage(lastChange.resource, endState);
  if (lastChange.isSecret) return hiddenValueMessage(lastChange);
  // The key is set to an unknown value, for example after an item was appended to a list that the capture doesn't show.
  return literal('the result of that edit');
}

/** The value of a misspelt key, such as a known key with underscores, is hidden too, but is not called a secret. */
function hiddenValueMessage({ resource, key }: ConfigOutcome['lastChange']): Message {
  const isMisspeltKey = dottedKeyOf(resource.type, key) !== null;
  return literal(isMisspeltKey ? 'hidden' : 'a secret');
}

/** `1 hour on broker 1, but 7 days on brokers 2 and 3` */
function valuesByBroker(key: string, byBroker: ConfigOutcome['endValuesByBroker']): Message {
  const [firstClause, ...otherClauses] = groupByFields(byBroker, ([, value]) => value).map((entries) => {
    const [, value] = entries[0];
    const nodeIds = entries.map(([nodeId]) => say.node(nodeId));
    return message`${valueMessage(key, value)} on ${say.plural(nodeIds.length, 'broker')} ${say.list(nodeIds)}`;
  });
  return say.joined(', but ', firstClause, say.list(otherClauses));
}
