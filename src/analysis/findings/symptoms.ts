// Chooses what a cause says of its symptoms. On the first screen a symptom takes only one line, so the cause must state whatever a symptom
// knows about why the harm happened.

import type { FindingCode } from '../../contract/findings.ts';
import { compareHarm } from './harm.ts';
import type { Linked } from './link.ts';
import type { About, Finding } from './rule.ts';

/** These report that requests failed with an error, and nothing that followed from it. */
const REFUSALS: ReadonlySet<FindingCode> = new Set(['records-refused', 'request-refused', 'right-missing', 'login-refused']);

/** The symptom whose guess explains this finding too, such as the record on which a restarting consumer fails. */
export function deeperSymptom({ symptoms }: Linked): Linked | undefined {
  return symptoms.find(({ finding }) => finding.isProbableCauseDeeper && finding.probableCause);
}

/** The worst symptom in which a config turned this finding into failed requests, such as min.insync.replicas while a broker is down. */
export function configSymptom(linked: Linked): Linked | undefined {
  return newSymptoms(linked).find(({ rule, finding }) => REFUSALS.has(rule.code) && finding.harm && finding.showValuesOf?.length);
}

/** A symptom that needs a remedy of its own, such as a producer that stays stopped. */
export function lastingSymptom(linked: Linked): Linked | undefined {
  return allSymptoms(linked).find(({ rule }) => rule.outlastsCause);
}

export interface ListedSymptoms {
  /** What the finding led to. */
  readonly effects: readonly Finding[];
  /** Risky config changes. They are linked to a failure because they caused it or ended it, so it did not lead to them. */
  readonly changes: readonly Finding[];
}

/** The symptoms other than the {@link deeperSymptom}. */
export function listedSymptoms(linked: Linked): ListedSymptoms {
  const deeper = deeperSymptom(linked);
  const all = newSymptoms(linked).filter((each) => each !== deeper);
  const isChange = ({ rule }: Linked) => rule.code === 'safety-lowered';
  return {
    effects: all.filter((each) => !isChange(each)).map(({ finding }) => finding),
    changes: all.filter(isChange).map(({ finding }) => finding),
  };
}

/** The symptoms that say more than the errors which their cause reports. The worst is first; of equal ones, the refusal. */
function newSymptoms(linked: Linked): Linked[] {
  const reported = linked.finding.about.errors ?? [];
  const isRepeated = ({ errors = [] }: About) => errors.length > 0 && errors.every((code) => reported.includes(code));
  const all = allSymptoms(linked);
  const refusals = all.filter(({ rule, finding }) => REFUSALS.has(rule.code) && !isRepeated(finding.about));
  const others = all.filter(({ rule }) => !REFUSALS.has(rule.code));
  return [...refusals, ...others].sort((one, other) => compareHarm(one.finding.harm, other.finding.harm));
}

function allSymptoms({ symptoms }: Linked): Linked[] {
  return symptoms.flatMap((symptom) => [symptom, ...allSymptoms(symptom)]);
}
