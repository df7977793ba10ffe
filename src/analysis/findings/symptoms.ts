// Chooses what a cause says of its symptoms. On the first screen a symptom takes only one line, so the cause must state whatever a symptom
// knows about why the harm happened.

import { compareHarm } from './harm.ts';
import type { Linked } from './link.ts';
import type { Finding } from './rule.ts';

/** The symptoms of a finding, and theirs, the worst first. */
function allSymptoms({ symptoms }: Linked): Linked[] {
  return symptoms
    .toSorted((one, other) => compareHarm(one.finding.harm, other.finding.harm))
    .flatMap((symptom) => [symptom, ...allSymptoms(symptom)]);
}

/** The symptom whose guess explains this finding too, such as the record on which a restarting consumer fails. */
export function deeperSymptom({ symptoms }: Linked): Linked | undefined {
  return symptoms.find(({ finding }) => finding.isProbableCauseDeeper && finding.probableCause);
}

/** The worst symptom in which a config turned this finding into failed requests, such as min.insync.replicas while a broker is down. */
export function configSymptom(linked: Linked): Linked | undefined {
  return allSymptoms(linked).find(({ finding }) => finding.harm && finding.showValuesOf?.length && errorsOf(finding).length > 0);
}

export interface ListedSymptoms {
  /** What the finding led to, failed requests first. Errors that it reports itself are left out. */
  readonly effects: readonly Finding[];
  /** Risky config changes. They are linked to a failure because they caused it or ended it, so it did not lead to them. */
  readonly changes: readonly Finding[];
}

/** The symptoms other than the {@link deeperSymptom}. */
export function listedSymptoms(linked: Linked): ListedSymptoms {
  const deeper = deeperSymptom(linked);
  const all = allSymptoms(linked).flatMap((each) => (each === deeper ? [] : each.finding));
  const isChange = ({ harm }: Finding) => harm?.kind === 'data-at-risk';
  const failures = all.filter((each) => errorsOf(each).some((code) => !errorsOf(linked.finding).includes(code)));
  const others = all.filter((each) => errorsOf(each).length === 0);
  return { effects: [...failures, ...others.filter((each) => !isChange(each))], changes: others.filter(isChange) };
}

function errorsOf({ about }: Finding): readonly number[] {
  return about.errors ?? [];
}
