import { readFileSync } from 'node:fs';
import test from 'ava';
import { groupBy } from '../../src/base/collections.ts';
import { summary } from '../../src/index.ts';
import type { Segment } from '../../src/pipeline/net/segment.ts';
import { isRowInTrouble } from '../../src/wording/progress.ts';
import { fc } from '../helpers/seeded.ts';
import { captureFrom, endpointsOf, segmentsIn, timeOf, withInserted } from './rewritten.ts';

// Nothing is known about the time between two captures, so reading them together must not blame the cluster for it.

const HEALTHY = ['steady', 'deployment', 'transactions', 'catch-up', 'connect'].map((name) => `healthy-${name}`);
/** Longer than a commit interval. An offset that is the same in both captures, with records waiting, would prove a real stall. */
const MISSED_SECONDS = 7;
const MINUTE = 60;
const DAY = 86_400;

const segmentsOfRecording = (name: string) => segmentsIn(readFileSync(`test/data/cluster/${name}.pcap.gz`));

/** The segments of a period, given in seconds from the first segment. */
function during(segments: readonly Segment[], from: number, seconds: number): Segment[] {
  const start = timeOf(segments[0] as Segment) + from;
  return segments.filter((segment) => timeOf(segment) >= start && timeOf(segment) < start + seconds);
}

/** A response in the later capture to a request in the earlier one would prove a real wait, so each direction loses its first message. */
function withoutFirstMessages(segments: readonly Segment[]): Segment[] {
  const withPayload = segments.filter(({ payloadLength }) => payloadLength > 0);
  const firsts = new Set(Array.from(groupBy(withPayload, (segment) => endpointsOf(segment).join()).values(), ([first]) => first));
  return segments.filter((segment) => !firsts.has(segment));
}

/** The titles of the findings about the cluster, by code, and the states of the groups in trouble, by name. */
async function findingsOf(...files: readonly (readonly Segment[])[]): Promise<Map<string, string | undefined>> {
  const rows = await summary(files.map(captureFrom));
  const findings = rows.filter((row) => row.type === 'finding').filter(({ code }) => code !== 'capture-incomplete');
  const groups = rows.filter((row) => row.type === 'group').filter(isRowInTrouble);
  return new Map([
    ...findings.map(({ code, title }) => [code, title] as const),
    ...groups.map((row) => [row.group, row.progress] as const),
  ]);
}

test('two healthy captures that are minutes or days apart have no finding that each alone lacks', async (t) => {
  const recordings = await Promise.all(HEALTHY.map(segmentsOfRecording));
  const part = fc.record({ recording: fc.nat(HEALTHY.length - 1), from: fc.nat(20), seconds: fc.integer({ min: 5, max: 20 }) });
  const distance = fc.constantFrom(2 * MINUTE, 20 * MINUTE, 3 * DAY);

  const property = fc.property(part, part, fc.boolean(), distance, async (one, other, isSameTraffic, secondsApart) => {
    const before = during(recordings[one.recording] ?? [], one.from, one.seconds);
    // The same connections go on in the later capture, or else other clients have taken their place.
    const later = isSameTraffic ? { ...other, recording: one.recording, from: one.from + one.seconds + MISSED_SECONDS } : other;
    fc.pre(isSameTraffic || one.recording < other.recording);
    const laterSegments = withoutFirstMessages(during(recordings[later.recording] ?? [], later.from, later.seconds));
    fc.pre(before.length > 0 && laterSegments.length > 0);
    const after = withInserted([], laterSegments, timeOf(before.at(-1) as Segment) + secondsApart);

    const alone = new Set([...(await findingsOf(before)).keys(), ...(await findingsOf(after)).keys()]);
    const added = [...(await findingsOf(before, after))].filter(([code]) => !alone.has(code));
    if (added.length > 0) throw new Error(added.join('\n'));
  });
  await t.notThrowsAsync(fc.assert(property, { numRuns: 60 }));
});

test('a freeze is found however its capture is split into rotated files', async (t) => {
  const segments = await segmentsOfRecording('broker-frozen');
  const property = fc.property(fc.integer({ min: 1, max: segments.length - 1 }), async (cut) => {
    return (await findingsOf(segments.slice(0, cut), segments.slice(cut))).has('broker-unresponsive');
  });
  await t.notThrowsAsync(fc.assert(property, { numRuns: 15 }));
});
