import { PassThrough, Readable } from 'node:stream';
import test from 'ava';
import { captureInputs } from '../../src/base/platform/given-capture.ts';
import { CaptureStore } from '../../src/dissection/sources/capture-store.ts';
import { Sources } from '../../src/dissection/sources/sources.ts';
import { summary } from '../../src/index.ts';
import { MAX_CLOCK_SAMPLES } from '../../src/limits.ts';
import type { Packet } from '../../src/pipeline/capture/packet.ts';
import { withClockAhead } from '../analysis/two-clocks.ts';
import { tarArchive } from '../helpers/archives.ts';
import { readPackets } from '../helpers/dissect-packets.ts';
import { alter, captureOf, describeConfigs, type Raw, type ScriptedConnection } from '../helpers/lab.ts';
import { pcapFile } from '../helpers/packets.ts';
import { runCli, runInProcess } from '../helpers/run-cli.ts';
import { scratchFile } from '../helpers/scratch.ts';

const SET = 0;

/** A connection as a capture point has it whose clock is `ahead` by some seconds, and which is `travel` seconds further from the client. */
function seen(port: number, ahead: number, { travel = 0, from = 0, to = 20, step = 1 } = {}): ScriptedConnection {
  const bytes = Buffer.from('hello');
  const script: Raw[] = [];
  for (let index = from / step; index < to / step; index++) {
    const isRequest = index % 2 === 0;
    script.push({ from: isRequest ? 'client' : 'server', bytes, at: 100 + index * step + ahead + (isRequest ? travel : -travel) });
  }
  return { client: `10.0.0.9:${port}`, script, handshake: false, closedBy: null };
}

/** In whole milliseconds. */
async function shiftsOf(...captures: ScriptedConnection[][]) {
  const sources = new Sources(captureInputs(captures.map((connections) => captureOf(...connections))), new CaptureStore(), true);
  await sources.find(false);
  return sources.alignment?.shiftsNanos.map((nanos) => Math.round(nanos / 1e6));
}

test('the clock that is ahead is shifted, whichever capture is named first', async (t) => {
  t.deepEqual(await shiftsOf([seen(40_001, 0)], [seen(40_001, 3)]), [0, 3000]);
  t.deepEqual(await shiftsOf([seen(40_001, 3)], [seen(40_001, 0)]), [3000, 0]);
});

test('an offset is found that is longer than the captures, also if those are rotated', async (t) => {
  t.deepEqual(await shiftsOf([seen(40_001, 0)], [seen(40_001, 120)]), [0, 120_000]);

  const ring = (ahead: number) => [[seen(40_001, ahead, { to: 10 })], [seen(40_002, ahead, { from: 10 })]];
  t.deepEqual(await shiftsOf(...ring(120), ...ring(0)), [120_000, 120_000, 0, 0]);
});

test('captures that follow each other are not shifted onto each other without proof', async (t) => {
  const later = seen(40_001, 120);
  const changed = (change: (step: Raw) => Raw[]) => ({ ...later, script: (later.script as Raw[]).flatMap(change) });
  const withOtherData = changed((step) => [{ ...step, bytes: Buffer.from('other') }]);
  t.deepEqual(await shiftsOf([seen(40_001, 0)], [withOtherData]), [0, 0]);

  // Without TCP timestamps, retransmissions look like copies.
  const oneWay = (ahead: number) => ({
    ...later,
    script: [0, 1, 2, 3, 4].map((at): Raw => ({ from: 'client', bytes: Buffer.from('hello'), at: at + ahead })),
  });
  t.deepEqual(await shiftsOf([oneWay(100)], [oneWay(110)]), [0, 0]);

  // A router has the copies of a file's last packets in its next file.
  const burst = { to: 0.01, step: 0.001 };
  t.deepEqual(await shiftsOf([seen(40_001, 0, burst)], [seen(40_001, 0.2, burst)]), [0, 0]);
});

test('travel time is not taken for an offset', async (t) => {
  t.deepEqual(await shiftsOf([seen(40_001, 0)], [seen(40_001, 0, { travel: 0.1 })]), [0, 0]);
  t.deepEqual(await shiftsOf([seen(40_001, 0)], [seen(40_001, 3, { travel: 0.1 })]), [0, 2900]);
});

test('two captures without a shared packet are aligned through a third', async (t) => {
  t.deepEqual(await shiftsOf([seen(40_001, 2)], [seen(40_002, -3)], [seen(40_001, 6), seen(40_002, 6)]), [5000, 0, 9000]);
});

test('rotated files share the shift of their capture point, even one without a shared packet', async (t) => {
  t.deepEqual(await shiftsOf([seen(40_001, 0)], [seen(40_001, 3, { to: 10 })], [seen(40_002, 3, { from: 10 })]), [0, 3000, 3000]);
});

test('a clock is not shifted for a few equal segments', async (t) => {
  t.deepEqual(await shiftsOf([seen(40_001, 0)], [seen(40_001, 3, { to: 3 })]), [0, 0]);
});

