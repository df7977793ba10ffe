import { groupByFields, unique } from '../../../../base/collections.ts';
import { type MissingAcl, missingAcl } from '../../../inference/access/acl-decisions.ts';
import type { Model } from '../../../model/model.ts';
import { explainRefusal, possibleDenials, type Refusal, refusalOf } from '../../../wording/access/acl-sentences.ts';
import type { ErrorSummary } from '../../../wording/requests/error-summary.ts';

/** What the capture shows about the authorization errors of one finding. */
export interface AclDiagnosis {
  readonly summary: ErrorSummary;
  readonly principals: readonly string[];
  /** The distinct ACLs that the requests needed. */
  readonly neededAcls: readonly MissingAcl[];
  /** Another ALLOW would not help: for each request, a DENY matches or may match, or an ALLOW already exists. */
  readonly isGrantUseless: boolean;
  /** The refusal that the finding explains. One with a matching DENY is preferred. */
  readonly example: Refusal | null;
  /** A captured DENY certainly matches that refusal. */
  readonly isDenyProven: boolean;
  /** How the captured ACLs relate to that refusal. Its `acl` is the one that decided, or that almost matches. */
  readonly explanation: ReturnType<typeof explainRefusal> | null;
}

export function diagnoseAcls(model: Model, summary: ErrorSummary): AclDiagnosis {
  const { failures, errors } = summary;
  const neededAcls = failures.flatMap((failure) => missingAcl(model, failure) ?? []);
  const refusals = failures.flatMap((failure) => refusalOf(model, failure) ?? []);
  const refusalsWithMatchingAcl = refusals.filter(mayMatchCapturedAcl);
  const example = refusals.find(({ outcome }) => outcome === 'denied') ?? refusals[0] ?? null;
  // A change that caused the errors has a finding of its own, which names the ACL.
  const isExplainedElsewhere = errors[0].cause !== undefined;

  return {
    summary,
    principals: unique(failures, ({ request }) => request.principal).filter((name) => name !== null),
    neededAcls: groupByFields(neededAcls, (acl) => acl).map(([acl]) => acl),
    isGrantUseless: refusalsWithMatchingAcl.length === failures.length,
    example,
    isDenyProven: example?.outcome === 'denied',
    explanation: example === null || isExplainedElsewhere ? null : explainRefusal(model, example),
  };
}

function mayMatchCapturedAcl(refusal: Refusal): boolean {
  const hasDecidingAcl = refusal.acl !== undefined;
  return hasDecidingAcl || possibleDenials(refusal).length > 0;
}
