import { message } from '../../../../wording/message.ts';
import type { Finding } from '../../../findings/rule.ts';
import { fixOf } from '../../../inference/requests/fixes.ts';
import { isConfigChange, type SuspectChange } from '../../../inference/requests/suspects.ts';
import type { Model } from '../../../model/model.ts';
import { namesInQuotas } from '../../../wording/access/quota-sentences.ts';
import { isNearDemand, throttlingFields } from '../../../wording/access/throttling-fields.ts';
import type { ErrorSummary } from '../../../wording/requests/error-summary.ts';

/** Completes the finding about a change of a quota with what holds at the end of the capture. Other findings stay as they are. */
export function withQuotaOutcome(model: Model, cause: SuspectChange, summary: ErrorSummary, finding: Finding): Finding {
  const { failures, isOnlyThrottled } = summary;
  const isQuotaChange = !isConfigChange(cause.change) && cause.change.kind === 'quota';
  const fields = isQuotaChange ? throttlingFields(model, failures) : null;
  if (fields === null) return finding;

  const { outcome, course, raises } = fields;
  // The finding already says who undid the change.
  const isUndone = fixOf(cause, failures) !== undefined && !fields.lastsToLastRequest;
  const clientIds = namesInQuotas(
    raises.map(({ target }) => target),
    'client-id',
  );

  const action =
    isUndone && raises.length > 0 ? message`the change no longer applies; ask why it was made, so that it is not repeated` : fields.action;
  return {
    ...finding,
    about: { ...finding.about, clientIds: [...(finding.about.clientIds ?? []), ...clientIds] },
    outcome: isUndone ? finding.outcome : (outcome ?? finding.outcome),
    action,
    followUp: action,
    course,
    harm: isOnlyThrottled && isNearDemand(model, failures) ? null : (finding.harm ?? null),
  };
}
