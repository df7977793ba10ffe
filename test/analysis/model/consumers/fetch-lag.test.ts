import test from 'ava';
import { changed, connectionOnPort, range } from '../../../helpers/group-lab.ts';
import { batch, fetchExchange } from '../../../helpers/traffic-lab.ts';
import { findingsIn } from '../../rules/scene.ts';

interface Reading {
  /** From a response to the consumer's next request. */
  readonly pauseSeconds: number;
  readonly batchesPerResponse: number;
}

/** Every 5 s, a consumer without commits gets more records than the time before, and they take it to the log end. */
async function codesOf({ pauseSeconds, batchesPerResponse }: Reading): Promise<string[]> {
  let logEnd = 0;
  const fetches = range(40).map((n) => {
    const fetchOffset = logEnd;
    const size = Math.round(2 * 1.13 ** n);
    const records = range(batchesPerResponse).map((index) => batch(size, { offset: fetchOffset + index * size }));
    logEnd += size * batchesPerResponse;
    const takes = 5 - pauseSeconds;
    return fetchExchange(
      5 * n,
      { 'orders-0': { fetchOffset } },
      { 'orders-0': { highWatermark: logEnd, records } },
      { takes, fields: { maxWaitMs: 5000 } },
    );
  });
  return (await findingsIn([connectionOnPort('reader', 0, fetches)])).map(({ code }) => code);
}

for (const [pauseSeconds, batchesPerResponse, isLag] of [
  [0.001, 1, false],
  [0.001, 3, false],
  [0.4, 3, false],
  [4.99, 1, false],
  [4.99, 3, true],
] as const) {
  test(`growing responses with ${batchesPerResponse} batches after a pause of ${pauseSeconds} s are ${isLag ? 'a' : 'no'} lag`, async (t) => {
    t.is((await codesOf({ pauseSeconds, batchesPerResponse })).includes('lag-growing'), isLag);
  });
}

test('a consumer that goes back as soon as it has reached the log end is behind by what it reads again', async (t) => {
  const fetches = range(300).map((n) => {
    const records = [batch(5, { offset: 100 }), batch(50 + n, { offset: 105 })];
    return fetchExchange(n / 2, { 'orders-0': { fetchOffset: 100 } }, { 'orders-0': { highWatermark: 155 + n, records } });
  });
  const findings = await findingsIn([connectionOnPort('reader', 0, fetches)]);

  t.like(findings, [{ code: 'consumer-stuck' }, { code: 'lag-growing', count: 354 }]);
});

test('a throttled first response does not show a lag of 0', async (t) => {
  const laterFetches = range(40).map((n) => {
    const fetchOffset = 10 * n;
    const response = { highWatermark: 1000 + 200 * n, records: [batch(10, { offset: fetchOffset })] };
    return fetchExchange(5 * n + 1, { 'orders-0': { fetchOffset } }, { 'orders-0': response });
  });
  const firstFetch = changed(fetchExchange(0, { 'orders-0': { fetchOffset: 0 } }, {}), {}, { throttleTimeMs: 900 });
  const findings = await findingsIn([connectionOnPort('reader', 0, [firstFetch, ...laterFetches])]);

  t.regex(findings.find(({ code }) => code === 'lag-growing')?.text ?? '', /from 1,000 to 8,410 records/);
});

test('short throttle times are no busy loop, unless the consumer does not let the broker wait', async (t) => {
  const hasBusyLoop = async (minBytes: number) => {
    const request = { 'orders-0': { fetchOffset: 7 } };
    const throttled = range(600).map((n) => changed(fetchExchange(0.01 * (n + 1), request, {}), { minBytes }, { throttleTimeMs: 8 }));
    const empty = changed(fetchExchange(0, request, { 'orders-0': { highWatermark: 7 } }), { minBytes });
    const findings = await findingsIn([connectionOnPort('reader', 0, [empty, ...throttled])]);
    return findings.some(({ code }) => code === 'fetch-busy-loop');
  };

  t.false(await hasBusyLoop(1));
  t.true(await hasBusyLoop(0));
});
