// What to do about throttling, given the quotas at the end of the capture.

import { groupByFields, type NonEmpty, unique } from '../../../base/collections.ts';
import { FETCH } from '../../../protocol/schema/api-keys.ts';
import type { KafkaCommand } from '../../../protocol/schema/kafka-commands.ts';
import { deleteQuotaCommand, listQuotasCommand, setQuotaCommand } from '../../../protocol/schema/quota-commands.ts';
import {
  type Quota,
  type QuotaEntity,
  type QuotaTarget,
  quotaEntitiesOf,
  quotaId,
  quotaKeys,
  REQUEST_PERCENTAGE,
} from '../../../protocol/schema/quotas.ts';
import { quotaMessage, quotaValueMessage } from '../../../wording/access.ts';
import { fillPlaceholders } from '../../../wording/filled-commands.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { type QuotaChange, undoableChangeOf } from '../../inference/access/quota-changes.ts';
import { quotaClientOf, quotasOfPossibleUsers } from '../../inference/access/quota-decisions.ts';
import { limitOf, type QuotaLimit } from '../../inference/access/quota-limits.ts';
import { finalOutcomeOf, type ThrottlingOutcome } from '../../inference/access/throttling-outcomes.ts';
import type { Throttling } from '../../inference/access/throttlings.ts';
import { haltedFetchesOf } from '../../inference/consumers/stalls/halted-fetches.ts';
import { causingChanges } from '../../inference/requests/blame.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { joinSentences } from '../sentences.ts';

/** Further clients get no command of their own. */
const MAX_COMMANDS = 3;

/** For throttlings that the capture doesn't show to be cured. */
export function quotaAdvice(model: Model, outcomes: NonEmpty<ThrottlingOutcome>): Message {
  const [first] = outcomes;
  const throttlings = outcomes.map(({ throttling }) => throttling);
  const limit = limitOf(model, first);

  const change = commonUndoableChange(model, throttlings);
  // Removing a quota that the client is far below would not help.
  const isUndoUseless = limit.isUnused && Boolean(change?.entry);
  if (change !== null && !isUndoUseless) return undoAdvice(model, change, throttlings);
  if (outcomes.length > 1) return ownQuotaAdvice(model, throttlings);

  const { throttling } = first;
  if (limit.hasNoQuota) return message`slow down ${clientsOf(throttlings)}, or ask the cluster's provider for a higher limit`;
  if (limit.quota && limit.isUnused) return unusedQuotaAdvice(model, throttling, limit.quota, limit);

  return joinSentences(
    ownQuotaAdvice(model, throttlings),
    isHalted(model, throttling) && message`the quota must allow the largest record batch within 10 s`,
    !throttling.isKeyCertain && message`if that does not help, do the same for ${literal(REQUEST_PERCENTAGE)}`,
    slowDownAdvice(model, throttling, limit),
  );
}

/** The change that began all of these throttlings, if it can be undone. */
function commonUndoableChange(model: Model, throttlings: readonly Throttling[]): QuotaChange | null {
  const changes = throttlings.map((throttling) => undoableChangeOf(model, throttling));
  const areSame = unique(changes, (change) => change && quotaId(change.target)).length === 1;
  return areSame ? (changes[0] ?? null) : null;
}

function undoAdvice(model: Model, { target, oldEntry }: QuotaChange, throttlings: readonly Throttling[]): Message {
  const who = clientsOf(throttlings);
  const undo = oldEntry
    ? message`restore ${quotaMessage(target)} to ${quotaValueMessage(oldEntry)} (${filled(setQuotaCommand(target, oldEntry.value), target)})`
    : message`remove ${quotaMessage(target)} (${filled(deleteQuotaCommand(target), target)})`;
  const advice = message`unless the change was meant to slow down ${who}, ${undo}`;

  const isDefault = target.entity.some(({ name }) => name === null);
  if (isDefault)
    return joinSentences(advice, ownQuotaInstruction(model, throttlings, message`to exempt only ${who} from that default, instead`));

  const userQuotas = throttlings.flatMap(({ latest }) => quotasOfPossibleUsers(model, latest.lastRequest));
  const otherQuota = userQuotas.find((quota) => quota.key === target.key && quotaId(quota) !== quotaId(target));
  if (otherQuota === undefined) return advice;

  return joinSentences(
    advice,
    message`the login is not in the capture, so ${quotaMessage(otherQuota)} may apply instead`,
    ownQuotaInstruction(model, throttlings, message`if the throttling goes on,`),
  );
}

function ownQuotaAdvice(model: Model, throttlings: readonly Throttling[]): Message {
  if (throttlings.every((throttling) => followsChange(model, throttling)))
    return ownQuotaInstruction(model, throttlings, message`unless the change was meant to slow down ${clientsOf(throttlings)},`);

  const need = isOneSender(throttlings) ? message`${clientsOf(throttlings)} needs` : message`the clients need`;
  return ownQuotaInstruction(model, throttlings, message`if ${need} a higher rate and the brokers can take it,`);
}

