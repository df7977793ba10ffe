// Chooses what a cause says of its symptoms. On the first screen a symptom takes only one line, so the cause must state whatever a symptom
// knows about why the harm happened.

import type { FindingCode } from '../../contract/findings.ts';
import { compareHarm } from './harm.ts';
import type { LinkedFinding } from './link.ts';
import type { About, Finding } from './rule.ts';

/** These report that requests failed with an error, and nothing that followed from it. */
const REFUSALS: ReadonlySet<FindingCode> = new Set(['records-refused', 'request-refused', 'right-missing', 'login-refused']);

/** The symptom whose probable cause explains this finding too, such as the record on which a restarting consumer fails. */
export function deeperSymptom({ symptoms }: LinkedFinding): LinkedFinding | undefined {
  return symptoms.find(({ finding }) => finding.isProbableCauseDeeper && finding.probableCause);
}

/** The worst symptom in which a config turned this finding into failed requests, such as min.insync.replicas while a broker is down. */
export function configSymptom(linked: LinkedFinding): LinkedFinding | undefined {
  return informativeSymptoms(linked).find(({ rule, finding }) => {
    const relevantConfigKeys = finding.showValuesOf ?? [];
    return REFUSALS.has(rule.code) && finding.harm && relevantConfigKeys.length > 0;
  });
}

/** A symptom that needs a remedy of its own, such as a producer that stays stopped. */
export function lastingSymptom(linked: LinkedFinding): LinkedFinding | undefined {
  return allSymptoms(linked).find(({ rule }) => rule.outlastsCause);
}

export interface ListedSymptoms {
  /** What the finding led to. */
  readonly effects: readonly Finding[];
  /** Risky config changes. They are linked below a failure like symptoms, but they caused or ended it instead of following from it. */
  readonly changes: readonly Finding[];
}

/** The symptoms other than the {@link deeperSymptom}. */
export function listedSymptoms(linked: LinkedFinding): ListedSymptoms {
  const deeper = deeperSymptom(linked);
  const symptoms = informativeSymptoms(linked).filter((each) => each !== deeper);
  const isChange = ({ rule }: LinkedFinding) => rule.code === 'safety-lowered';
  return {
    effects: symptoms.filter((each) => !isChange(each)).map(({ finding }) => finding),
    changes: symptoms.filter(isChange).map(({ finding }) => finding),
  };
}

/** All symptoms, except refusals that only repeat the error codes of their cause. The worst comes first, and refusals win a tie. */
function informativeSymptoms(linked: LinkedFinding): LinkedFinding[] {
  const errorsOfCause = linked.finding.about.errors ?? [];
  const repeatsCause = ({ errors = [] }: About) => errors.length > 0 && errors.every((code) => errorsOfCause.includes(code));

  const symptoms = allSymptoms(linked);
  const refusals = symptoms.filter(({ rule, finding }) => REFUSALS.has(rule.code) && !repeatsCause(finding.about));
  const others = symptoms.filter(({ rule }) => !REFUSALS.has(rule.code));
  const refusalsFirst = [...refusals, ...others];
  return refusalsFirst.sort((one, other) => compareHarm(one.finding.harm, other.finding.harm));
}

function allSymptoms({ symptoms }: LinkedFinding): LinkedFinding[] {
  return symptoms.flatMap((symptom) => [symptom, ...allSymptoms(symptom)]);
}
