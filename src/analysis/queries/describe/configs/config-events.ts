// The events about configs on a page of `describe`. A write is what one request asked for one resource. A change is what happened to one
// key. Its `madeBy` is null if no captured request altered that key directly.

import { groupBy, groupByFields, type NonEmpty, unique } from '../../../../base/collections.ts';
import { visibleText } from '../../../../base/text/config-values.ts';
import { type ConfigChange, followsDefault, notBeforeOf } from '../../../../configs/levels/change.ts';
import type { ConfigWrite } from '../../../../configs/messages/facts.ts';
import { isAccepted, isCreation } from '../../../../configs/messages/writes.ts';
import { actionMessage, effectMessage, readBackMessage, settingMessage, valuesMessage } from '../../../../configs/wording/changes.ts';
import { spanOf } from '../../../../request/instants.ts';
import type { RequestInfo } from '../../../../request/request-info.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import type { Sentences } from '../../../findings/rule.ts';
import { changeEvents, senderKeyOf } from '../../../inference/configs/change-events.ts';
import { overridesOf } from '../../../inference/configs/overrides.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { caveatSentences, conflictSentence, overriddenSentence, unconfirmedSentence } from '../../../wording/configs/config-changes.ts';
import { configsMessage, resourcesMessage } from '../../../wording/configs/config-names.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import type { PageEvent } from '../events.ts';

/** A list of changes that is too long drops those with the least weight first. */
export const CHANGE_WEIGHTS = { withoutEffect: 1, minor: 2, major: 3 };

/** Names the sender of a request; on a client's own page, `the client`. */
export type Actor = (request: RequestInfo) => Message;

/** One event for each set of equal changes by one client. */
export function configChangeEvents({ model }: ScopeFacts, changes: readonly ConfigChange[], actor: Actor): PageEvent[] {
  // Writes that changed different keys stay apart, so that no event calls a key unchanged that one of its writes changed.
  const changesByWrite = groupBy(
    changes.filter(({ effect }) => effect === 'changed'),
    ({ madeBy }) => madeBy,
  );
  const changedKeysByWrite = new Map(Array.from(changesByWrite, ([write, own]) => [write, own.map(({ key }) => key).join()]));
  const keysChangedBeside = ({ effect, madeBy }: ConfigChange) => effect === 'none' && changedKeysByWrite.get(madeBy);

  return changeEvents(model, changes, keysChangedBeside).map((equalChanges) => {
    const { first, last } = spanOf(equalChanges.map(({ at }) => at));
    return {
      first,
      last,
      notBefore: notBeforeOf(equalChanges, first),
      weight: weightOfChange(equalChanges[0]),
      text: () => changeSentences(model, equalChanges, actor),
    };
  });
}

function weightOfChange({ effect, madeBy }: ConfigChange): number {
  if (effect === 'none') return CHANGE_WEIGHTS.withoutEffect;
  return madeBy === null ? CHANGE_WEIGHTS.minor : CHANGE_WEIGHTS.major;
}

function changeSentences(model: Model, changes: NonEmpty<ConfigChange>, actor: Actor): Sentences {
  const [change] = changes;
  const { madeBy, op, effect } = change;
  const config = configsMessage(changes);
  const configCount = groupByFields(changes, ({ resource, key }) => [resource.name, key]).length;
  const times = repeatsText(changes.length, configCount);
  const conflict = conflictSentence(change, 'the change', say.configKey(change.key));

  if (madeBy === null) {
    const reason = followsDefault(change) ? ', because it is inherited' : '';
    return [message`${config} changed${valuesMessage(change)}${reason}${times}`, conflict];
  }

  return [
    message`${actor(madeBy)} ${actionMessage(change, config)}${times}`,
    op === 'RESET' && literal('its AlterConfigs request left that key out, and such a request replaces all overrides'),
    effectMessage(change, unique(changes, ({ key }) => key).length),
    effect === 'unknown' && literal('what was set before was not seen'),
    unconfirmedSentence(change),
    readBackMessage(change),
    conflict,
    conflict !== null && change.next === null && literal('the change is not confirmed, but may still apply'),
    ...caveatSentences([change], model),
    ...overriddenSentences(model, changes),
  ];
}

