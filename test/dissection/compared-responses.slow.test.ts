import { PassThrough } from 'node:stream';
import test from 'ava';
import { dissect, summary } from '../../src/index.ts';
import {
  apiVersions,
  captureOf,
  deleteTopics,
  describeConfigs,
  frame,
  inOrderOfTime,
  metadata,
  type Raw,
  type ScriptedConnection,
  type ScriptedExchange,
} from '../helpers/lab.ts';
import { pcapFile } from '../helpers/packets.ts';
import { batch, fetchExchange, produce } from '../helpers/traffic-lab.ts';

const FRONT = { client: '10.0.0.9:40000', server: '10.0.0.2:9092' };
const BACK = { client: '10.0.0.2:50000', server: '10.0.0.1:9092' };

/** One exchange each second, with rising correlation ids. Those with a `delay` lie within those without one. */
function timed(script: readonly ScriptedExchange[], delay = 0): ScriptedExchange[] {
  return script.map((each, step) => ({ ...each, correlationId: step, at: step + delay, takes: 0.1 - 2 * delay }));
}

/** Two connections with the addresses and the timing of a proxy's legs. */
function legs(front: readonly ScriptedExchange[], back = front): [ScriptedConnection, ScriptedConnection] {
  return [
    { ...FRONT, script: timed(front) },
    { ...BACK, script: timed(back, 0.001) },
  ];
}

/** The capture lacks the response from this byte on. */
function withCutResponse({ api, version, at, takes = 0, correlationId = 0, request, response }: ScriptedExchange, cut: number): Raw[] {
  const bytes = frame(api, version, 'response', { correlationId }, response ?? {});
  const messages: Raw[] = [
    { from: 'client', at, bytes: frame(api, version, 'request', { correlationId, clientId: 'tool' }, request) },
    { from: 'server', at: at + takes, bytes: bytes.subarray(0, cut) },
    { from: 'server', at: at + takes, bytes: bytes.subarray(cut), isMissing: true },
  ];
  return messages.filter((message) => message.bytes.length > 0);
}

const read = (value: string) =>
  describeConfigs(0, 'topic:orders', [
    { key: 'retention.ms', value },
    { key: 'segment.ms', value: '1' },
  ]);
const write = (baseOffset: number) => produce(0, { 'orders-0': { records: [batch(1)], baseOffset } });
const fetched = (lastRecords: number) =>
  fetchExchange(
    0,
    { 'orders-0': {}, 'orders-1': {} },
    {
      'orders-0': { records: [batch(50, { valueBytes: 500 })] },
      'orders-1': { records: [batch(1)], highWatermark: lastRecords },
    },
  );

async function requestsIn(capture: Uint8Array): Promise<number> {
  const rows = await summary(capture);
  return rows.reduce((sum, row) => sum + (row.type === 'api' ? row.requests : 0), 0);
}

const DIFFERENT_RESPONSES: Record<string, [ScriptedExchange, ScriptedExchange]> = {
  Produce: [write(1), write(2)],
  'Fetch, only in its last partition': [fetched(1), fetched(2)],
  DeleteTopics: [deleteTopics(0, { orders: 0 }), deleteTopics(0, { orders: 29 })],
  ApiVersions: [apiVersions(0, 'tool', '1', 3), apiVersions(0, 'tool', '1', 4)],
  'Metadata of two clusters': [metadata(0, [[1, 'a', 9092]], 'cluster-a'), metadata(0, [[1, 'b', 9092]], 'cluster-b')],
};

for (const [name, [one, other]] of Object.entries(DIFFERENT_RESPONSES)) {
  test(`equal requests with different responses are two exchanges: ${name}`, async (t) => {
    t.is(await requestsIn(captureOf(...legs([read('1'), one]))), 2);
    t.is(await requestsIn(captureOf(...legs([read('1'), one], [read('1'), other]))), 3);
    t.is(await requestsIn(captureOf(...legs([one], [other]))), 2);
  });
}

const AFTER_EQUAL_EXCHANGES: Record<string, [equal: number, ScriptedExchange, ScriptedExchange]> = {
  'different responses of an API that is not printed': [1, write(1), write(2)],
  'different responses that follow many equal ones': [20, write(1), write(2)],
  'the Metadata of two clusters': [1, metadata(0, [], 'cluster-a'), metadata(0, [], 'cluster-b')],
  'different requests': [1, deleteTopics(0, { a: 0 }), deleteTopics(0, { b: 0 })],
};

for (const [name, [count, one, other]] of Object.entries(AFTER_EQUAL_EXCHANGES)) {
  test(`after ${name}, a client whose response is lost doesn't get another's`, async (t) => {
    const equal = Array<ScriptedExchange>(count).fill(write(0));
    const [front, back] = legs([...equal, one, read('2')], [...equal, other, read('3')]);
    const script = [...front.script.slice(0, -1), ...withCutResponse(front.script.at(-1) as ScriptedExchange, 0)];

    const exchanges = await Array.fromAsync(dissect(captureOf({ ...front, script }, back)));
    t.deepEqual(exchanges.map(({ client, status }) => `${client} ${status}`).sort(), [
      `${BACK.client} complete`,
      `${FRONT.client} unanswered`,
    ]);
  });
}

