import { readFileSync } from 'node:fs';
import test from 'ava';
import { connectionFrom, ordersMetadata } from '../../helpers/cluster-lab.ts';
import { captureOf, inOrderOfTime } from '../../helpers/lab.ts';
import { pcapFile } from '../../helpers/packets.ts';
import { read } from '../rules/connections/connection-lab.ts';
import { findingsIn } from '../rules/scene.ts';

// What findings say on whether a fault is over.

const recording = (name: string) => `test/data/findings/${name}.pcap.gz`;

test('a partition without a leader at the last packet is offline, and its errors are no second problem', async (t) => {
  t.like(await findingsIn(recording('partition-still-offline')), [
    { severity: 'problem', title: 'Partition 0 of topic "sensors" is offline', lastTime: '2026-12-31T18:15:42.742829Z' },
    { code: 'request-refused', causedBy: 'f1' },
  ]);
});

test('a partition that was last listed long ago is not said to be offline still', async (t) => {
  const offline = ordersMetadata(1, { leaderId: -1, leaderEpoch: 1, isrNodes: [] });
  const findings = await findingsIn([connectionFrom('shop', [ordersMetadata(0), offline, read(300)])]);
  t.regex(findings.find(({ code }) => code === 'leader-changed')?.text ?? '', /does not show whether .* got a leader again/);
});

test('a client does not succeed "instead" at a broker that had refused too', async (t) => {
  const [finding] = await findingsIn(recording('topic-created-meanwhile'));
  t.regex(finding?.text ?? '', /The errors stopped/);
});

async function captureAdvice(...files: Uint8Array[]): Promise<string[]> {
  const findings = (await findingsIn({ files })).filter(({ code }) => code === 'capture-incomplete');
  return findings.map(({ severity, advice }) => `${severity}: ${/each file alone|larger buffer/.exec(advice ?? '')}`).sort();
}

test('captures from before and after a fix are to be read alone, in either order', async (t) => {
  const files = [1, 2].map((index) => readFileSync(recording(`before-and-after.${index}`)));
  t.deepEqual(await captureAdvice(...files), ['problem: each file alone']);
  t.deepEqual(await captureAdvice(...files.toReversed()), ['problem: each file alone']);
});

const TIMES = [1, 2, 3, 4, 5, 100, 200, 201, 202];
const packets = inOrderOfTime([
  connectionFrom(
    'shop',
    TIMES.map((at) => read(at)),
    { handshake: false, closedBy: null },
  ),
]);
/** A file with the exchanges at these times, each of which has two packets. */
const fileOf = (...times: number[]) => pcapFile(packets.filter((_, index) => times.includes(TIMES[index >> 1] ?? 0)));
const job = (at: number, handshake: boolean) =>
  captureOf(connectionFrom('job', [read(at)], { client: `10.0.0.9:${40_000 + at}`, handshake }));
const jobAndFailedAttempt = (syn: 'refused' | 'ignored') =>
  captureOf(connectionFrom('job', [read(1)]), { client: '10.0.0.9:41000', script: [], syn, closedAt: 2 });

const cases: [about: string, files: Uint8Array[], expected: string[]][] = [
  ['were rotated in a pause', [fileOf(1, 2, 3, 4, 5), fileOf(100, 200, 201, 202)], []],
  ['were rotated between two jobs', [job(1, true), job(200, true)], []],
  ['were rotated after a refused SYN', [jobAndFailedAttempt('refused'), job(200, true)], []],
  ['were rotated after an unanswered SYN', [jobAndFailedAttempt('ignored'), job(200, true)], []],
  ['were rotated in a pause, and lack packets', [fileOf(1, 3, 4, 5), fileOf(100, 200, 201, 202)], ['problem: larger buffer']],
  ['are apart', [fileOf(1, 2, 3, 4, 5), fileOf(200, 201, 202)], ['problem: each file alone']],
  ['are apart, and lack packets', [fileOf(1, 3, 4, 5), fileOf(200, 201, 202)], ['notice: each file alone', 'problem: larger buffer']],
  ['are apart, and share no connection', [job(1, true), job(200, false)], ['notice: each file alone']],
];

for (const [about, files, expected] of cases)
  test(`the advice fits files that ${about}`, async (t) => {
    t.deepEqual(await captureAdvice(...files), expected);
  });

test('an offset that stays out of range is named, and its finding lasts until the last refusal', async (t) => {
  const finding = (await findingsIn(recording('offset-stays-out-of-range'))).find(({ code }) => code === 'records-passed-over');

  t.regex(`${finding?.firstTime} ${finding?.lastTime}`, /T09:39:13\.\S+ \S+T09:39:45\./);
  t.regex(finding?.text ?? '', /does not have offset 40\./);
  t.regex(finding?.advice ?? '', /^Compare offset 40 /);
});
