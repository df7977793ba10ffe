import { isNonEmpty, type NonEmpty, unique } from '../../../base/collections.ts';
import { type Quota, type QuotaClient, type QuotaEntity, quotaKeysOf } from '../../../protocol/schema/quotas.ts';
import type { Client } from '../../../request/request-info.ts';
import { quotaEntityMessage, quotaMessage, quotaValueMessage } from '../../../wording/access.ts';
import { literal, type Message, message, typed } from '../../../wording/message.ts';
import { accessControlAt } from '../../entities/access/access.ts';
import type { Failure } from '../../entities/failures.ts';
import type { Finding, Sentences } from '../../findings/rule.ts';
import { nearestBy } from '../../inference/access/nearest-entry.ts';
import { lastChangeTimeOf } from '../../inference/access/quota-changes.ts';
import { quotaClientOf, quotasFor, showsAllOverridingQuotas, userOfQuota } from '../../inference/access/quota-decisions.ts';
import { limitOf, type QuotaLimit } from '../../inference/access/quota-limits.ts';
import { isFarBelowQuota } from '../../inference/access/quota-usage.ts';
import { mayBeCured, type ThrottlingOutcome } from '../../inference/access/throttling-outcomes.ts';
import type { Throttling } from '../../inference/access/throttlings.ts';
import type { Model } from '../../model/model.ts';
import { secondsOf } from '../../model/statistics/series.ts';
import * as say from '../../names/say.ts';
import { UNKNOWN_USER } from './acl-sentences.ts';

interface Explanation extends Pick<Finding, 'probableCause'> {
  readonly sentences: Sentences;
  /** The quotas that the sentences name. */
  readonly quotas: readonly Quota[];
  /** Another client that the sentences name, because it uses up the quota. */
  readonly heavierClient?: Client | null;
}

/** The verbs for quotas that still hold at the end of the capture, and for those that may not. */
const PRESENT = { is: 'is', applies: 'applies', takes: 'takes', has: 'has' } as const;
const PAST = { is: 'was', applies: 'applied', takes: 'took', has: 'had' } as const;
type Tense = typeof PRESENT | typeof PAST;

const SOME_QUOTAS = literal('the capture shows only some of the quotas');
const NO_EXPLANATION: Explanation = { sentences: [], quotas: [] };

/** The quota that applied to a throttled client, or else the closest one. No sentences if the capture shows no quotas. */
export function explainThrottling(model: Model, outcome: ThrottlingOutcome): Explanation {
  const { throttling, raise } = outcome;
  const limit = limitOf(model, outcome);
  const isOver = mayBeCured(outcome);
  const tense = isOver || lastChangeTimeOf(model, throttling) > secondsOf(limit.request.answeredAt) ? PAST : PRESENT;

  const { userQuotas } = limit;
  const explanation = isNonEmpty(userQuotas)
    ? explainUnknownUser(model, limit, userQuotas, tense)
    : explainLimit(model, throttling, limit, tense);

  // Something ended the throttling, so a later listing says nothing about the quotas before, unless it precedes the raise.
  const { quotas } = accessControlAt(model, limit.request.server);
  const seenBy = Math.max(secondsOf(throttling.latest.last), raise?.isSetByRequest ? secondsOf(raise.first) : 0);
  const wasSeenInTime = (quota: Quota) => quotas.periodsOf(quota).some(({ entry, first }) => entry === quota && secondsOf(first) <= seenBy);
  const isSupported = explanation.quotas.every(wasSeenInTime) && (limit.quota !== undefined || userQuotas.length > 0);
  return isOver && !isSupported ? NO_EXPLANATION : explanation;
}

function explainLimit(model: Model, throttling: Throttling, limit: QuotaLimit, tense: Tense): Explanation {
  const { request, quota, heavierClient } = limit;
  if (quota === undefined) return explainNoQuota(model, limit);
  if (limit.isUnused) return explainUnusedQuota(quota, throttling, limit, tense);

  const { is, applies, takes, has } = tense;
  const [, overridden] = quotasFor(model, request, quota.key);
  const keys = unique(throttling.failures, (failure) => failure.request.apiKey).flatMap(quotaKeysOf);
  const [otherQuota] = keys.filter((key) => key !== quota.key).flatMap((key) => quotasFor(model, request, key));
  const isOtherUnused =
    otherQuota !== undefined &&
    throttling.failures.some((failure) => limitsApi(otherQuota, failure) && isFarBelowQuota(model, otherQuota, failure));

  return {
    sentences: [
      message`${quotaMessage(quota)} ${applies} to the client, and ${is} ${quotaValueMessage(quota)}`,
      overridden &&
        message`it ${takes} precedence over the quota of ${quotaEntityMessage(overridden.entity)} (${quotaValueMessage(overridden)}), which ${has} no effect on this client`,
      otherQuota && message`${quotaMessage(otherQuota)} also ${applies}, and ${is} ${quotaValueMessage(otherQuota)}`,
      isOtherUnused && message`in the capture, the client ${transferVerb(otherQuota)} far less than its ${literal(otherQuota.key)}`,
      heavierClient &&
        message`${say.client(heavierClient)} has the same user, and used far more of the ${literal(quota.key)} that they share`,
      // A quota of higher precedence may exist that the capture doesn't show.
      !showsAllOverridingQuotas(model, request, quota.key, quota) && SOME_QUOTAS,
    ],
    probableCause: isOtherUnused && message`the client's requests took more of the broker's time than request_percentage allows`,
    quotas: [quota, overridden, otherQuota].filter((each) => each !== undefined),
    heavierClient,
  };
}

