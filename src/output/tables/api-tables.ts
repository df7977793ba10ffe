import { bytesText, countText, many, millisText } from '../../base/text/quantities.ts';
import type { ApiRow, CaptureRow, ClientRow, Percentiles } from '../../contract/rows.ts';
import { edgeBytes, lossTexts } from '../losses.ts';
import { safeText } from '../safe-text.ts';
import type { Cells } from './cells.ts';
import type { Cell, Table } from './table.ts';

/** The heading of `summary`: what was read, and what was lost or not decrypted. */
export function captureTexts(row: CaptureRow, cells: Cells): Cell[] {
  const { packets, bytes, connections, clusters } = row;
  const kafka = many(connections.kafka, 'Kafka connection');
  const others = connections.other === 0 ? '' : `, ${countText(connections.other)} without Kafka data`;
  const cluster = clusters.length === 0 ? '' : `; cluster ${clusters.map(safeText).join(', ')}`;
  return [
    cells.heading(`${cells.times.span()}  ${cells.times.isPart ? 'whole capture: ' : ''}${many(packets, 'packet')}, ${bytesText(bytes)}`),
    cells.plain(kafka + others + cluster),
    ...unseenTexts(row).map((text) => cells.plain(text)),
  ];
}

/** What the start and the end of the capture cut off. That is usually harmless, but the bytes may also have been stuck in the network. */
export function edgeTexts({ withoutBeginning, lost }: CaptureRow, cells: Cells): Cell[] {
  const bytes = edgeBytes(lost);
  return [
    ...(withoutBeginning === 0 ? [] : [`${many(withoutBeginning, 'connection')} began before the capture.`]),
    ...(bytes === 0 ? [] : [`Skipped ${bytesText(bytes)} of messages in flight when the capture began or ended.`]),
  ].map((text) => cells.muted(text));
}

/** Describes lost and undecrypted data, apart from messages cut off by the start or end of the capture. */
export function unseenTexts({ connections, lost }: CaptureRow): string[] {
  const losses = lossTexts(lost);
  return [
    ...(losses.length === 0 ? [] : [`Lost: ${losses.join(', ')}`]),
    ...(connections.tls === 0 ? [] : [`Not decrypted: ${many(connections.tls, 'TLS connection')} (see --keylog)`]),
  ];
}

/** DescribeConfigs requests by client. */
export function clientTable(rows: readonly ClientRow[], cells: Cells): Table {
  return {
    title: 'DescribeConfigs by client',
    columns: [
      { heading: 'client' },
      { heading: 'software' },
      { heading: 'principal', isExtra: true },
      { heading: 'address', isExtra: true },
      { heading: 'requests', isNumber: true },
      { heading: 'per min', isNumber: true },
      { heading: 'received', isNumber: true },
      { heading: 'resources/request', isNumber: true, isExtra: true },
      { heading: 'all keys', isNumber: true, isExtra: true },
      { heading: 'versions', isExtra: true },
      { heading: '' },
    ],
    footers: cells.listFirst(rows),
    rows: rows.map((row) => [
      cells.orUnknown(row.clientId),
      cells.muted(row.software?.map(({ name, version }) => `${name.replace(/^apache-kafka-/, '')} ${version}`).join(', ') ?? '-'),
      cells.plain(row.principals.map((principal) => principal?.replace(/^User:/, '') ?? '?').join(', ')),
      cells.muted(row.addresses.join(', ')),
      cells.plain(countText(row.requests)),
      cells.plain(rateText(row)),
      cells.muted(bytesText(row.responseBytes)),
      cells.muted(row.resourcesPerRequest ?? '-'),
      cells.muted(row.allKeysShare === null ? '-' : `${Math.round(row.allKeysShare * 100)} %`),
      cells.muted(
        Object.keys(row.versions)
          .map((version) => `v${version}`)
          .join(' '),
      ),
      row.storm ? cells.bad('STORM') : cells.muted(''),
    ]),
  };
}

/** Requests per minute. Not shown for less than a minute, where the rate would exceed the number of requests actually sent. */
function rateText({ requests, requestsPerMinute }: ClientRow): string {
  return requestsPerMinute === null || requestsPerMinute > requests ? '-' : countText(Math.round(requestsPerMinute));
}

/** Request counts and latency by API, the most frequent first. */
export function apiTable(rows: readonly ApiRow[], cells: Cells): Table {
  const frequent = [...rows].sort((one, other) => other.requests - one.requests);
  const time = (latency: Percentiles | null, which: keyof Percentiles) => cells.muted(latency === null ? '-' : millisText(latency[which]));
  return {
    title: 'Requests and latency',
    columns: [
      { heading: 'API' },
      { heading: 'requests', isNumber: true },
      { heading: 'no response', isNumber: true },
      { heading: 'errors', isNumber: true },
      { heading: 'p50', isNumber: true },
      { heading: 'p95', isNumber: true },
      { heading: 'p99', isNumber: true, isExtra: true },
      { heading: 'max', isNumber: true, isExtra: true },
      { heading: 'broker p50', isNumber: true, isExtra: true },
      { heading: 'sent', isNumber: true, isExtra: true },
      { heading: 'received', isNumber: true, isExtra: true },
    ],
    footers: cells.listFirst(frequent),
    rows: frequent.map((row) => [
      cells.plain(row.apiName),
      cells.plain(countText(row.requests)),
      // Not marked as bad: it includes acks=0, and requests in flight when the capture ended.
      cells.muted(countText(row.requests - row.answered)),
      row.errors === null ? cells.muted('') : countCell(row.errors - (row.routineErrors ?? 0), cells),
      time(row.latencyMs, 'p50'),
      time(row.latencyMs, 'p95'),
      time(row.latencyMs, 'p99'),
      time(row.latencyMs, 'max'),
      time(row.atBrokerMs, 'p50'),
      cells.muted(bytesText(row.requestBytes)),
      cells.muted(bytesText(row.responseBytes)),
    ]),
  };
}

function countCell(count: number, cells: Cells): Cell {
  return count === 0 ? cells.muted(0) : cells.bad(countText(count));
}
