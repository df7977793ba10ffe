import test from 'ava';
import { SILENT_CONNECTION_SECONDS } from '../../../src/limits.ts';
import { withCpuSeconds } from '../../helpers/cpu-time.ts';
import { run } from '../../helpers/segment-table.ts';

const handshake = ['> 0 SYN', '< 0 SYN', '> 1'];
/** What a held segment of one byte counts as. */
const HELD = 385;

const heldPerDirection = [
  { limit: 2 * HELD + 1, gaps: [] },
  { limit: 2 * HELD, gaps: [] },
  { limit: 2 * HELD - 1, gaps: ['>gap 2'] },
  { limit: 0, gaps: ['>gap 2', '>gap 1'] },
];
for (const { limit, gaps } of heldPerDirection) {
  test(`buffering two segments with a limit of ${limit} bytes per direction gives ${gaps.join(', ') || 'no gap'}`, (t) => {
    const { events, openAtEnd } = run([...handshake, '> 3 c', '> 5 e', '> 1 a'], { limits: { heldBytes: limit } });
    t.deepEqual(
      events.slice(0, openAtEnd).filter((event) => event.includes('gap')),
      gaps,
    );
  });
}

const heldSegments = [
  { limit: 3, gaps: [] },
  { limit: 2, gaps: [] },
  { limit: 1, gaps: ['>gap 2'] },
];
for (const { limit, gaps } of heldSegments) {
  test(`buffering two segments with a limit of ${limit} segments gives ${gaps.join(', ') || 'no gap'}`, (t) => {
    const { events, openAtEnd } = run([...handshake, '> 3 c', '> 5 e', '> 1 a'], { limits: { heldSegments: limit } });
    t.deepEqual(
      events.slice(0, openAtEnd).filter((event) => event.includes('gap')),
      gaps,
    );
  });
}

const heldInAll = [
  { limit: 2 * HELD + 1, gaps: [] },
  { limit: 2 * HELD, gaps: [] },
  { limit: 2 * HELD - 1, gaps: ['>gap 2'] },
];
for (const { limit, gaps } of heldInAll) {
  test(`buffering a segment on each of two connections with a total limit of ${limit} bytes gives ${gaps.join(', ') || 'no gap'}`, (t) => {
    const second = [...handshake, '> 9 c'].map((row) => `${row} port=2`);
    const { events, openAtEnd } = run([...handshake, '> 3 c', ...second], { limits: { heldBytesTotal: limit, heldBytesPerConnection: 0 } });
    t.deepEqual(
      events.slice(0, openAtEnd).filter((event) => event.includes('gap')),
      gaps,
    );
  });
}

const twoActive = ['> 0 SYN', '> 1 a', '> 0 SYN port=2 isn=9', '> 1 b port=2', '> 2 c isn=1000'];
const thirdConnections = [
  { outcome: 'is read if there is room', limit: 3, seconds: 1, lost: [], last: ['#2 >de'] },
  {
    outcome: 'is skipped and reported once',
    limit: 2,
    seconds: SILENT_CONNECTION_SECONDS,
    lost: [{ stream: 2, count: 1, bytes: 2 }],
    last: [],
  },
  {
    outcome: 'evicts one that has long been silent',
    limit: 2,
    seconds: SILENT_CONNECTION_SECONDS + 1,
    lost: [{ stream: 1, count: 1, bytes: 0 }],
    last: ['#1 evicted', '#2 >de'],
  },
];
for (const { outcome, limit, seconds, lost, last } of thirdConnections) {
  test(`a third connection beside two that can't be resumed ${outcome}`, (t) => {
    const third = [`> 0 SYN port=3 isn=70 t=${seconds}`, '> 1 d port=3', '> 2 e port=3'];
    const { diagnostics, events, openAtEnd } = run([...twoActive, ...third], { limits: { connections: limit } });
    t.deepEqual(
      diagnostics.map(({ stream, count, bytes }) => ({ stream, count, bytes })),
      lost,
    );
    t.deepEqual(events.slice(0, openAtEnd), ['>a', '#1 >b', '>c', ...last]);
  });
}

test('a skipped connection is read, with its own stream number, once another has ended', (t) => {
  const rows = ['> 0 SYN', '> 1 a', '> 0 SYN port=2', '> 1 b port=2', '> 2 RST', '> 2 c port=2'];
  t.deepEqual(run(rows, { limits: { connections: 1 } }).events, ['>a', 'reset', '#1 >c', '#1 capture-ended']);
});

test('with more skipped connections than can be remembered, their number is a lower bound and their bytes are exact', (t) => {
  const rows = [1, 2, 3, 4].flatMap((port) => [`> 0 SYN port=${port}`, `> 1 abc port=${port}`]);
  const { diagnostics } = run(rows, { limits: { connections: 1 } });
  t.like(diagnostics, [{ code: 'connection-evicted', count: 2, bytes: 9 }]);
  t.regex(diagnostics[0]?.message ?? '', /at least 2 connections/);
});

test('an ignored connection that was evicted is not counted again', (t) => {
  const rows = ['> 0 SYN', '> 1 tls', '> 0 SYN port=2', '> 4 more'];
  t.is(run(rows, { limits: { connections: 1 }, ignoreAfter: 'tls' }).reassembler.connections, 2);
});