function limitsApi({ key }: Quota, { request }: Failure): boolean {
  return quotaKeysOf(request.apiKey).includes(key);
}

function transferVerb({ key }: Quota): 'sent' | 'fetched' {
  return key === 'producer_byte_rate' ? 'sent' : 'fetched';
}

/** For a client that was throttled far below the byte rate quota that the capture shows. */
function explainUnusedQuota(
  quota: Quota,
  { isKeyCertain }: Throttling,
  { unknownEntities }: QuotaLimit,
  { is, takes }: Tense,
): Explanation {
  const mayBeOverridden = unknownEntities.length > 0;
  return {
    sentences: [
      message`${quotaMessage(quota)} ${is} ${quotaValueMessage(quota)}, but in the capture the client ${transferVerb(quota)} far less`,
      mayBeOverridden && SOME_QUOTAS,
    ],
    probableCause: mayBeOverridden && isKeyCertain && message`a more specific quota ${takes} precedence`,
    quotas: [quota],
  };
}

/** `userQuotas` are those of the users that the client may be. They take precedence over the quota that applies to other users. */
function explainUnknownUser(model: Model, limit: QuotaLimit, userQuotas: NonEmpty<Quota>, { is, applies }: Tense): Explanation {
  const { request, quota: fallback } = limit;
  const [first] = userQuotas;
  const otherUsers = unique(userQuotas, userOfQuota)
    .slice(1)
    .map((name) => typed('user', name ?? ''));
  const isCertain = showsAllOverridingQuotas(model, request, (fallback ?? first).key, fallback);

  return {
    sentences: [
      UNKNOWN_USER,
      message`${quotaMessage(first)} ${is} ${quotaValueMessage(first)}, and ${applies} if the client is that user`,
      otherUsers.length > 0 && message`there are also quotas for ${say.plural(otherUsers.length, 'user')} ${say.list(otherUsers)}`,
      fallback &&
        message`for a user without such a quota, ${quotaMessage(fallback)} ${applies}, which ${is} ${quotaValueMessage(fallback)}`,
      !isCertain && SOME_QUOTAS,
    ],
    quotas: fallback ? [first, fallback] : [first],
  };
}

function explainNoQuota(model: Model, { request, hasNoQuota }: QuotaLimit): Explanation {
  const { quotas } = accessControlAt(model, request.server);
  const showsNoQuotas = quotas.targets.length === 0 && quotas.listings.length === 0;
  if (showsNoQuotas) return NO_EXPLANATION;

  const keys = quotaKeysOf(request.apiKey);
  const client = quotaClientOf(model, request);
  const mismatchesOf = ({ entity, key }: Quota) => [
    ...(keys.includes(key) ? [] : [message`it does not limit ${say.api(request.apiKey)}`]),
    ...entity.flatMap((part) => entityMismatch(part, client)),
  ];
  // Find the quota that comes closest to applying: it has the fewest mismatches, and then the names most similar to the client's.
  const nearest = nearestBy(
    quotas.entriesAt({ at: request.answeredAt }).filter((quota) => mismatchesOf(quota).length > 0),
    (quota) => ({
      mismatches: mismatchesOf(quota).length,
      names: quota.entity.map(({ type, name }) => [name, type === 'user' ? client.user : client.clientId]),
    }),
  );

  const noMatchingQuota = undefined;
  const isCertain = hasNoQuota && keys.every((key) => showsAllOverridingQuotas(model, request, key, noMatchingQuota));
  return {
    sentences: [
      isCertain
        ? message`none of the cluster's quotas applies to the client`
        : message`${SOME_QUOTAS}, and none that is known to apply to the client`,
      nearest && message`the most similar one is ${quotaMessage(nearest)}, but ${say.list(mismatchesOf(nearest))}`,
    ],
    probableCause: isCertain && message`the limit comes from a quota plugin, such as that of a managed service`,
    quotas: nearest ? [nearest] : [],
  };
}

/** Why one part of a quota's entity doesn't match the client; empty if it does. A null name is the default, which matches any name. */
function entityMismatch({ type, name }: QuotaEntity[number], { user, clientId }: QuotaClient): Message[] {
  if (type === 'user') {
    if (name === null || name === user) return [];
    return [user === null ? message`the client's login is not in the capture` : message`the client's user is ${typed('user', user)}`];
  }

  if (type !== 'client-id') return [message`it is for neither a user nor a client id`];
  if (!clientId) return [message`the client has no client id`];
  return name === null || name === clientId ? [] : [message`the client's id is ${say.clientId(clientId)}`];
}

/** The client ids or IP addresses that the entities of these quotas name. */
export function namesInQuotas(quotas: readonly Pick<Quota, 'entity'>[], wanted: 'client-id' | 'ip'): string[] {
  return quotas.flatMap(({ entity }) => entity).flatMap(({ type, name }) => (type === wanted && name !== null ? name : []));
}