/** Says where an override hides the newest change of each key. */
function overriddenSentences(model: Model, changes: readonly ConfigChange[]): Message[] {
  const newestFirst = changes.toReversed();
  const newestPerKey = groupByFields(newestFirst, ({ key }) => key).map(([newest]) => newest);
  return newestPerKey.flatMap((change) => overridesOf(change, model).map(overriddenSentence));
}

/** `, 3 times`, or `, 3 times in all` if the writes had several targets (configs or resources). Empty if no target was written twice. */
export function repeatsText(writes: number, targets: number): Message {
  if (writes <= targets) return [];
  return message`, ${say.times(writes)}${targets > 1 ? ' in all' : ''}`;
}

/** One event for each set of equal writes by one client. `writes` are creations of topics, and writes that led to no known change. */
export function configWriteEvents(facts: ScopeFacts, writes: readonly ConfigWrite[], actor: Actor): PageEvent[] {
  return groupByFields(writes, (write) => identityOfWrite(facts.model, write)).map((equalWrites) => ({
    ...spanOf(equalWrites.map(({ sentAt }) => sentAt)),
    weight: CHANGE_WEIGHTS.minor,
    text: () => writeSentences(facts, equalWrites, actor),
  }));
}

function identityOfWrite(model: Model, write: ConfigWrite): unknown[] {
  const { server, resource, apiKey, edits, errorCode, validateOnly, layout } = write;
  return [senderKeyOf(model, { server, resource, madeBy: write }), apiKey, edits, layout, errorCode, validateOnly];
}

function writeSentences(facts: ScopeFacts, writes: NonEmpty<ConfigWrite>, actor: Actor): Sentences {
  const [write] = writes;
  const resourceCount = unique(writes, ({ resource }) => resource.name).length;
  const times = repeatsText(writes.length, resourceCount);
  return [
    message`${actor(write)} ${verbOfWrite(write)} ${resourcesMessage(writes)}${requestedText(facts, write)}${times}`,
    responseSentence(write),
    write.validateOnly && literal('the request was only a validation'),
  ];
}

function verbOfWrite(write: ConfigWrite) {
  // An accepted write must be a creation here, because accepted alterations go to `configChangeEvents` instead.
  if (isAccepted(write)) return 'created';
  return isCreation(write) ? 'asked to create' : 'asked to alter';
}

/** ` (3 partitions, retention.ms=1000)`; empty if the write asked for nothing in particular. */
function requestedText(facts: ScopeFacts, { resource, edits, layout }: ConfigWrite): Message {
  const settings = edits.map((edit) => editText(facts, resource.type, edit));
  const partitions = layout?.reportedPartitions ?? layout?.partitions ?? 0;
  const details = say.joined(', ', partitions > 0 && say.pluralize(partitions, 'partition'), ...settings);
  return details.length > 0 ? message` (${details})` : [];
}

/** `retention.ms=1000`, `delete retention.ms` */
function editText({ model, options }: ScopeFacts, resourceType: number, { key, op, value }: ConfigWrite['edits'][number]): Message {
  const isHidden = !options.showSecrets && model.configs.history.secrecy.isSecret(resourceType, key);
  const showsOnlyKey = op === 'DELETE' || value === null || isHidden;
  const setting = showsOnlyKey ? literal(visibleText(key)) : settingMessage(key, value, /* isFull */ true);
  return op === 'SET' || op === 'REPLACE_ALL' ? setting : message`${literal(op.toLowerCase())} ${setting}`;
}

function responseSentence({ errorCode, validateOnly }: ConfigWrite): Message | null {
  if (errorCode === null) return message`no response was seen${validateOnly ? '' : ', so this may have taken effect'}`;
  return errorCode === 0 ? null : message`the broker answered ${say.error(errorCode)}`;
}
