import test from 'ava';
import type { FilterOptions } from '../../../../src/filters/filter-options.ts';
import { summary } from '../../../../src/library/analyses.ts';
import { commits, endAt, keepsUp, reads } from '../../../helpers/consumer-lab.ts';
import { errorCodeOf } from '../../../helpers/error-codes.ts';
import { changed, connectionOnPort, heartbeat, range } from '../../../helpers/group-lab.ts';
import { captureOf, type ScriptedConnection, type ScriptedExchange, timeAt } from '../../../helpers/lab.ts';
import { runCli } from '../../../helpers/run-cli.ts';
import { scratchFile } from '../../../helpers/scratch.ts';
import { batch, fetchExchange, produce, topicNames } from '../../../helpers/traffic-lab.ts';

// A producer writes ten records a second for 200 s. In the first 30 s, the group reads and commits them all.

const SECONDS = 200;
const TROUBLE_AT = 30;
const LAST_READ_OFFSET = endAt(TROUBLE_AT - 1);
const secondsFrom = (from: number, to = SECONDS) => range(to - from).map((n) => from + n);

const write = (at: number, baseOffset: number, acks: number) => produce(at, { 'orders-0': { baseOffset, records: [batch(10)] } }, { acks });
const writer = (acks: number) => ({
  ...connectionOnPort(
    'writer',
    9,
    range(SECONDS).map((n) => write(n, 10 * n, acks)),
  ),
  client: '10.0.0.8:40009',
});

const emptyFetch = (at: number) => reads(at, { offset: LAST_READ_OFFSET, highWatermark: LAST_READ_OFFSET });
const omittingFetch = (at: number) => fetchExchange(at, {}, {});
const throttledFetch = (at: number, throttleTimeMs = 900) => changed(omittingFetch(at), {}, { throttleTimeMs });
const catchUp = (n: number) => reads(n + 0.2, { offset: LAST_READ_OFFSET, count: endAt(n) - LAST_READ_OFFSET, highWatermark: endAt(n) });

interface Reading {
  /** The fetches from `TROUBLE_AT` on, and the second from which it keeps up again. */
  readonly fetches?: readonly ScriptedExchange[];
  readonly recoversAt?: number;
  /** The topic's name for that id comes only with the last packet. */
  readonly usesTopicId?: boolean;
}

function consumer({ fetches = [], recoversAt = SECONDS, usesTopicId = false }: Reading): ScriptedConnection[] {
  const recovery = secondsFrom(recoversAt).map((n) => (n === recoversAt ? catchUp(n) : keepsUp(n)));
  const session = [...range(TROUBLE_AT).map(keepsUp), ...fetches, ...recovery].map((fetch, sessionEpoch) => ({
    ...changed(fetch, { sessionId: sessionEpoch === 0 ? 0 : 5, sessionEpoch }, { sessionId: 5 }),
    version: usesTopicId ? 13 : 12,
  }));
  const isReading = (n: number) => n < TROUBLE_AT || n >= recoversAt;
  const groupRequests = range(SECONDS).map((n) => (isReading(n) ? commits(n + 0.5, endAt(n)) : heartbeat(n + 0.5)));
  return [connectionOnPort('reader', 0, session), connectionOnPort('reader', 1, groupRequests, topicNames(SECONDS, 'orders'))];
}

async function answerOf(connections: readonly ScriptedConnection[], filter: FilterOptions = {}) {
  const rows = await summary(captureOf(...connections), { filter });
  const group = rows.find((row) => row.type === 'group');
  const findings = rows.filter((row) => row.type === 'finding').filter(({ code }) => code !== 'capture-incomplete');
  return {
    progress: group?.progress,
    lag: group?.lag,
    isLowerBound: group?.measuredLag?.isLowerBound,
    findings: findings.map(({ severity, code }) => `${severity} ${code}`),
  };
}

const STOPPED = ['problem consumer-stopped'];

for (const usesTopicId of [false, true]) {
  const variant = usesTopicId ? 'by topic id' : 'by topic name';

  test(`writes with acks=1 show the lag of a consumer that has stopped fetching ${variant}`, async (t) => {
    const expected = { progress: 'no-progress', lag: 1700, isLowerBound: false, findings: STOPPED };
    t.deepEqual(await answerOf([writer(1), ...consumer({ usesTopicId })]), expected);
  });

  test(`writes with acks=1 show a past stall of a consumer that fetches ${variant}`, async (t) => {
    t.like(await answerOf([writer(1), ...consumer({ usesTopicId, recoversAt: 170 })]), { lag: 0, findings: STOPPED });
  });

  for (const [how, fetchAt] of [
    ['repeat it', emptyFetch],
    ['omit the partition', omittingFetch],
  ] as const) {
    const fetchesUntil = (end: number) => secondsFrom(TROUBLE_AT, end).map((n) => fetchAt(n + 0.2));

    test(`a high watermark stands still while responses ${variant} ${how}`, async (t) => {
      t.like(await answerOf([writer(1), ...consumer({ usesTopicId, fetches: fetchesUntil(SECONDS) })]), { lag: 0, findings: [] });
    });

    test(`a high watermark that stood still is no past stall, if responses ${variant} ${how}`, async (t) => {
      const reading = { usesTopicId, fetches: fetchesUntil(170), recoversAt: 170 };
      t.like(await answerOf([writer(1), ...consumer(reading)]), { lag: 0, findings: [] });
    });

    test(`a high watermark is not assumed to move again after the last responses ${variant} ${how}`, async (t) => {
      t.like(await answerOf([writer(1), ...consumer({ usesTopicId, fetches: fetchesUntil(60) })]), { lag: 0, isLowerBound: true });
    });
  }
}

