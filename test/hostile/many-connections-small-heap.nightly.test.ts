import test from 'ava';
import { type CrowdStep, crowd, keyLogOf, printCrowd, readCrowd, tlsSteps } from '../helpers/crowd.ts';
import { range } from '../helpers/group-lab.ts';
import { describeConfigsRequest, describeConfigsResponse } from '../helpers/kafka-script.ts';
import type { Link } from '../helpers/long-capture.ts';
import { Flag } from '../helpers/packets.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { recordTls } from '../helpers/tls-recording.ts';

// With a small heap the limit of connections is low, so these tests reach it quickly. many-connections.nightly.test.ts has the full sizes.

const SMALL_HEAP_MIB = 80;
/** How many connections can then be open while exchanges are printed, and with TLS secrets. */
const LIMIT = 4793;
const TLS_LIMIT = 2396;
const EXCESS = 100;

const open: CrowdStep = (link) => link.open();
const request = (id: number) => (link: Link) => link.send(0, describeConfigsRequest(id, 'orders'));
const response = (id: number) => (link: Link) => link.send(1, describeConfigsResponse(id, 'orders'));
const exchange = (id: number) => (link: Link) => response(id)(request(id)(link));

for (const [start, first] of Object.entries({ 'in the capture': [open], 'before the capture': [] })) {
  test.serial(`beyond the limit, only the excess of active connections that began ${start} is lost, and reported once`, async (t) => {
    const steps = [...first, ...[1, 2, 3].flatMap((id) => [request(id), response(id)])];
    const rows = await readCrowd(t, ['--events'], crowd(LIMIT + EXCESS, steps), SMALL_HEAP_MIB);
    t.like(rows.at(-1), { exchanges: { complete: 3 * LIMIT, partial: 0, unanswered: 0 } });
    const diagnostics = rows.filter(({ type }) => type === 'diagnostic');
    const bytes = 3 * EXCESS * (describeConfigsRequest(1, 'orders').length + describeConfigsResponse(1, 'orders').length);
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
    { from: 0, content: Buffer.from(describeConfigsRequest(1, 'orders')) },
    { from: 1, content: Buffer.from(describeConfigsResponse(1, 'orders')) },
  ]);
  const keyLog = scratchFile(t, 'a.keys', keyLogOf(recording, TLS_LIMIT + EXCESS));
  const rows = await readCrowd(
    t,
    ['--events', '--keylog', keyLog],
    crowd(TLS_LIMIT + EXCESS, [open, ...tlsSteps(recording)]),
    SMALL_HEAP_MIB,
  );
  t.like(rows.at(-1), { exchanges: { complete: TLS_LIMIT }, unread: [{ reason: 'limit', count: EXCESS }] });
});

test.serial('summary lists all hosts of a client id', async (t) => {
  const [client] = await readCrowd(t, ['summary', '--strict', '--rows', 'client'], crowd(1500, [exchange(1)], 1500), SMALL_HEAP_MIB);
  t.is(client.addresses.length, 1500);
});

const CONGESTED = 1500;
/** Each connection is joined inside a request. Two more follow in full segments, and then the responses. */
function congested() {
  const topic = 'x'.repeat(16_000);
  const sent = Buffer.concat([1, 2, 3].map((id) => describeConfigsRequest(id, topic))).subarray(700);
  const segments = range(Math.ceil(sent.length / 8948)).map((index) => sent.subarray(8948 * index, 8948 * (index + 1)));
  return crowd(CONGESTED, [
    ...segments.map((bytes) => (link: Link) => link.send(0, bytes).packet(1, Flag.ack)),
    ...[1, 2, 3].map((id) => (link: Link) => link.send(1, describeConfigsResponse(id, topic))),
  ]);
}

test.serial('congested connections that are all searched for a frame at once lose no whole request', async (t) => {
  const rows = await readCrowd(t, ['summary', '--rows', 'api'], congested(), 2048);
  t.like(rows, [{ requests: 2 * CONGESTED, answered: 2 * CONGESTED }]);
});

test.serial('if there is no memory to search all congested connections, the limit is given as the reason', async (t) => {
  const rows = await readCrowd(t, ['--events', '--api', 'Metadata'], congested(), SMALL_HEAP_MIB);
  t.true(rows.at(-1).unread.some(({ reason }: { reason: string }) => reason === 'limit'));
});

test.serial('summary of far more connections than its heap can hold counts those that fit, and says so', async (t) => {
  const rows = await readCrowd(t, ['summary'], crowd(10 * LIMIT, [request(1), response(1)]), SMALL_HEAP_MIB);
  const { requests, answered } = rows.find(({ type }) => type === 'api');
  t.true(requests > 1500 && requests < LIMIT, `${requests} requests`);
  t.is(answered, requests);
  t.true(rows.some(({ code }) => code === 'capture-incomplete'));
});

test.serial('summary does not say that the connections beyond the limit have no Kafka data', async (t) => {
  const text = await printCrowd(t, ['summary', '-f', 'table'], crowd(LIMIT + 1000, [open, request(1), response(1)]), SMALL_HEAP_MIB);
  t.regex(text, /too many open connections/);
  t.notRegex(text, /without Kafka data/);
});
