// Decides how far the quotas that the capture shows explain a throttling.

import { type Quota, type QuotaEntity, quotaEntitiesOf } from '../../../protocol/schema/quotas.ts';
import type { Client, RequestInfo } from '../../../request/request-info.ts';
import { PROPAGATION_MILLIS } from '../../../request/timings.ts';
import { accessControlAt } from '../../entities/access/access.ts';
import type { Model } from '../../model/model.ts';
import { secondsOf } from '../../model/statistics/series.ts';
import { lastChangeTimeOf } from './quota-changes.ts';
import { quotaClientOf, quotasFor, quotasOfPossibleUsers, showsAllOverridingQuotas, unknownOverridingEntities } from './quota-decisions.ts';
import { heavierClientOf, isFarBelowQuota, isFarBelowQuotaDuring, WINDOW_SECONDS } from './quota-usage.ts';
import { mayBeCured, type ThrottlingOutcome } from './throttling-outcomes.ts';
import { QUIET_SECONDS, type Throttling } from './throttlings.ts';

export interface QuotaLimit {
  /** The throttled request at whose time the quotas are taken. It is the last one, unless a raise came just before that. */
  readonly request: RequestInfo;
  /** The known quota of the throttling's key with the highest precedence. */
  readonly quota: Quota | undefined;
  /** If the capture doesn't show the client's user, the quotas of users that may have applied instead of `quota`. */
  readonly userQuotas: Quota[];
  /** The captured clients used far too little of `quota` to be throttled for it. */
  readonly isUnused: boolean;
  /** The entities that would take precedence, and of which the capture doesn't show whether they have a quota. */
  readonly unknownEntities: readonly QuotaEntity[];
  /** A listing from the time of the throttling shows that the client has no quota of that key. */
  readonly hasNoQuota: boolean;
  /** Another client that uses up the same quota. */
  readonly heavierClient: Client | null;
}

export function limitOf(model: Model, outcome: ThrottlingOutcome): QuotaLimit {
  const { throttling, raise } = outcome;
  const { key, failures, latest } = throttling;
  const isRaised = raise !== null && mayBeCured(outcome);
  const mayHaveNewValue = isRaised && secondsOf(raise.first) < secondsOf(latest.last);
  const request = mayHaveNewValue ? failures[0].request : latest.lastRequest;
  const [quota] = quotasFor(model, request, key);
  const userQuotas = quotasOfPossibleUsers(model, request);
  const mayHaveUserQuota = userQuotas.length > 0;
  const showsNoQuota = quota === undefined && !mayHaveUserQuota && showsAllOverridingQuotas(model, request, key, quota);

  return {
    request,
    quota,
    userQuotas,
    isUnused: quota !== undefined && !mayHaveNewValue && !mayHaveUserQuota && isUnused(model, quota, throttling),
    unknownEntities: unknownOverridingEntities(model, request, key, quota),
    hasNoQuota: showsNoQuota && isListedRecently(model, throttling),
    heavierClient: quota === undefined ? null : heavierClientOf(model, quota, latest),
  };
}

function isUnused(model: Model, quota: Quota, { from, latest }: Throttling): boolean {
  const to = secondsOf(latest.last);
  if (to - from < WINDOW_SECONDS) return isFarBelowQuota(model, quota, latest);
  return isFarBelowQuotaDuring(model, quota, latest, { from: Math.max(from, to - QUIET_SECONDS), to });
}

/** After an older listing, somebody may have set a quota through a broker that was not captured. */
function isListedRecently(model: Model, throttling: Throttling): boolean {
  const { key, from, latest } = throttling;
  const { quotas } = accessControlAt(model, latest.request.server);
  const since = Math.max(from, lastChangeTimeOf(model, throttling)) - PROPAGATION_MILLIS / 1000;

  return quotaEntitiesOf(quotaClientOf(model, latest.request)).every((entity) => {
    const period = quotas.periodsOf({ entity, key }).at(-1);
    return period !== undefined && secondsOf(period.last) >= since;
  });
}