test('a fetch session that ends with an error still shows that the high watermark stood still', async (t) => {
  const failure = reads(40.2, { offset: LAST_READ_OFFSET, highWatermark: -1, errorCode: errorCodeOf('FENCED_LEADER_EPOCH') });
  const fetches = [...secondsFrom(TROUBLE_AT, 40).map((n) => omittingFetch(n + 0.2)), failure];
  t.like(await answerOf([writer(1), ...consumer({ fetches })]), { lag: 0 });
});

test('throttled responses do not show that the high watermark stood still', async (t) => {
  const fetches = secondsFrom(TROUBLE_AT).map((n) => throttledFetch(n + 0.2));
  t.like(await answerOf([writer(1), ...consumer({ fetches })]), { progress: 'no-progress', lag: 1700, isLowerBound: false });
});

test('writes with acks=1 show the lag during a throttling that has ended', async (t) => {
  const fetches = secondsFrom(TROUBLE_AT, 170).map((n) => throttledFetch(n + 0.2));
  const connections = [writer(1), ...consumer({ fetches, recoversAt: 170 })];

  t.like(await answerOf(connections, { until: timeAt(100.9) }), { progress: 'no-progress', lag: 710 });
  t.like(await answerOf(connections), { lag: 0, findings: ['problem throttled', 'notice consumer-stopped'] });
});

test('a response between throttled ones still shows that the high watermark stood still', async (t) => {
  const fetches = secondsFrom(TROUBLE_AT).map((n) => (n % 4 === 0 ? omittingFetch(n + 0.2) : throttledFetch(n + 0.2)));
  t.like(await answerOf([writer(1), ...consumer({ fetches })]), { lag: 0, findings: ['notice throttled'] });
});

test('without the writes, the lag of a throttled consumer is a lower bound', async (t) => {
  const fetches = secondsFrom(TROUBLE_AT).map((n) => throttledFetch(n + 0.2));
  t.like(await answerOf(consumer({ fetches })), { progress: 'no-progress', lag: 0, isLowerBound: true });
});

test('a consumer that sends no Fetch during its throttle time was stopped by the quota, and not by itself', async (t) => {
  const answerAfter = (throttleTimeMs: number) => answerOf(consumer({ fetches: [throttledFetch(TROUBLE_AT + 0.2, throttleTimeMs)] }));
  t.like(await answerAfter(300_000), { progress: 'no-progress', findings: ['problem throttled'] });
  t.like(await answerAfter(900), { progress: 'no-progress' });
});

test('a later response with the old high watermark refutes the writes with acks=1 before it', async (t) => {
  t.like(await answerOf([writer(1), ...consumer({ fetches: [emptyFetch(199.2)] })]), { lag: 0, findings: [] });
});

test('writes with acks=1 that a new leader overwrote are no lag', async (t) => {
  const overwriting = { ...connectionOnPort('writer', 8, write(199.5, 400, 1)), server: '10.0.0.2:9092' };
  t.like(await answerOf([writer(1), overwriting, ...consumer({})]), { lag: 110 });
});

test('--until counts the writes with acks=1 up to that time', async (t) => {
  t.like(await answerOf([writer(1), ...consumer({ recoversAt: 170 })], { until: timeAt(100.9) }), { lag: 710, isLowerBound: false });
});

test('--until ignores the writes with acks=1 that a fetch session shows to be unreplicated', async (t) => {
  const fetches = secondsFrom(TROUBLE_AT).map((n) => omittingFetch(n + 0.2));
  t.like(await answerOf([writer(1), ...consumer({ fetches })], { until: timeAt(100.9) }), { lag: 0 });
});

test('a lag behind writes with acks=0 is a lower bound', async (t) => {
  t.like(await answerOf([writer(0), ...consumer({})]), { progress: 'unknown', lag: 0, isLowerBound: true });
});

test('a group that has long not fetched writes with acks=0 is worth a look', async (t) => {
  const file = scratchFile(t, 'a.pcap', captureOf(writer(0), ...consumer({})));
  t.regex((await runCli(['summary', '-f', 'table', file])).stdout, /Worth a look\s+\? +group billing.*acks=0/);
});

test('a lag at --until is a lower bound if the consumer fetched again only later', async (t) => {
  t.like(await answerOf(consumer({ recoversAt: 170 }), { until: timeAt(100.9) }), { lag: 0, isLowerBound: true });
});
