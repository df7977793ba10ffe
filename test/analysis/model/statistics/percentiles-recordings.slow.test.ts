import { readdirSync } from 'node:fs';
import test, { type ExecutionContext } from 'ava';
import { groupBy } from '../../../../src/base/collections.ts';
import type { Percentiles } from '../../../../src/contract/rows.ts';
import { runCli } from '../../../helpers/run-cli.ts';
import { sweep } from '../../../helpers/sweep.ts';

// The percentiles of each command are compared with those of the latencies that the main command prints for the same exchanges.
// queries/describe/rows-recordings.nightly.test.ts compares the pages of `describe` with `summary`.

const SHARES = { p50: 0.5, p95: 0.95, p99: 0.99, max: 1 };
const ROLES = { Produce: ['producer'], Fetch: ['consumer', 'follower'] };
/** Rows are rounded to microseconds, and the finest step of a histogram is half a microsecond. */
const ROUNDING_MILLIS = 0.002;

const recordings = ['test/data/findings', 'test/data/cluster', 'test/data/routine'].flatMap((folder) =>
  readdirSync(folder).flatMap((name) => (name.endsWith('.pcap.gz') ? `${folder}/${name}` : [])),
);

async function rowsOf(...words: string[]) {
  const { stdout } = await runCli([...words, '-q']);
  return stdout.split('\n').flatMap((line) => (line === '' ? [] : JSON.parse(line)));
}

function assertPercentiles(t: ExecutionContext, shown: Percentiles | null, exchanges: { latencyMs: number | null }[], maxRatio: number) {
  const sorted = exchanges.flatMap(({ latencyMs }) => (latencyMs !== null && latencyMs >= 0 ? latencyMs : [])).sort((a, b) => a - b);
  if (shown === null) return t.deepEqual(sorted, []);

  for (const name of ['p50', 'p95', 'p99', 'max'] as const) {
    const exact = sorted[Math.round(SHARES[name] * sorted.length) - 1] ?? Number.NaN;
    const isClose = shown[name] >= exact - ROUNDING_MILLIS && shown[name] <= exact * maxRatio + ROUNDING_MILLIS;
    t.true(isClose, `${name} of ${sorted.length} latencies is ${exact} ms, not ${shown[name]} ms`);
  }
  return true;
}

for (const file of sweep(recordings))
  test(`summary and traffic have the percentiles of the exchanges: ${file}`, async (t) => {
    const exchanges = (await rowsOf('--api', 'Produce,Fetch', file)).filter(({ type }) => type === 'exchange');
    const apiRows = await rowsOf('summary', '--rows', 'api', file);
    const flowRows = await rowsOf('traffic', '--rows', 'flow', file);

    for (const [apiName, roles] of Object.entries(ROLES)) {
      const ofApi = exchanges.filter((each) => each.apiName === apiName);
      const apiRow = apiRows.find((row) => row.apiName === apiName);
      assertPercentiles(t, apiRow?.latencyMs ?? null, ofApi, 1.001);

      // A row has all of a client's requests of the API only if each of them names the row's topic.
      const byClient = groupBy(ofApi, ({ clientId, client }) => `${clientId} ${client.replace(/^\[?(.*?)\]?:\d+$/, '$1')}`);
      for (const row of flowRows.filter(({ role }) => roles.includes(role))) {
        const ofClient = byClient.get(`${row.clientId} ${row.client}`);
        if (ofClient?.length === row.requests) assertPercentiles(t, row.latencyMs, ofClient ?? [], 1.05);
      }
    }
  });

test('with 11 requests of which one is slow, the p95 is the tenth in both summary and traffic', async (t) => {
  const file = 'test/data/findings/duplicates-after-a-timeout.pcap.gz';
  const apiRow = (await rowsOf('summary', '--rows', 'api', file)).find(({ apiName }) => apiName === 'Produce');
  const flowRow = (await rowsOf('traffic', '--rows', 'flow', file)).find(({ role }) => role === 'producer');
  t.like(flowRow, { requests: 11 });
  // The slow request took 4 s. `traffic` rounds up by at most 5 %.
  t.deepEqual([apiRow.latencyMs.p95, flowRow.latencyMs.p95].map(Math.round), [14, 15]);
});