test('a response that the capture has in part is completed only by a copy with the same beginning', async (t) => {
  const statusesWith = async (value: string) => {
    const [front, back] = legs([read('1'), read('2')], [read('1'), read(value)]);
    const script = front.script.toSpliced(1, 1, ...withCutResponse(front.script[1] as ScriptedExchange, 50));
    const exchanges = await Array.fromAsync(dissect(captureOf({ ...front, script }, back)));
    return exchanges.filter(({ client }) => client === FRONT.client).map(({ status }) => status);
  };
  t.deepEqual(await statusesWith('2'), ['complete', 'complete']);
  t.deepEqual(await statusesWith('3'), ['complete', 'partial']);
});

test('a Metadata exchange counts once if the proxy puts its own addresses into the response', async (t) => {
  const hello = apiVersions(0, 'tool', '1');
  const front = [hello, metadata(0, [[1, 'proxy.example.com', 19092]]), write(1)];
  t.is(await requestsIn(captureOf(...legs(front, front.with(1, metadata(0, [[1, 'broker', 9092]]))))), 3);
});

/** The requests are sent 10 µs apart from `start` on, and their responses from `end` on. */
function burst(script: readonly ScriptedExchange[], start: number, end: number, firstId = 0): Raw[] {
  const messages = script.flatMap((each, index) => {
    const exchange = { ...each, correlationId: firstId + index, at: start + index / 1e5, takes: end - start };
    return withCutResponse(exchange, Number.POSITIVE_INFINITY).slice(0, each.request['acks'] === 0 ? 1 : 2);
  });
  return messages.sort((one, other) => one.at - other.at);
}

/** The proxy forwards the first request only after the last was sent. */
function burstThroughProxy(front: readonly ScriptedExchange[], back: readonly ScriptedExchange[], firstBackId = 0): Uint8Array {
  return captureOf({ ...FRONT, script: burst(front, 0, 0.4) }, { ...BACK, script: burst(back, 0.1, 0.2, firstBackId) });
}

const writeTo = (partition: number) => produce(0, { [`orders-${partition}`]: { records: [batch(1)], baseOffset: 0 } });
const withoutAcks = (each: ScriptedExchange) => ({ ...each, request: { ...each.request, acks: 0 } });

const BURSTS: Record<string, (index: number) => ScriptedExchange> = {
  'different requests': writeTo,
  'different requests with acks=0': (index) => withoutAcks(writeTo(index)),
  'equal requests': write,
  'equal requests with acks=0': (index) => withoutAcks(write(index)),
  'equal requests with equal responses': () => write(0),
};

for (const [name, exchangeAt] of Object.entries(BURSTS)) {
  test(`a burst of ${name} counts once`, async (t) => {
    for (const length of [100, 600]) {
      const script = Array.from({ length }, (_, index) => exchangeAt(index));
      t.is(await requestsIn(burstThroughProxy(script, script)), length);
      t.is(await requestsIn(burstThroughProxy(script, script, 5000)), length, 'with the correlation ids of a Kafka proxy');
    }
  });

  test(`late in a burst of ${name}, an exchange that is only on the broker's side is no copy`, async (t) => {
    const script = Array.from({ length: 600 }, (_, index) => exchangeAt(index));
    const usual = exchangeAt(400);
    const other = { ...usual, request: { ...usual.request, timeoutMs: 1 } };
    t.is(await requestsIn(burstThroughProxy(script, script.with(400, other))), 601);
  });
}

test('late in a burst, equal requests with different responses are two exchanges', async (t) => {
  const script = Array.from({ length: 600 }, (_, index) => write(index));
  t.is(await requestsIn(burstThroughProxy(script, script.with(400, write(9999)))), 601);
});

test('exchanges that the snapshot length cuts on both legs count once', async (t) => {
  const packets = inOrderOfTime(legs([fetched(1), fetched(2), fetched(3)]));
  const cut = packets.map((packet) => ({ ...packet, bytes: packet.bytes.subarray(0, 300), originalLength: packet.bytes.length }));
  t.is(await requestsIn(pcapFile(cut)), 3);
});

test('behind a proxy, a live capture yields each exchange without waiting for further packets', async (t) => {
  const [front, back] = legs([read('1'), read('2'), read('3')]);
  const script = front.script.toSpliced(1, 1, ...withCutResponse(front.script[1] as ScriptedExchange, 0));
  const later = timed(Array<ScriptedExchange>(9).fill(read('4')));
  const stream = new PassThrough();
  stream.write(
    captureOf(
      { ...front, script: [...script, ...later.slice(3)], closedBy: null },
      { ...back, script: [...back.script, ...timed(later, 0.001).slice(3)], closedBy: null },
    ),
  );

  const outcomes: string[] = [];
  for await (const { correlationId, client, status } of dissect(stream)) {
    outcomes.push(`${correlationId} ${client} ${status}`);
    if (outcomes.length === later.length) stream.end();
  }
  t.deepEqual(
    outcomes,
    later.map((_, id) => `${id} ${FRONT.client} complete`),
  );
});
