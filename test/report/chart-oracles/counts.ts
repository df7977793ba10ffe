// The charts that count: records, bytes, errors and DescribeConfigs requests. A line's total must be that of the rows or exchanges.

import { groupBy, sumOf } from '../../../src/base/collections.ts';
import type { ExchangeRecord } from '../../../src/contract/records.ts';
import type { FlowRow } from '../../../src/contract/traffic-rows.ts';
import type { Value } from '../../../src/protocol/decode/values.ts';
import { codeName } from '../../../src/protocol/schema/enums.ts';
import { errorNames } from '../../../src/protocol/schema/error-codes.ts';
import { isProtocolStep } from '../../../src/protocol/schema/error-table.ts';
import type { Series } from '../../../src/wording/report.ts';
import { type Facts, keyOf, type PlacedChart } from './facts.ts';

/** Rows have an IPv6 address in brackets. */
const hostKey = (host: string) => keyOf('host', host.replace(/[[\]]/g, ''));
const totalOf = ({ values }: Series) => sumOf(values, (value) => value ?? 0);

/** Each value is rounded to hundredths. */
function* mismatch(name: string, series: readonly Series[], expected: number): Generator<string> {
  const total = sumOf(series, totalOf);
  const maxRounding = sumOf(series, ({ values }) => 0.005 * values.length);
  if (Math.abs(total - expected) > maxRounding) yield `${name} has a total of ${total}, not ${expected}`;
}

function keysOfFlow({ topic, group, clientId, client, clusterId }: FlowRow): string[] {
  return [keyOf('topic', topic, clusterId), keyOf('group', group, clusterId), keyOf('client', clientId), hostKey(client)];
}

export function* recordViolations({ flows }: Facts, { kind, series, omitted, page }: PlacedChart): Generator<string> {
  const role = kind === 'produced' ? 'producer' : 'consumer';
  const flowsOfPage = flows.filter((flow) => flow.role === role && (page === null || keysOfFlow(flow).includes(page[0])));
  const recordsOf = (some: readonly FlowRow[]) => sumOf(some, ({ records }) => records ?? 0);
  if (omitted === 0) yield* mismatch('the chart', series, recordsOf(flowsOfPage));

  // The line of an application has the key of only its largest client.
  for (const line of series.filter(({ subject }) => !subject.startsWith('client ')))
    yield* mismatch(line.name, [line], recordsOf(flowsOfPage.filter((flow) => keysOfFlow(flow).includes(line.subject))));
}

export function* networkViolations({ paths }: Facts, { series }: PlacedChart): Generator<string> {
  for (const line of series) {
    const pathsOfHost = paths.filter(({ client }) => hostKey(client) === line.subject);
    yield* mismatch(
      line.name,
      [line],
      sumOf(pathsOfHost, ({ toServer, toClient }) => (toServer.bytes ?? 0) + (toClient.bytes ?? 0)),
    );
  }
}

export function* describeViolations({ exchanges }: Facts, { series }: PlacedChart): Generator<string> {
  const requests = exchanges.filter(({ apiName, requestFrame }) => apiName === 'DescribeConfigs' && requestFrame !== null);
  const byClient = groupBy(requests, ({ clientId }) => keyOf('client', clientId));
  for (const line of series) yield* mismatch(line.name, [line], byClient.get(line.subject)?.length ?? 0);
}

export function* errorViolations({ exchanges }: Facts, { series }: PlacedChart): Generator<string> {
  const names = exchanges.filter(({ reason }) => reason !== 'request-missing').flatMap(errorsOf);
  for (const line of series) yield* mismatch(line.name, [line], names.filter((name) => name === line.name).length);
}

/** A response counts once for each of its error codes. */
function errorsOf({ apiKey, response }: ExchangeRecord): string[] {
  const codes = [...new Set(errorCodesIn(response))];
  return codes.filter((code) => !isProtocolStep(apiKey, code)).map((code) => codeName(errorNames, code));
}

function errorCodesIn(value: Value | undefined): number[] {
  if (value === null || typeof value !== 'object') return [];
  return Object.entries(value).flatMap(([name, member]) => (/errorCode$/i.test(name) ? [Number(member)] : errorCodesIn(member)));
}