test('connections without data are evicted without a diagnostic', (t) => {
  const rows = Array.from({ length: 50 }, (_, i) => `> 0 SYN port=${i + 1}`);
  const { diagnostics, reassembler } = run(rows, { limits: { connections: 4 } });
  t.deepEqual(diagnostics, []);
  t.is(reassembler.connections, 50);
});

test('an ignored connection is evicted without a diagnostic, and frees its place when it ends', (t) => {
  const other = ['> 0 SYN port=2 isn=9', '> 1 b port=2'];
  const evicted = run(['> 0 SYN', '> 1 tls', ...other], { limits: { connections: 1 }, ignoreAfter: 'tls' });
  t.deepEqual(evicted.diagnostics, []);
  const ended = run(['> 0 SYN', '> 1 tls', '> 4 FIN', '< 7 FIN', ...other, '> 0 SYN port=3', '> 1 x port=3'], {
    limits: { connections: 2 },
    ignoreAfter: 'tls',
  });
  t.deepEqual(ended.diagnostics, []);
});

const ended = [
  { limit: 2, late: [] },
  { limit: 1, late: ['#2 >abc', '#2 capture-ended'] },
];
for (const { limit, late } of ended) {
  test(`a late copy of the older of two ended connections opens ${late.length > 0 ? 'a' : 'no'} new one where ${limit} are remembered`, (t) => {
    const one = ['> 0 SYN', '> 1 abc', '> 4 RST'];
    const two = one.map((row) => `${row} port=2`);
    const { events } = run([...one, ...two, '> 1 abc ack=1'], { limits: { endedConnections: limit } });
    t.deepEqual(events, ['>abc', 'reset', '#1 >abc', '#1 reset', ...late]);
  });
}

test('only the most recently ended of thousands of connections are remembered', (t) => {
  const rows = Array.from({ length: 3000 }, (_, i) => ['> 0 SYN', '> 1 abc', '> 4 RST'].map((row) => `${row} port=${i + 1}`)).flat();
  const late = [3000, 2999, 2998].map((port) => `> 1 abc ack=1 port=${port}`);
  const { events } = run([...rows, ...late], { limits: { endedConnections: 2 } });
  t.deepEqual(events.slice(6000), ['#3000 >abc', '#3000 capture-ended']);
});

test('bytes that a reset crossed are counted', (t) => {
  const { diagnostics } = run(['> 0 SYN', '< 0 SYN', '> 1 abc', '> 4 RST', '< 1 xyz ack=1', '< 1 xyz ack=1', '< 4 uv ack=1']);
  t.deepEqual(
    diagnostics.map(({ code, bytes, packet, connection }) => ({ code, bytes, packet, connection })),
    [5, 7].map((packet, i) => ({ code: 'tcp-dropped' as const, bytes: [3, 2][i], packet, connection: '0.0.0.2:9092 → 0.0.0.1:51234' })),
  );
});

test('every connection is ended once when several limits are reached together', (t) => {
  const rows = Array.from({ length: 400 }, (_, i) => [
    `> 0 SYN port=${i + 1} isn=0`,
    `> 3 c port=${i + 1}`,
    `> 4 RST port=${i + 1}`,
  ]).flat();
  const { events, openAtEnd } = run(rows, {
    limits: { connections: 8, endedConnections: 4, heldBytesTotal: 2 * HELD, heldBytesPerConnection: 0 },
  });
  t.is(events.filter((event) => event.endsWith('reset') || event.endsWith('evicted') || event.endsWith('capture-ended')).length, 400);
  t.true(events.length - openAtEnd < 40);
});

const shapes = [
  { title: 'one-byte segments in reverse', row: (i: number, count: number) => `> ${count - i} x` },
  { title: 'copies of one segment behind a hole', row: () => '> 9 abcdefgh*100' },
  { title: 'segments behind a hole, each a byte further', row: (i: number) => `> ${9 + i} abcdefgh*100` },
  { title: 'segments behind a hole, each a byte earlier', row: (i: number, count: number) => `> ${9 + count - i} abcdefgh*100` },
  { title: 'damaged copies of one segment', row: () => '> 1 abcdefgh*100 bad' },
  { title: 'one-byte segments after a stray one', row: (i: number) => (i === 0 ? '> 500000000 zz' : `> ${i} x`) },
];
for (const { title, row } of shapes) {
  test(`twenty thousand ${title} take little time`, (t) => {
    const count = 20_000;
    const rows = Array.from({ length: count }, (_, i) => row(i, count));
    const [, cpuSeconds] = withCpuSeconds(() => run([...handshake, ...rows]));
    t.true(cpuSeconds < 30, `${cpuSeconds} s`);
  });
}

for (const [limit, stream] of [
  [2, ''],
  [1, '#3 '],
] as const) {
  test(`MAX_EVICTED_CONNECTIONS: the older of two evicted connections ${stream ? 'becomes a new stream' : 'is resumed'} if ${limit} are remembered`, (t) => {
    const rows = [1, 2, 3].flatMap((port) => handshake.map((row) => `${row} port=${port}`));
    const { events } = run([...rows, '> 1 abc port=1'], { limits: { connections: 1, evictedConnections: limit } });
    t.is(events[0], `${stream}>abc`);
  });
}
