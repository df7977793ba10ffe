import { indexed, maxOf, type NonEmpty, sumOf } from '../../../base/collections.ts';
import type { Section } from '../../../contract/description.ts';
import { message, plain } from '../../../contract/message.ts';
import { apiKeysOf } from '../../../protocol/schema/api-keys.ts';
import type { Connection } from '../../entities/connections.ts';
import * as say from '../../findings/say.ts';
import type { Client } from '../../model/clients.ts';
import type { CoarseLatency } from '../../model/coarse-latency.ts';
import type { ApiUsage } from '../../model/details/request-log.ts';
import { connectionsLeftOpen } from './connection-section.ts';
import type { PageFacts } from './page-facts.ts';
import { type Column, millis, name, size, table } from './table.ts';

/** Every client sends these, so they are the first to go from a full page. */
const setupApis = apiKeysOf(
  'ApiVersions',
  'SaslHandshake',
  'SaslAuthenticate',
  'FindCoordinator',
  'GetTelemetrySubscriptions',
  'PushTelemetry',
);
/** The median of fewer intervals is no rhythm. */
const MIN_REQUESTS_FOR_INTERVAL = 3;

function percentilesOf(usages: NonEmpty<ApiUsage>, pick: (usage: ApiUsage) => CoarseLatency) {
  return usages
    .map(pick)
    .reduce((one, other) => one.joined(other))
    .percentiles();
}

/** The columns that count requests and bytes, for a row of any subject. */
export function volumeColumns<Item>(usagesOf: (item: Item) => readonly ApiUsage[]): Column<Item>[] {
  const sum = (item: Item, member: 'requests' | 'requestBytes' | 'responseBytes') => sumOf(usagesOf(item), (usage) => usage[member]);
  return [
    { heading: 'requests', of: (item) => sum(item, 'requests') },
    { heading: 'to broker', of: (item) => size(sum(item, 'requestBytes')), isNumber: true },
    { heading: 'from broker', of: (item) => size(sum(item, 'responseBytes')), isNumber: true },
  ];
}

export function requestSection(facts: PageFacts, usages: readonly ApiUsage[], clients: readonly Client[] = []): Section {
  const count = (same: readonly ApiUsage[]) => sumOf(same, ({ requests }) => requests);
  const byApi = [...indexed(usages, ({ origin }) => origin.apiKey).values()].sort((one, other) => count(other) - count(one));
  const versions = (same: readonly ApiUsage[]) =>
    plain([...new Set(same.flatMap((usage) => usage.versions))].sort((one, other) => one - other).join());
  const unanswered = (same: readonly ApiUsage[]) => sumOf(same, (usage) => usage.unanswered);
  const latency = (same: NonEmpty<ApiUsage>) => percentilesOf(same, (usage) => usage.latency);
  const interval = (same: NonEmpty<ApiUsage>) =>
    maxOf(same, ({ requests }) => requests) < MIN_REQUESTS_FOR_INTERVAL ? null : percentilesOf(same, ({ intervals }) => intervals)?.p50;
  const listings = clients
    .flatMap((client) => facts.details.requests.listings.get(client) ?? [])
    .filter(({ first, latest }) => first.topics !== latest.topics);
  const section = table(
    facts,
    'Requests',
    byApi,
    [
      { heading: 'API', of: (same) => message`${say.api(same[0].origin.apiKey)} v${versions(same)}` },
      { heading: 'count', of: count },
      clients.length > 0 && { heading: 'every', of: (same) => millis(interval(same)), isNumber: true },
      { heading: 'latency', of: (same) => millis(latency(same)?.p50), isNumber: true },
      { heading: 'slowest', of: (same) => millis(latency(same)?.max), isNumber: true },
      { heading: 'no response', of: (same) => unanswered(same) || null },
      { heading: 'sent', of: (same) => size(sumOf(same, ({ requestBytes }) => requestBytes)), isNumber: true, isExtra: true },
      { heading: 'received', of: (same) => size(sumOf(same, ({ responseBytes }) => responseBytes)), isNumber: true, isExtra: true },
    ],
    {
      note: plain(usages.length === 0 ? 'none seen' : clients.length > 0 ? '"every" and "latency" are medians' : '"latency" is the median'),
      weightOf: (same) =>
        unanswered(same) > 0 || (latency(same)?.max ?? 0) > 1000 ? 1e9 : setupApis.has(same[0].origin.apiKey) ? 0 : count(same),
      facts: listings.map(
        ({ first, latest }) =>
          message`Metadata for all topics listed ${say.counted(first.topics, 'topic')} at ${facts.when(first.origin.last)}, and ${latest.topics} at ${facts.when(latest.origin.last)}`,
      ),
    },
  );
  return { ...section, isBackground: true };
}

/** The busiest first. `usages` and `connections` are those at the brokers in question. */
export function clientSection(
  facts: PageFacts,
  clients: readonly Client[],
  usages: readonly ApiUsage[],
  connections: readonly Connection[],
): Section {
  const byClient = indexed(usages, ({ origin }) => origin.client);
  const connectionsOf = indexed(connections, (each) => facts.clientOf(each));
  const rows = clients.map((client) => {
    const [own = [], all = []] = [byClient.get(client), connectionsOf.get(client)];
    return { client, own, all, requests: sumOf(own, ({ requests }) => requests) };
  });
  type Row = (typeof rows)[number];
  const mostly = ({ own }: Row) =>
    [...indexed(own, ({ origin }) => origin.apiKey)]
      .map(([apiKey, same]) => [apiKey, sumOf(same, ({ requests }) => requests)] as const)
      .sort(([, one], [, other]) => other - one)[0];
  return table(
    facts,
    'Clients',
    rows.sort((one, other) => other.requests - one.requests),
    [
      { heading: 'client', of: ({ client }) => (client.id ? name('client', client.id) : plain('(no id)')) },
      { heading: 'host', of: ({ client }) => say.host(client.host) },
      ...volumeColumns(({ own }: Row) => own),
      { heading: 'connections', of: ({ all }) => all.length },
      {
        heading: 'still open',
        of: ({ all }) => connectionsLeftOpen(facts, all).length,
        isExtra: true,
      },
      { heading: 'mostly', of: (row) => (row.own.length === 0 ? null : say.api(mostly(row)?.[0] ?? 0)), isExtra: true },
    ],
    { note: rows.length === 0 ? plain('none seen') : undefined, weightOf: ({ requests, all }) => requests + all.length },
  );
}

/** The client that sent the most requests; none if there are none. */
export function busiestClient(usages: readonly ApiUsage[]): Client[] {
  const counts = Array.from(
    indexed(usages, ({ origin }) => origin.client),
    ([client, own]) => ({ client, count: sumOf(own, ({ requests }) => requests) }),
  );
  return counts
    .sort((one, other) => other.count - one.count)
    .slice(0, 1)
    .map(({ client }) => client);
}
