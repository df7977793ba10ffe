// A kernel that can't keep up drops all packets for a while. Compared with the complete recording, that must add nothing:
//
// 1. A group's lag and time lag, where they are given for the end of the capture, don't exceed those of the complete recording.
// 2. A lag that is given for an earlier time leaves out what was written later.
// 3. There is no new problem, except that the capture is incomplete.
//
// Each trial ends at a seeded cut, since a live screen is also drawn right after a loss. `TEST_BURSTS` sets the number of trials.

import { readdirSync } from 'node:fs';
import { basename } from 'node:path';
import test from 'ava';
import type { GroupRow } from '../../../src/contract/traffic-rows.ts';
import { STALL_MILLIS } from '../../../src/pipeline/tcp/connection-facts.ts';
import { shownLag } from '../../../src/wording/lag.ts';
import { capturesIn, recordingRows } from '../../helpers/finding-recordings.ts';
import { fc, SEED, sample } from '../../helpers/seeded.ts';
import { sweep } from '../../helpers/sweep.ts';
import { type Burst, Recording } from './recording.ts';

const TRIALS = Number(process.env['TEST_BURSTS'] || 2);
/** The longer of the two default intervals (KIP-848). */
const HEARTBEAT_SECONDS = 5;
const MAX_BURSTS = 3;
const MAX_BURST_SECONDS = 20;

type Result = Awaited<ReturnType<Recording['readFile']>>;

const groupFindings = ['consumers', 'groups']
  .flatMap((subject) => readdirSync(`src/analysis/rules/${subject}`))
  .map((name) => basename(name, '.ts'));
const ofFindings = recordingRows.filter(([, code = '']) => groupFindings.includes(code)).flatMap(([, , links]) => capturesIn(links));
const ofFolders = ['consumers', 'lag', 'progress'].flatMap((folder) =>
  readdirSync(`test/data/${folder}`)
    .filter((name) => name.includes('.pcap') && name !== 'commits-dropped.pcap.gz')
    .sort()
    .map((name) => `test/data/${folder}/${name}`),
);
const groupRecordings = [...new Set([...ofFolders, ...ofFindings])];

for (const path of sweep(groupRecordings)) {
  test.serial(`bursts of lost packets add no lag and no problem to ${path}`, async (t) => {
    const whole = await Recording.open(path);
    const violations: string[] = [];
    for (const { seconds, bursts } of trialsOf(whole, groupRecordings.indexOf(path))) {
      const complete = whole.until(seconds);
      const lossy = complete.without(bursts);
      const expected = await complete.readFile(complete.lastPacket);
      const actual = await lossy.readFile(lossy.lastPacket);

      const trial = `${path} until ${seconds} s, without ${bursts.map(({ from, to }) => `${from} to ${to} s`).join(', ')}`;
      const lags = bursts.some((burst) => mayBeUnnoticed(burst, seconds)) ? [] : excessLags(actual, expected);
      for (const violation of [...lags, ...newProblems(actual, expected)]) violations.push(`${trial}: ${violation}`);
    }
    t.deepEqual(violations, []);
  });
}

/** Short bursts are the most common. Each recording has a seed of its own, so that two trials each cover many cases. */
function trialsOf({ seconds: total }: Recording, ordinal: number): { seconds: number; bursts: Burst[] }[] {
  const share = fc.noBias(fc.integer({ min: 1, max: 1000 })).map((thousandths) => thousandths / 1000);
  const shares = fc.record({
    end: share,
    bursts: fc.array(fc.record({ end: share, length: share }), { minLength: 1, maxLength: MAX_BURSTS }),
  });
  const rounded = (seconds: number) => Math.round(seconds * 10) / 10;

  return sample(shares, { numRuns: TRIALS, seed: SEED * 1000 + ordinal }).map(({ end, bursts }) => {
    const seconds = rounded((total * (1 + end)) / 2);
    const burstAt = (to: number, length: number) => ({ from: rounded(Math.max(0, to - length)), to: rounded(to) });
    return { seconds, bursts: bursts.map((each) => burstAt(seconds * Math.sqrt(each.end), 0.1 + MAX_BURST_SECONDS * each.length ** 2)) };
  });
}

/** A burst that is too short to count as a pause shows on a member's connection only with its next heartbeat. */
function mayBeUnnoticed({ from, to }: Burst, endSeconds: number): boolean {
  return (to - from) * 1000 < STALL_MILLIS && endSeconds - to < HEARTBEAT_SECONDS;
}

function groupsOf({ rows }: Result): GroupRow[] {
  return rows.filter((row) => row.type === 'group');
}

function* excessLags(actual: Result, expected: Result): Generator<string> {
  for (const row of groupsOf(actual)) {
    const complete = groupsOf(expected).find(
      ({ group, topic, topicId }) => group === row.group && (topic === row.topic || (topicId !== null && topicId === row.topicId)),
    );
    const isOfOneTime = row.lastKnown === null || row.lag === row.lastKnown.lag + (row.withoutCommit?.lagAtLeast ?? 0);
    if (!isOfOneTime) yield `the row of group ${row.group} has a lag of ${row.lag}, but the last known one is ${row.lastKnown?.lag}`;
    // A lag with "as of" is that of an earlier time.
    if (complete === undefined || row.lastKnown !== null) continue;
    // If the messages that name a topic id were lost, the row of the name lacks the commits that give only the id.
    if (row.topicId === null && complete.topicId !== null) continue;

    const isTooHigh = !complete.isLagLowerBound && (row.lag ?? 0) > (complete.lag ?? 0);
    if (isTooHigh) yield `the row of group ${row.group} has a lag of ${row.lag} instead of ${complete.lag}`;

    const shown = shownLag(row);
    const limit = shownLag(complete);
    // A lag that is measured at commits may be that of an earlier commit.
    const isAtEnd = !row.measuredLag?.isAtCommits || shown.isLagLowerBound;
    const maxLag = (limit.lag ?? 0) + Math.max(0, limit.writtenSince);
    if (isAtEnd && (shown.lag ?? 0) > maxLag) yield `group ${row.group} has a lag of ${shown.lag} instead of ${maxLag}`;
    // Only a Fetch response shows that an offset is a transaction marker, which waits for no consumer.
    if ((complete.markers ?? 0) > 0) continue;
    if ((shown.seconds ?? 0) > (limit.seconds ?? 0))
      yield `group ${row.group} has a time lag of ${shown.seconds} s instead of ${limit.seconds} s`;
  }
}

function* newProblems(actual: Result, expected: Result): Generator<string> {
  const harmful = expected.findings.filter(({ row }) => row.severity === 'problem' || row.causedBy);
  const showsLoss = actual.record.unread.some(({ diagnostic }) => diagnostic === 'tcp-gap');
  for (const { row } of actual.findings) {
    // If no connection continues after a burst, a lost response looks like one that was never sent.
    if (row.code === 'answer-overdue' && !showsLoss) continue;

    const isNew = row.code !== 'capture-incomplete' && !harmful.some((each) => each.row.code === row.code);
    if (row.severity === 'problem' && isNew) yield `new problem ${row.code} (${row.title})`;
  }
}
