// Finds the changes of quotas that began a throttling, or that should have ended it.

import { type Quota, type QuotaTarget, quotaEntitiesOf } from '../../../protocol/schema/quotas.ts';
import { compareTimes, elapsed, isAfter, isBefore } from '../../../request/instants.ts';
import { accessControlAt } from '../../entities/access/access.ts';
import type { EntryMoment, EntryPeriod } from '../../entities/access/entry-history.ts';
import type { Model } from '../../model/model.ts';
import { secondsOf } from '../../model/statistics/series.ts';
import { causingChanges } from '../requests/blame.ts';
import { ONSET_MILLIS } from '../requests/change-effects.ts';
import { quotaClientOf, userOfQuota } from './quota-decisions.ts';
import { wasFarBelowQuotaBefore } from './quota-usage.ts';
import type { Throttling } from './throttlings.ts';

/** A new state of one of the quotas that can apply to a client. `entry` is null if the quota was removed. */
export interface QuotaChange extends EntryPeriod<QuotaTarget, Quota> {
  /** Null if the quota did not exist before, and undefined if the capture doesn't show that. */
  readonly oldEntry: Quota | null | undefined;
}

/** The quotas of one key that can apply to a throttled client. */
class QuotaLevels {
  /** In order of precedence. */
  readonly targets: readonly QuotaTarget[];
  readonly #quotas;

  constructor(model: Model, { key, failures, latest }: Throttling) {
    const { user, clientId } = quotaClientOf(model, latest.request);
    // A client whose login the capture lacks may be the user of the change that is blamed for its throttling.
    const blamedChange = causingChanges(model).get(failures[0])?.change;
    const blamedUser = blamedChange && 'entity' in blamedChange ? userOfQuota(blamedChange) : null;

    this.targets = quotaEntitiesOf({ user: user ?? blamedUser, clientId }).map((entity) => ({ entity, key }));
    this.#quotas = accessControlAt(model, latest.request.server).quotas;
  }

  /** In order of time. The first listing of a quota is no change. */
  changes(): QuotaChange[] {
    const changes = this.targets.flatMap((target) =>
      this.#quotas.periodsOf(target).map((period, index, periods) => ({ ...period, target, oldEntry: periods[index - 1]?.entry })),
    );
    const isChange = ({ isSetByRequest, entry, oldEntry }: QuotaChange) =>
      oldEntry === undefined ? isSetByRequest : entry?.value !== oldEntry?.value;
    return changes.filter(isChange).sort((one, other) => compareTimes(one.first, other.first));
  }

  /** The known quota with the highest precedence. With `undone`, that change's quota has its old state instead. */
  effectiveAt(moment: EntryMoment, undone?: QuotaChange): Quota | undefined {
    const entryOf = (target: QuotaTarget) => (target === undone?.target ? undone.oldEntry : this.#quotas.entryAt(target, moment));
    return this.targets.flatMap((target) => entryOf(target) ?? [])[0];
  }

  isOverridden({ target }: QuotaChange, moment: EntryMoment): boolean {
    return this.targets.slice(0, this.targets.indexOf(target)).some((each) => this.#quotas.entryAt(each, moment));
  }
}

/** The last change since a throttling began that raised the client's limit, or may have. Null if the limit was lowered again after it. */
export function raiseOf(model: Model, throttling: Throttling): QuotaChange | null {
  const levels = new QuotaLevels(model, throttling);
  const [{ first: throttledSince }] = throttling.failures;

  for (const change of levels.changes().reverse()) {
    if (!isAfter(change.first, throttledSince)) break;

    const moment = { at: change.first };
    if (levels.isOverridden(change, moment)) continue;

    const oldLimit = levels.effectiveAt(moment, change)?.value;
    const newLimit = levels.effectiveAt(moment)?.value ?? Number.POSITIVE_INFINITY;
    const areComparable = oldLimit !== undefined && change.oldEntry !== undefined;
    // The client was throttled, so it had a limit even if the capture doesn't show which.
    if (areComparable ? newLimit > oldLimit : change.isSetByRequest) return change;
    if (!areComparable || newLimit < oldLimit) break;
  }
  return null;
}

/** The change that began a throttling, if the capture shows the state before it, and restoring that would now raise the client's limit. */
export function undoableChangeOf(model: Model, throttling: Throttling): QuotaChange | null {
  const levels = new QuotaLevels(model, throttling);
  const changes = levels.changes();
  const lastChange = changes.at(-1);
  if (lastChange === undefined) return null;

  const [{ first: throttledSince }] = throttling.failures;
  const unthrottledSince = throttling.previous?.to ?? Number.NEGATIVE_INFINITY;
  const atEnd = { at: lastChange.first };

  const isUndoable = (change: QuotaChange) => {
    const { isSetByRequest, first, entry, oldEntry } = change;
    const wasUnthrottled = secondsOf(first) > unthrottledSince && isBefore(first, throttledSince);
    if (!isSetByRequest || oldEntry === undefined || !wasUnthrottled || levels.isOverridden(change, atEnd)) return false;

    const limit = levels.effectiveAt(atEnd)?.value ?? Number.POSITIVE_INFINITY;
    const restored = levels.effectiveAt(atEnd, change);
    const restoredLimit = restored?.value ?? Number.POSITIVE_INFINITY;
    // Another quota may have been lowered since. It would then apply instead, and must be ample for the client's earlier rate.
    const oldLimit = levels.effectiveAt({ at: first }, change)?.value ?? Number.POSITIVE_INFINITY;
    const isLoweredSince = restored !== undefined && restoredLimit < oldLimit;
    if (isLoweredSince && !wasFarBelowQuotaBefore(model, restored, throttling.latest, secondsOf(first))) return false;
    if (restoredLimit > limit) return true;

    // A removal may have left the client with a quota that the capture doesn't show.
    const isStillRemoved = entry === null && levels.effectiveAt(atEnd) !== restored;
    return isStillRemoved && elapsed(first, throttledSince) < ONSET_MILLIS;
  };
  return changes.findLast(isUndoable) ?? null;
}

/** The last time at which the capture shows a change to one of the client's quotas, in seconds since 1970; 0 if it shows none. */
export function lastChangeTimeOf(model: Model, throttling: Throttling): number {
  const change = new QuotaLevels(model, throttling).changes().at(-1);
  return change === undefined ? 0 : secondsOf(change.first);
}
