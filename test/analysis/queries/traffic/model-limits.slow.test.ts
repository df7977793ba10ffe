import test from 'ava';
import { Model } from '../../../../src/analysis/model/model.ts';
import { Retries } from '../../../../src/analysis/model/producers/retries.ts';
import { Counter } from '../../../../src/analysis/model/statistics/counter.ts';
import { Gauge } from '../../../../src/analysis/model/statistics/gauge.ts';
import { Resolution } from '../../../../src/analysis/model/statistics/resolution.ts';
import { sumOf } from '../../../../src/base/collections.ts';
import {
  MAX_CLIENT_TOPICS,
  MAX_COMMITTED_OFFSETS,
  MAX_FETCH_POSITIONS,
  MAX_RETRIED_BATCHES,
  MAX_SERIES_POINTS,
  MAX_TRAFFIC_PARTITIONS,
  REPLACED_CONNECTION_SECONDS,
} from '../../../../src/limits.ts';
import type { RequestInfo } from '../../../../src/request/request-info.ts';
import { Server } from '../../../../src/request/server.ts';
import { fetchRound, produced } from '../../../helpers/model-facts.ts';

const at = (seconds: number) => ({ capture: 0, number: 1, seconds, nanos: 0, fine: false });
const request: RequestInfo = {
  client: { ...new Model().clients.ensure('app', 'h'), openConnections: 1 },
  endpoint: 'h:1',
  principal: null,
  server: new Server('s:1'),
  apiKey: 0,
  sentAt: at(1),
  answeredAt: at(2),
  responseState: 'answered',
};
/** Takes the room of 100 entries. */
const topic = 't'.repeat(99 * 256);

test('traffic beyond MAX_CLIENT_TOPICS is refused and reported', (t) => {
  const { traffic, limits } = new Model();
  for (let serial = 0; serial <= MAX_CLIENT_TOPICS / 100; serial++)
    traffic.recordRequest({ ...request, client: { ...request.client, serial } }, 'producer', topic, false, 1);
  t.deepEqual([...limits.dropped.values()], [1]);
  t.is(traffic.recordRequest(request, 'producer', topic, false, 1)?.requests, 2);
});

test('at MAX_CLIENT_TOPICS, the traffic of ended clients makes room for that of a new one', (t) => {
  const { traffic, limits } = new Model();
  const requestsOf = (serial: number, openConnections: number) =>
    traffic.recordRequest({ ...request, client: { ...request.client, serial, openConnections } }, 'producer', topic, false, 1)?.requests;
  requestsOf(0, 1);
  for (let serial = 1; serial < MAX_CLIENT_TOPICS / 100; serial++) requestsOf(serial, 0);
  t.deepEqual([requestsOf(MAX_CLIENT_TOPICS, 1), requestsOf(0, 1)], [1, 2]);
  t.deepEqual([...limits.dropped.values()], [MAX_CLIENT_TOPICS / 100 / 4]);
});

test('partitions beyond MAX_TRAFFIC_PARTITIONS are refused and reported', (t) => {
  const { traffic, limits } = new Model();
  for (let partition = 0; partition <= MAX_TRAFFIC_PARTITIONS / 100; partition++)
    traffic.recordWatermarks({ request, topic, partition, highWatermark: 1, lastStableOffset: 1, logStartOffset: 0 });
  t.deepEqual([...limits.dropped.values()], [1]);
});

test('offsets beyond MAX_COMMITTED_OFFSETS are dropped and reported', (t) => {
  const { offsets, limits } = new Model();
  const event = { request, group: 'g', topic: 't', isId: false, partition: 0, offset: 1 };
  for (let producerId = 0; producerId <= MAX_COMMITTED_OFFSETS; producerId++)
    offsets.recordTransactionalCommit({ producerId, producerEpoch: 0 }, event);
  t.deepEqual([...limits.dropped.values()], [1]);
});

test('a retry is recognised among the last MAX_RETRIED_BATCHES', (t) => {
  const retries = new Retries<number>();
  const event = { ...produced, request, topic: 't', errorCode: 6, baseOffset: -1 };
  for (let serial = 0; serial <= 2 * MAX_RETRIED_BATCHES; serial++) retries.recordFailedAttempt(serial, event, serial);
  t.deepEqual(
    [0, MAX_RETRIED_BATCHES].map((serial) => retries.takeFailedAttempt(serial, event)),
    [undefined, MAX_RETRIED_BATCHES],
  );
});

test('series share MAX_SERIES_POINTS by widening their buckets, and keep their totals', (t) => {
  const resolution = new Resolution();
  const counters = Array.from({ length: MAX_SERIES_POINTS / 32 }, () => new Counter(resolution));
  for (let second = 0; second < 33; second++) for (const counter of counters) counter.add(second, 1, 10);
  const buckets = counters[0]?.buckets() ?? [];
  t.deepEqual([buckets.length, buckets[0]?.seconds, sumOf(buckets, ({ bytes }) => bytes)], [17, 2, 330]);
});

test('a gauge of a whole day keeps few points, and still knows when a steady offset passed a value', (t) => {
  const gauge = new Gauge(new Resolution());
  for (let second = 0; second <= 86_400; second++) gauge.set(at(second), 100 + 10 * second);
  t.true(gauge.points().length <= 1024);
  t.deepEqual([gauge.first, gauge.value, gauge.at(-1), gauge.roseAboveAt(99)], [{ time: 0, value: 100 }, 864_100, null, null]);
  t.true(Math.abs((gauge.roseAboveAt(500_100) ?? 0) - 50_000) <= 1);
  t.true(Math.abs((gauge.at(50_000) ?? 0) - 500_100) <= 10);
});

test('a counter takes times in any order', (t) => {
  const counter = new Counter(new Resolution());
  for (let index = 0; index < 2000; index++) counter.add((index * 777) % 2000, 1, 10);
  t.deepEqual(
    counter.buckets(),
    Array.from({ length: 500 }, (_, index) => ({ time: 4 * index, seconds: 4, records: 4, bytes: 40 })),
  );
});

test('the live view forgets a connection REPLACED_CONNECTION_SECONDS after its client moved on, but never the last one', (t) => {
  const model = new Model();
  const { fetchers, producers, limits } = model;
  const stopped = fetchers.beginRound(-1, { ...fetchRound, request: { ...request, server: new Server('s:2') } });
  for (let stream = 0; stream < MAX_FETCH_POSITIONS / 50; stream++) {
    const now = { ...request, answeredAt: at((stream * REPLACED_CONNECTION_SECONDS) / 10) };
    fetchers.ensurePosition(fetchers.beginRound(stream, { ...fetchRound, request: now }), topic, 0);
    producers.recordProduce(stream, { ...produced, request: now, topic });
    model.forgetReplacedConnections();
  }
  t.deepEqual([fetchers.all().length, producers.connections.size, limits.dropped.size], [12, 11, 0]);
  t.is(fetchers.all()[0], stopped);
});
