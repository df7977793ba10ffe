import test from 'ava';
import { type CrowdStep, crowd, keyLogOf, readCrowd, tlsSteps } from '../helpers/crowd.ts';
import { describe, described } from '../helpers/kafka-script.ts';
import type { Link } from '../helpers/long-capture.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { recordTls } from '../helpers/tls-recording.ts';

// With a small heap the limit of connections is low, so these tests reach it quickly. many-connections.nightly.test.ts has the full sizes.

const SMALL_HEAP_MIB = 80;
const LIMIT = 4096;
const EXCESS = 100;

const open: CrowdStep = (link) => link.open();
const request = (id: number) => (link: Link) => link.send(0, describe(id, 'orders'));
const response = (id: number) => (link: Link) => link.send(1, described(id, 'orders'));
const exchange = (id: number) => (link: Link) => response(id)(request(id)(link));

for (const [start, first] of Object.entries({ 'in the capture': [open], 'before the capture': [] })) {
  test.serial(`beyond the limit, only the excess of active connections that began ${start} is lost, and reported once`, async (t) => {
    const steps = [...first, ...[1, 2, 3].flatMap((id) => [request(id), response(id)])];
    const rows = await readCrowd(t, ['--events'], crowd(LIMIT + EXCESS, steps), SMALL_HEAP_MIB);
    t.like(rows.at(-1), { exchanges: { complete: 3 * LIMIT, partial: 0, unanswered: 0 } });
    const diagnostics = rows.filter(({ type }) => type === 'diagnostic');
    const bytes = 3 * EXCESS * (describe(1, 'orders').length + described(1, 'orders').length);
    t.deepEqual(
      diagnostics.map((row) => [row.code, row.count, row.bytes]),
      [['connection-evicted', EXCESS, bytes]],
    );
  });
}

test.serial('beyond the limit, connections that are idle between their exchanges lose nothing', async (t) => {
  const rows = await readCrowd(t, ['--events'], crowd(2 * LIMIT, [open, exchange(1), exchange(2)]), SMALL_HEAP_MIB);
  t.like(rows.at(-1), { connections: { kafka: 2 * LIMIT, other: 0 }, exchanges: { complete: 4 * LIMIT } });
  t.deepEqual(rows.at(-1).unread, []);
});

test.serial('beyond the limit, the TLS connections that are kept stay decrypted', async (t) => {
  const recording = await recordTls([
    { from: 0, content: Buffer.from(describe(1, 'orders')) },
    { from: 1, content: Buffer.from(described(1, 'orders')) },
  ]);
  const keyLog = scratchFile(t, 'a.keys', keyLogOf(recording, LIMIT + EXCESS));
  const rows = await readCrowd(t, ['--events', '--keylog', keyLog], crowd(LIMIT + EXCESS, [open, ...tlsSteps(recording)]), SMALL_HEAP_MIB);
  t.like(rows.at(-1), { exchanges: { complete: LIMIT }, unread: [{ reason: 'limit', count: EXCESS }] });
});

test.serial('summary of far more connections than its heap can hold counts those that fit, and says so', async (t) => {
  const rows = await readCrowd(t, ['summary'], crowd(10 * LIMIT, [request(1), response(1)]), SMALL_HEAP_MIB);
  t.like(
    rows.find(({ type }) => type === 'api'),
    { requests: LIMIT, answered: LIMIT },
  );
  t.true(rows.some(({ code }) => code === 'capture-incomplete'));
});
