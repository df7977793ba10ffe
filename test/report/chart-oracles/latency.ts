// The peak of a broker's line must be the highest p95 that its exchanges have in any interval.

import { groupBy, maxOf } from '../../../src/base/collections.ts';
import { hostOf } from '../../../src/base/text/endpoint.ts';
import type { ExchangeRecord } from '../../../src/contract/records.ts';
import type { Facts, PlacedChart } from './facts.ts';

const LONG_POLLS = ['Fetch', 'ShareFetch'];
const REBALANCE_APIS = ['JoinGroup', 'SyncGroup'];
/** The chart rounds up by at most 4.4 %, and exchanges are rounded to microseconds. */
const MAX_RATIO = 1.045;
const ROUNDING_MILLIS = 0.003;

/** Null for a request that the broker may have held for its whole latency. */
function millisWithoutWait({ apiName, latencyMs, waited, request }: ExchangeRecord): number | null {
  if (latencyMs === null || REBALANCE_APIS.includes(apiName)) return null;

  const queuedMillis = waited && [...LONG_POLLS, ...REBALANCE_APIS].includes(waited.behind) ? waited.ms : 0;
  const maxWaitMillis = LONG_POLLS.includes(apiName) ? Math.max(0, Number(request?.['maxWaitMs'])) : 0;
  const millis = latencyMs - queuedMillis - maxWaitMillis;
  return millis >= 0 ? millis : null;
}

function p95Of(exchanges: readonly ExchangeRecord[]): number {
  const sorted = exchanges.flatMap((exchange) => millisWithoutWait(exchange) ?? []).sort((one, other) => one - other);
  return sorted[Math.round(0.95 * sorted.length) - 1] ?? 0;
}

function peakAt({ report, exchanges }: Facts, servers: readonly string[]): number {
  const answered = exchanges.filter(({ server }) => servers.includes(server));
  const byInterval = groupBy(answered, ({ time }) => report.edges.findLastIndex((edge) => edge <= Date.parse(time ?? '')));
  return maxOf([...byInterval.values()], p95Of);
}

export function* latencyViolations(facts: Facts, { series }: PlacedChart): Generator<string> {
  // The keys of a broker's page are its name and its addresses.
  const namesOfPages = facts.report.pages.map(({ subjects }) => subjects.map((key) => key.replace(/^broker /, '')));

  for (const { name, subject, values } of series) {
    const servers = namesOfPages.find(([first]) => `broker ${first}` === subject) ?? [];
    // The line also has the host's listeners without a node id, if they stopped together with the broker.
    const onSameHost = namesOfPages.flatMap(([first = '']) => (servers.some((server) => hostOf(server) === hostOf(first)) ? first : []));
    const expected = [peakAt(facts, servers), peakAt(facts, [...servers, ...onSameHost])];

    const peak = maxOf(values, (value) => value ?? 0);
    const isClose = (exact: number) => peak >= exact - ROUNDING_MILLIS && peak <= exact * MAX_RATIO + ROUNDING_MILLIS;
    if (!expected.some(isClose)) yield `${name} has a peak of ${peak} ms, not ${expected[0]} ms`;
  }
}
