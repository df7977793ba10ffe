// The peak of a broker's line must be the highest p95 that its exchanges have in any interval.

import { groupBy, maxOf } from '../../../src/base/collections.ts';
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

export function* latencyViolations({ report, exchanges }: Facts, { series }: PlacedChart): Generator<string> {
  for (const { name, subject, values } of series) {
    // The keys of a broker's page include its addresses.
    const keys: readonly string[] = report.pages.find(({ subjects }) => subjects[0] === subject)?.subjects ?? [subject];
    const ofBroker = exchanges.filter(({ server, response }) => response !== null && keys.includes(`broker ${server}`));
    const byInterval = groupBy(ofBroker, ({ time }) => report.edges.findLastIndex((edge) => edge <= Date.parse(time ?? '')));

    const expected = maxOf([...byInterval.values()], p95Of);
    const peak = maxOf(values, (value) => value ?? 0);
    const isClose = peak >= expected - ROUNDING_MILLIS && peak <= expected * MAX_RATIO + ROUNDING_MILLIS;
    if (!isClose) yield `${name} has a peak of ${peak} ms, not ${expected} ms`;
  }
}
