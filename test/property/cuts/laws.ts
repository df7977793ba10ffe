// Two views of one recording can be compared without knowing what really happened in it:
//
// 1. A live snapshot has the problems of a file that ends there, and taking it doesn't change the final result.
// 2. A longer capture keeps a reported problem, as itself or as a symptom, and a stall never gets shorter.
//
// To look at a cut that failed: editcap -F pcap -r RECORDING cut.pcap 1-PACKET

import type { ExecutionContext } from 'ava';
import type { FindingCode } from '../../../src/contract/findings.ts';
import { elapsed } from '../../../src/request/instants.ts';
import { isNotYetRead, isSuperseded } from './exceptions.ts';
import type { Recording, Reported } from './recording.ts';

/** The findings whose harm is the length of one stall. */
const stallCodes: readonly FindingCode[] = [
  'broker-unresponsive',
  'consumer-stopped',
  'consumer-stuck',
  'fetching-stopped',
  'producer-stopped',
  'rebalance-slow',
  'transaction-open',
  'zero-window',
];

/** Asserts both laws at these cuts, which must be in order. */
export async function checkLaws(t: ExecutionContext, recording: Recording, cuts: readonly number[]): Promise<void> {
  const live = await recording.readLive(cuts);
  t.deepEqual([...live.snapshots.keys()], cuts);

  const violations: string[] = [];
  let earlierProblems: { readonly problem: Reported; readonly cut: number }[] = [];
  for (const [cut, snapshot] of live.snapshots) {
    const { findings, rows } = await recording.readFile(cut);
    const report = (violation: string) => violations.push(`${recording.name}, packet ${cut}: ${violation}`);
    if (cut === cuts.at(-1)) t.deepEqual(live.rows, rows, `${recording.name}: snapshots at packets ${cuts} changed the final result`);

    for (const problem of unmatchedProblems(snapshot, findings)) report(`only the snapshot has ${labelOf(problem)}`);
    for (const problem of unmatchedProblems(findings, snapshot)) {
      if (!isNotYetRead(problem, cut)) report(`the snapshot lacks ${labelOf(problem)}`);
    }

    // Each lost problem is reported only once.
    earlierProblems = earlierProblems.filter((earlier) => {
      const fate = fateOf(earlier.problem, findings);
      if (fate !== 'kept') report(`${labelOf(earlier.problem)} of packet ${earlier.cut} is ${fate}`);
      return fate === 'kept';
    });
    earlierProblems.push(...findings.filter(isProblem).map((problem) => ({ problem, cut })));
  }
  t.deepEqual(violations, []);
}

const isProblem = ({ row }: Reported) => row.severity === 'problem';

const labelOf = ({ row }: Reported) => `${row.code}${row.isOngoing ? ', still going on' : ''} (${row.title})`;

/** Numbers aren't compared, because a snapshot doesn't count pending requests as traffic. */
function unmatchedProblems(findings: readonly Reported[], others: readonly Reported[]): Reported[] {
  const keyOf = ({ row }: Reported) => JSON.stringify([row.code, row.server, row.resourceName, row.isOngoing]);
  const otherKeys = others.filter(isProblem).map(keyOf);

  return findings.filter(isProblem).filter((problem) => {
    const index = otherKeys.indexOf(keyOf(problem));
    if (index >= 0) otherKeys.splice(index, 1);
    return index < 0;
  });
}

function fateOf(problem: Reported, laterFindings: readonly Reported[]): 'kept' | 'gone' | 'shorter' {
  const { code } = problem.row;
  const related = laterFindings.filter((later) => mayBeSameEvent(problem, later));
  const successors = related.filter((later) => later.row.code === code && (isProblem(later) || later.row.causedBy));
  if (successors.length === 0) return related.some((later) => isSuperseded(problem, later)) ? 'kept' : 'gone';

  const isShorter = (later: Reported) => blockedMillis(later) < blockedMillis(problem);
  return stallCodes.includes(code) && successors.every(isShorter) ? 'shorter' : 'kept';
}

/** A second stall, or that of another group, must not stand in for a lost one. */
function mayBeSameEvent({ linked: { finding: earlier } }: Reported, { linked: { finding: later } }: Reported): boolean {
  const beginsAfterwards = elapsed(earlier.last, later.first) > 0;
  const hasSameGroups = (earlier.about.groups ?? []).every(({ id }) => later.about.groups?.some((group) => group.id === id));
  return !beginsAfterwards && hasSameGroups;
}

function blockedMillis({ linked }: Reported): number {
  const { harm } = linked.finding;
  return harm?.kind === 'blocked' ? Math.round(harm.millis) : 0;
}