test('clocks are aligned if the captures have more segments than are remembered', async (t) => {
  const many = { step: 10 / MAX_CLOCK_SAMPLES };
  t.deepEqual(await shiftsOf([seen(40_001, 0, many)], [seen(40_001, 15, many)]), [0, 15_000]);
});

test('beyond MAX_CLOCK_SAMPLES, a few shared segments are missed, and the clocks stay as they are', async (t) => {
  const others = seen(40_002, 0, { step: 5 / MAX_CLOCK_SAMPLES });
  const few = { from: 14 };
  t.deepEqual(await shiftsOf([seen(40_001, 0, few)], [seen(40_001, 3, few)]), [0, 3000]);
  t.deepEqual(await shiftsOf([others, seen(40_001, 0, few)], [seen(40_001, 3, few)]), [0, 0]);
});

const writer = (port: number, ...times: number[]): ScriptedConnection => ({
  client: `10.0.0.9:${port}`,
  script: times.map((at, correlationId) => ({ ...alter(at, 'topic:orders', [['flush.ms', SET, String(at)]]), correlationId })),
});
const unrelated = [captureOf(writer(40_001, 1, 20)), captureOf(writer(40_002, 5, 10))];
const rotated = [captureOf(writer(40_001, 1, 5.1)), captureOf(writer(40_002, 5, 10))];

/** Moves captures to the present, so that a pipe with one counts as live. */
async function capturedNow(captures: readonly Uint8Array[]): Promise<Uint8Array[]> {
  const all = await Promise.all(captures.map(readPackets));
  const age = Math.floor(Date.now() / 1000) - (all[0]?.[0]?.seconds ?? 0);
  const moved = ({ bytes, start, end, seconds, nanos }: Packet) => ({ bytes: bytes.subarray(start, end), seconds: seconds + age, nanos });
  return all.map((packets) => pcapFile(packets.map(moved)));
}

async function noticesOn(...given: Parameters<typeof summary>): Promise<string[]> {
  const rows = await summary(...given);
  return rows.flatMap((row) => (row.type === 'finding' && row.code === 'clock-offset' ? `${row.title}. ${row.text}` : []));
}

test('summary says once that overlapping captures could not be aligned', async (t) => {
  const notices = await noticesOn([...unrelated, captureOf(writer(40_003, 7, 12))]);
  t.is(notices.length, 1);
  t.regex(notices.join(), /clocks could not be compared.*may be in the wrong order/);
  t.deepEqual(await noticesOn(rotated), []);
  t.deepEqual(await noticesOn(withClockAhead(0, [writer(40_001, 1, 20)], [writer(40_002, 5, 10)])), []);
});

test('summary says that an offset is corrected in files and in pipes that end, but not in live captures', async (t) => {
  const captures = withClockAhead(3, [writer(40_001, 1, 20)], [writer(40_002, 5, 10)]);
  t.regex((await noticesOn(captures)).join('\n'), /^The clocks of captures 1 and 2 are 3 s apart.*are corrected for it.*$/);
  t.deepEqual(await noticesOn(captures.map((bytes) => Readable.from([bytes]))), await noticesOn(captures));

  const ends = (await capturedNow(captures)).map((bytes) => {
    const pipe = new PassThrough();
    pipe.write(bytes);
    return pipe;
  });
  // Progress is reported once the pipes are taken for live.
  const onProgress = () => {
    for (const pipe of ends) pipe.end();
  };
  t.regex(
    (await noticesOn(ends, { onProgress })).join('\n'),
    /^The clocks of captures 1 and 2 are 3 s apart.*may be in the wrong order\.$/,
  );
});

/** Two captures of two connections. The second clock is ahead by `before` during the first, and by `after` during the second. */
function withStep(before: number, after: number, laterTravel = 0): Uint8Array[] {
  const later = { from: 40, to: 60, step: 5 };
  return [
    captureOf(seen(40_001, 0), seen(40_002, 0, later), writer(40_003, 110)),
    captureOf(seen(40_001, before), seen(40_002, after, { ...later, travel: laterTravel })),
  ];
}

for (const [before, after, words] of [
  [2, 9, /changed by 7 s.* capture 2 was 2 s ahead at one time, and 9 s ahead at another/],
  [8, 0, /changed by 8 s.* was the same at one time, and 8 s ahead/],
  [15, 15.5, /changed by 500 ms/],
  [-3, 3, /changed by 6 s/],
] as const)
  test(`an offset that steps from ${before} s to ${after} s is not called corrected`, async (t) => {
    const [notice = '', ...others] = await noticesOn(withStep(before, after));
    t.regex(notice, words);
    t.notRegex(notice, /corrected/);
    t.deepEqual(others, []);
  });

