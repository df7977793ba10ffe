// Leaving out hosts may add doubt, but never a problem, a probable cause or a bad state.
//
// A recording of several hosts is compared with the part of it that one host sent or received. The part shows less, so it may report less,
// or report as a possible problem what is routine in the whole. The law demands only that it claims nothing that the whole refutes:
//
// 1. Each problem of the part is a problem of the whole, or a symptom of one. A symptom may stand alone if its cause was left out, but it
//    is no second problem beside its cause.
// 2. Each probable cause of the part is one that the whole gives too, or confirms.
// 3. The part advises skipping a record only if the whole does.
// 4. A group is in a bad state in the part only if it is in one in the whole.
//
// exceptions.ts lists the parts that look exactly like a real fault.
//
// To look at a part that failed: tcpdump -r RECORDING -w part.pcap 'host ADDRESS or not tcp'

import { existsSync } from 'node:fs';
import type { ExecutionContext } from 'ava';
import { rootCauseOf } from '../../../src/analysis/findings/link.ts';
import type { ProgressState } from '../../../src/contract/traffic-rows.ts';
import { Recording, type Reported } from '../cuts/recording.ts';
import { isConfirmedBy, isSameFault } from './counterparts.ts';
import { exceptionsOf } from './exceptions.ts';

/** Some recordings have thousands of clients that all do the same. */
const MAX_HOSTS = 12;
const BAD_STATES: readonly ProgressState[] = ['falls-behind', 'no-progress'];

type View = Awaited<ReturnType<Recording['readFile']>>;

export interface Violation {
  readonly host: string;
  /** What only the part claims: `problem CODE`, `second problem CODE`, `probable cause of CODE`, `skip in CODE` or `state of GROUP`. */
  readonly claim: string;
  readonly text: string;
}

/** Asserts the law for a recording. An exception that no longer applies fails too. */
export async function checkLaw(t: ExecutionContext, path: string): Promise<void> {
  const violations = await violationsIn(path);
  const claims = new Set(violations.map(({ host, claim }) => `${host}: ${claim}`));
  t.deepEqual(claims, new Set(exceptionsOf(path)), violations.map(({ text }) => text).join('\n'));
}

/** The violations in the parts of a recording's busiest hosts. */
export async function violationsIn(path: string): Promise<Violation[]> {
  const keyLogs = ['.keys', '.keylog'].map((extension) => path.replace(/\.pcap.*$/, extension)).filter(existsSync);
  const recording = await Recording.open(path, keyLogs);
  const parts = recording.hosts
    .slice(0, MAX_HOSTS)
    .map((host) => ({ host, part: recording.onHost(host) }))
    .filter(({ part }) => part.lastPacket < recording.lastPacket);
  if (parts.length === 0) return [];

  const whole = await recording.readFile(recording.lastPacket);
  const violations: Violation[] = [];
  for (const { host, part } of parts) {
    const view = await part.readFile(part.lastPacket);
    for (const [claim, text] of addedClaims(view, whole)) violations.push({ host, claim, text });
  }
  return violations;
}

function* addedClaims(part: View, whole: View): Generator<readonly [claim: string, text: string]> {
  for (const finding of part.findings) {
    const { code, title, probableCause, advice } = finding.row;
    const counterparts = whole.findings.filter((other) => isSameFault(finding, other));
    const hasNewCause = isAlarm(finding) && probableCause !== null && !counterparts.some((other) => isConfirmedBy(finding, other));

    if (isProblem(finding) && !counterparts.some(belongsToProblem)) yield [`problem ${code}`, title];
    else if (isProblem(finding) && isBesideItsCause(counterparts, part)) yield [`second problem ${code}`, title];
    else if (hasNewCause) yield [`probable cause of ${code}`, probableCause];

    if (advisesSkipping(finding) && !whole.findings.some(advisesSkipping)) yield [`skip in ${code}`, advice ?? ''];
  }

  const badInWhole = groupsInBadState(whole);
  for (const [group, state] of groupsInBadState(part)) {
    if (!badInWhole.has(group)) yield [`state of ${group}`, state];
  }
}

/** `capture-incomplete` is about the file, and is right to say that a part lacks packets. */
const isProblem = ({ row }: Reported) => row.severity === 'problem' && row.code !== 'capture-incomplete';

const isAlarm = (finding: Reported) => isProblem(finding) || finding.row.isPossibleProblem === true;

const belongsToProblem = ({ linked }: Reported) => Boolean(rootCauseOf(linked).finding.harm);

const advisesSkipping = ({ row }: Reported) => /\bskip (it|that|the|this)\b/i.test(row.advice ?? '');

/** Whether a finding is only a symptom in the whole, and the part reports its cause as a problem too. */
function isBesideItsCause(counterparts: readonly Reported[], part: View): boolean {
  const problemCodes = part.findings.filter(isProblem).map(({ row }) => row.code);
  const hasCauseInPart = ({ linked }: Reported) => {
    const { code } = rootCauseOf(linked).rule;
    return code !== linked.rule.code && problemCodes.includes(code);
  };
  return counterparts.length > 0 && counterparts.every(hasCauseInPart);
}

function groupsInBadState({ rows }: View): Map<string, ProgressState> {
  return new Map(rows.flatMap((row) => (row.type === 'group' && BAD_STATES.includes(row.progress) ? [[row.group, row.progress]] : [])));
}