/** A quota for a user together with a client id takes precedence over all others, and applies to nobody else (`ClientQuotaManager`). */
function ownQuotaInstruction(model: Model, throttlings: readonly Throttling[], opening: Message): Message {
  const allTargets = groupByFields(
    throttlings.map((throttling) => ownTargetOf(model, throttling)),
    quotaId,
  ).map(([target]) => target);
  const targets = allTargets.slice(0, MAX_COMMANDS);
  const commands = targets.map((target) => filled(setQuotaCommand(target, 'RATE'), target));
  const units = unique(targets, ({ key }) => quotaKeys.get(key)?.unit).join(' or ');
  const lacksUser = targets.some(({ entity }) => nameIn(entity, 'user') === '');

  const hasOwnQuota = (throttling: Throttling) => isOwnQuota(model, throttling, limitOf(model, finalOutcomeOf(model, throttling)).quota);
  const instruction =
    isOneSender(throttlings) && throttlings.every(hasOwnQuota)
      ? literal('raise its quota')
      : message`give ${isOneSender(throttlings) ? 'it' : 'each'} a quota of its own`;

  return joinSentences(
    message`${opening} ${instruction}, with RATE in ${literal(units)} (${say.joined('; ', ...commands)})`,
    allTargets.length > targets.length && message`do the same for the other clients`,
    lacksUser && message`USER is the name with which the client logs in, or ANONYMOUS without a login`,
    targets.some(({ entity }) => entity.length === 1) && message`without a client id, a client shares that quota with others of its user`,
  );
}

/** An unknown user has the empty name, for which a command keeps its placeholder. */
function ownTargetOf(model: Model, { key, latest }: Throttling): QuotaTarget {
  const { user, clientId } = quotaClientOf(model, latest.request);
  const userPart = { type: 'user', name: user ?? '' };
  return { key, entity: clientId ? [userPart, { type: 'client-id', name: clientId }] : [userPart] };
}

function isOwnQuota(model: Model, throttling: Throttling, quota: Quota | undefined): boolean {
  return quota !== undefined && quotaId(quota) === quotaId(ownTargetOf(model, throttling));
}

/** For a client that is throttled although it stays far below the quota that the capture shows. */
function unusedQuotaAdvice(model: Model, throttling: Throttling, quota: Quota, { unknownEntities }: QuotaLimit): Message {
  const sharing = message`check whether other clients share ${quotaMessage(quota)}`;
  const allEntities = quotaEntitiesOf({ user: null, clientId: quotaClientOf(model, throttling.latest.request).clientId });

  return joinSentences(
    unknownEntities.length > 0
      ? message`list the more specific quotas (${listings(unknownEntities)}). If none applies, ${sharing}`
      : message`list the quotas again (${listings(allEntities)}). If they are unchanged, ${sharing}`,
    !throttling.isKeyCertain && message`also look for a ${literal(REQUEST_PERCENTAGE)} quota`,
    !isOwnQuota(model, throttling, quota) && ownQuotaAdvice(model, [throttling]),
  );
}

function listings(entities: readonly QuotaEntity[]): Message {
  return say.joined('; ', ...unique(entities, listQuotasCommand).map((command) => [command]));
}

function slowDownAdvice(model: Model, throttling: Throttling, { heavierClient }: QuotaLimit): Message | null {
  if (heavierClient) return message`alternatively, slow down ${say.clientsInBrief([heavierClient])}, which uses up the shared quota`;
  if (followsChange(model, throttling) || isHalted(model, throttling)) return null;
  return throttling.key === REQUEST_PERCENTAGE
    ? message`if it needs no more, make it send fewer requests`
    : message`if it needs no more, slow it down`;
}

function followsChange(model: Model, { latest }: Throttling): boolean {
  return causingChanges(model).has(latest);
}

function isHalted(model: Model, { latest: { request } }: Throttling): boolean {
  return request.apiKey === FETCH && haltedFetchesOf(model, request.client).some(({ isLatest }) => isLatest);
}

function isOneSender(throttlings: readonly Throttling[]): boolean {
  return unique(throttlings, ({ latest }) => latest.request.client.id).length === 1;
}

export function clientsOf(throttlings: readonly Throttling[]): Message {
  const failures = throttlings.flatMap((throttling) => throttling.failures);
  return say.clientsInBrief(unique(failures, ({ request }) => request.client));
}

function filled(command: KafkaCommand, { entity }: QuotaTarget): Message {
  return fillPlaceholders([command], { user: nameIn(entity, 'user'), clientId: nameIn(entity, 'client-id') });
}

function nameIn(entity: QuotaEntity, wanted: 'user' | 'client-id'): string | null | undefined {
  return entity.find(({ type }) => type === wanted)?.name;
}
