import test from 'ava';
import type { SummaryRecord } from '../../src/contract/records.ts';
import { MAX_CONNECTIONS } from '../../src/limits.ts';
import { crowd, exchangeSteps, keyLogOf, readCrowd, tlsSteps } from '../helpers/crowd.ts';
import { request, response } from '../helpers/kafka-script.ts';
import { scratchFile } from '../helpers/scratch.ts';
import { recordTls } from '../helpers/tls-recording.ts';
import { fetchExchange } from '../helpers/traffic-lab.ts';

/** Node's default on a host with 16 GB of memory. */
const HEAP_MIB = 4096;
const API_VERSIONS = 18;
const poll = fetchExchange(0, { 'orders-0': {} }, { 'orders-0': { highWatermark: 0 } });

test.serial('all connections up to the limit are read exactly, although they began before the capture', async (t) => {
  const [, earlierResponse] = exchangeSteps(poll, 6);
  const rows = await readCrowd(t, ['--events'], crowd(MAX_CONNECTIONS + 5, [earlierResponse, ...exchangeSteps(poll, 7)]), HEAP_MIB);
  t.like(rows.at(-1), {
    connections: { kafka: MAX_CONNECTIONS, other: 0 },
    frames: { requests: MAX_CONNECTIONS, responses: MAX_CONNECTIONS },
  });
  const { unread } = rows.at(-1) as unknown as SummaryRecord;
  t.is(unread.find(({ diagnostic }) => diagnostic === 'connection-evicted')?.count, 5);
});

test.serial('250,000 simultaneous TLS connections are decrypted', async (t) => {
  const count = 250_000;
  const recording = await recordTls([
    { from: 0, content: Buffer.from(request({ apiKey: API_VERSIONS, version: 0, correlationId: 1 })) },
    { from: 1, content: Buffer.from(response(1, [0, 0, 0, 0, 0, 0])) },
  ]);
  const keyLog = scratchFile(t, 'a.keys', keyLogOf(recording, count));
  const rows = await readCrowd(
    t,
    ['--events', '--keylog', keyLog],
    crowd(count, [(link) => link.open(), ...tlsSteps(recording)]),
    HEAP_MIB,
  );
  t.like(rows, [{ connections: { kafka: count, tls: 0, other: 0 }, frames: { requests: count, responses: count } }]);
});

test.serial('summary is exact for 100,000 simultaneous connections, each with its own host and client id', async (t) => {
  const count = 100_000;
  const clientIdOf = (index: number) => `consumer-billing-${index}`;
  const [lastRequest] = exchangeSteps(poll, 8, clientIdOf);
  const capture = crowd(count, [...exchangeSteps(poll, 7, clientIdOf), lastRequest], count);
  // With --strict, reaching any limit changes the exit code.
  const rows = await readCrowd(t, ['summary', '--strict', '--rows', 'api'], capture, HEAP_MIB);
  t.like(rows, [{ apiName: 'Fetch', requests: 2 * count, answered: count }]);
});