for (const [gapSeconds, isUncertain] of [
  [4, true],
  [10, false],
] as const)
  test(`the order of two writes ${gapSeconds} s apart is ${isUncertain ? 'uncertain' : 'certain'} after a step of 7 s`, async (t) => {
    const sets = (port: number, at: number, value: string) => ({
      client: `10.0.0.9:${port}`,
      script: [alter(at, 'topic:orders', [['retention.ms', SET, value]])],
    });
    const later = { from: 40, to: 60 };
    const rows = await summary([
      captureOf(seen(40_001, 0), seen(40_002, 0, later), sets(40_003, 145, '2000')),
      captureOf(seen(40_001, 0), seen(40_002, 7, later), sets(40_004, 145 + gapSeconds, '1000')),
    ]);
    const cut = rows.filter((row) => row.type === 'finding').find(({ code }) => code === 'retention-cut');
    t.is(cut?.title?.endsWith('(order uncertain)'), isUncertain);
  });

test('a path that becomes slow is not taken for a clock that steps', async (t) => {
  t.notRegex((await noticesOn(withStep(0, 0, 2))).join(), /changed/);
  t.regex((await noticesOn(withStep(3, 3, 2))).join(), /^The clocks of captures 1 and 2 are 3 s apart/);
});

test('timeline says that the order of changes depends on clocks that could not be aligned', async (t) => {
  const tableOf = async (captures: readonly Uint8Array[]) =>
    (await runCli(['timeline', '-f', 'table', ...captures.map((bytes, index) => scratchFile(t, `${index}.pcap`, bytes))])).stdout;
  t.regex(await tableOf(unrelated), /clocks could not be aligned/);
  t.regex(await tableOf(withStep(2, 9)), /clocks could not be aligned/);
  t.notRegex(await tableOf(rotated), /clocks/);
});

for (const { gapSeconds, server, isReported } of [
  { gapSeconds: 0.05, server: '10.0.0.2:9092', isReported: false },
  { gapSeconds: 1, server: '10.0.0.2:9092', isReported: true },
  { gapSeconds: 0.05, server: '10.0.0.1:9092', isReported: true },
]) {
  const verdict = isReported ? 'had no effect' : 'came first';
  test(`a write to ${server}, ${gapSeconds} s after the one to 10.0.0.1 whose value stays, ${verdict}`, async (t) => {
    const first = { ...writer(40_001, 1), server: '10.0.0.1:9092' };
    const script = [
      alter(1 + gapSeconds, 'topic:orders', [['flush.ms', SET, '2']]),
      describeConfigs(120, 'topic:orders', [{ key: 'flush.ms', value: '1', source: 1 }]),
    ];
    const rows = await summary([captureOf(first), captureOf({ client: '10.0.0.9:40002', server, script })]);
    const codes = rows.flatMap((row) => (row.type === 'finding' ? row.code : []));
    t.is(codes.includes('change-without-effect'), isReported);
  });
}

test('summary does not give the same number to two clocks in one archive', async (t) => {
  const captures = withClockAhead(3, [writer(40_001, 1, 20)], [writer(40_002, 5, 10)]);
  const archive = scratchFile(t, 'both.tar', tarArchive(captures.map((bytes, index) => ({ name: `${index}.pcap`, bytes }))));
  t.regex(
    (await noticesOn(archive)).join('\n'),
    /^The clocks of two capture points in capture 1 are 3 s apart\. One clock.*are corrected for it.*$/,
  );
});

// The second capture has the client's first request, at 5 s on the other clock.
const crossing = withClockAhead(5, [writer(40_001, 7)], [writer(40_002, 10)]);

test('a row that spans two clocks does not end before it begins', async (t) => {
  const profile = (await summary(crossing)).filter((row) => row.type === 'profile').find(({ clientId }) => clientId !== null);
  t.is(Math.round((Date.parse(profile?.lastTime ?? '') - Date.parse(profile?.firstTime ?? '')) / 1000), 2);
});

test('trace says why its times jump back if a clock was shifted', async (t) => {
  const traceOf = async (captures: readonly Uint8Array[]) =>
    (await runCli(['trace', '-f', 'table', ...captures.map((bytes, index) => scratchFile(t, `${index}.pcap`, bytes))])).stdout;
  t.regex(await traceOf(crossing), /^Times may jump back: .* differ by 5 s\.$/m);
  t.notRegex(await traceOf(rotated), /jump/);
});

test('a terminal shows the notice about clocks, however many other notices there are', async (t) => {
  const changes = Array.from({ length: 10 }, (_, index) => ({
    client: `10.0.1.${index + 1}:40000`,
    script: [{ ...alter(1 + index * 100, `topic:t${index}`, [['flush.ms', SET, String(index)]]), clientId: `admin${'x'.repeat(index)}` }],
  }));
  const files = [captureOf(...changes), captureOf(writer(40_002, 5, 500))].map((bytes, index) => scratchFile(t, `${index}.pcap`, bytes));
  const { stdout } = await runInProcess(['summary', ...files], { columns: 100, rows: 50 });
  t.regex(String(stdout), /clocks could not be compared.*more notices/s);
});
