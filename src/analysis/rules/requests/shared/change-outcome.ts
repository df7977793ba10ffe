import { elapsed, isBefore } from '../../../../request/instants.ts';
import type { Client } from '../../../../request/request-info.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import type { Failure } from '../../../entities/failures.ts';
import type { OptionalSentence, Sentences } from '../../../findings/rule.ts';
import { accessOutcomeSentence } from '../../../findings/wording/access-outcome.ts';
import { finalValueSentences, laterAuthors, outcomeSentences } from '../../../findings/wording/config-outcomes.ts';
import { successSentence } from '../../../findings/wording/recoveries.ts';
import { joinSentences } from '../../../findings/wording/sentences.ts';
import { areRestored } from '../../../inference/configs/outcomes.ts';
import { fixOf } from '../../../inference/requests/fixes.ts';
import { type CausingChange, isConfigChange } from '../../../inference/requests/suspects.ts';
import { EPISODE_GAP_MILLIS } from '../../../model/errors.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../wording/say.ts';
import type { ErrorSummary } from './error-summary.ts';

/** What became of a change that made requests fail, and of those failures. */
export interface ChangeOutcome {
  /** How the failures ended or, if the capture doesn't show that, what became of the change. */
  readonly sentence: OptionalSentence;
  readonly furtherSentences: Sentences;
  /** The clients that these sentences name. */
  readonly clients: readonly Client[];
  readonly isUndone: boolean;
}

export function changeOutcome(model: Model, cause: CausingChange, summary: ErrorSummary): ChangeOutcome {
  const fix = effectiveFix(cause, summary);
  const endOfFailures = fix ? fixSentence(fix, cause) : successSentence(model, summary.failures);
  const laterHistory = historySentences(model, cause, fix);

  const fixer = fix?.request ? [fix.request.client] : [];
  const authors = isConfigChange(cause.change) ? laterAuthors([cause.change]) : [];
  return {
    sentence: endOfFailures ?? joinSentences(...laterHistory),
    furtherSentences: endOfFailures ? laterHistory : [],
    clients: [...fixer, ...authors],
    isUndone: isUndone(model, cause, summary.failures),
  };
}

/**
 * The change that ended the failures. `fixOf` returns the next change to the same config, ACL, quota or topic, if the failures didn't go on
 * after it. To be effective, that change must also have come before the clients recovered or gave up.
 */
function effectiveFix(cause: CausingChange, { failures, last }: ErrorSummary): CausingChange | undefined {
  const fix = fixOf(cause, failures);
  if (fix === undefined) return undefined;

  const recoveredBeforeFix = failures.every(({ recoveredAt }) => recoveredAt !== null && isBefore(recoveredAt, fix.at));
  const gaveUpBeforeFix = elapsed(last, fix.at) > EPISODE_GAP_MILLIS;
  return recoveredBeforeFix || gaveUpBeforeFix ? undefined : fix;
}

function fixSentence(fix: CausingChange, cause: CausingChange): Message {
  // Only a change of kind 'quota' has an `entity`, to which the quota applies.
  const isQuotaChange = 'entity' in cause.change;
  const actor = fix.request ? say.actor(fix.request) : 'somebody';
  const sentence = message`the ${isQuotaChange ? 'throttling' : 'failures'} lasted until ${actor} ${literal(fixText(fix.change, cause.change))}`;

  // The exact time of a config change is known only from its request.
  const showsDuration = isConfigChange(cause.change) && cause.request !== null && fix.request !== null;
  return showsDuration ? message`${sentence}, ${say.duration(elapsed(cause.at, fix.at))} after the change` : sentence;
}

/** Completes the sentence `the failures lasted until somebody ...`. */
function fixText(change: CausingChange['change'], originalChange: CausingChange['change']): string {
  if (isConfigChange(change)) {
    if (change.op === 'DELETE') return 'removed the override';
    return change.isUndo ? 'undid the change' : 'changed the value again';
  }
  if (change.kind === 'quota') {
    if (change.value === null) return 'removed the quota';
    const wasQuotaChange = 'entity' in originalChange;
    const wasRemoved = wasQuotaChange && originalChange.value === null;
    return wasRemoved ? 'set the quota again' : 'raised the quota';
  }
  if ('acl' in change) return change.kind === 'acl-deleted' ? 'deleted the ACL' : 'created the ACL again';
  return 'created the topic again';
}

/**
 * What later happened to the config, ACL or quota. A fix is already described by {@link fixSentence}, so after a fix of a config these
 * sentences give only the config's final value.
 */
function historySentences(model: Model, { change }: CausingChange, fix: CausingChange | undefined): Sentences {
  if (!isConfigChange(change)) return [accessOutcomeSentence(model, [change])];
  return fix ? finalValueSentences(model, [change]) : outcomeSentences(model, [change]);
}

function isUndone(model: Model, cause: CausingChange, failures: readonly Failure[]): boolean {
  if (isConfigChange(cause.change) && areRestored(model, [cause.change])) return true;

  // The capture may not show the old value. So a later change also counts as an undo if the failures didn't go on after it, and no further
  // change (`next`) followed. Unlike in `effectiveFix`, the failures may have ended before it.
  const fix = fixOf(cause, failures);
  return fix !== undefined && fix.next === undefined;
}
