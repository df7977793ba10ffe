import { groupBy, groupByFields, maxOf, type NonEmpty, sumOf, unique } from '../../../base/collections.ts';
import { apiKeysOf } from '../../../protocol/schema/api-keys.ts';
import type { Client, RequestInfo } from '../../../request/request-info.ts';
import type { Section } from '../../../wording/description.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { brokerAt } from '../../entities/brokers.ts';
import type { Connection } from '../../entities/connections.ts';
import type { Flow } from '../../entities/topics.ts';
import { requestsOverdue } from '../../inference/brokers/waits.ts';
import { type ApiCounts, apiOutweighingRecords } from '../../inference/requests/main-api.ts';
import { isLongLived } from '../../model/clients.ts';
import { RequestIntervals } from '../../model/details/request-intervals.ts';
import type { ApiUsage } from '../../model/details/request-log.ts';
import { preparingApis } from '../../model/life-cycle.ts';
import { memoized } from '../../model/model.ts';
import { SparseTimeHistogram } from '../../model/percentiles.ts';
import { missingResponses } from '../../model/requests.ts';
import * as say from '../../wording/say.ts';
import { byService, serviceCell } from '../../wording/services.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { ABNORMAL, after, type Column, type List, listOf, millis, name, size, table, topicName, topRowsOf } from '../shared/table.ts';
import { behaviourSentences } from './behaviour-sentences.ts';
import { connectionColumn, connectionsLeftOpen } from './connection-section.ts';

/** Every client sends these when it connects, so their interval says nothing. */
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

/** Null if there are no requests, or if the capture missed their responses. */
function responseBytesOf(usages: readonly ApiUsage[]): number | null {
  const bytes = sumOf(usages, ({ responseBytes }) => responseBytes);
  return usages.length === 0 || (bytes === 0 && usages.some(({ notCaptured }) => notCaptured > 0)) ? null : bytes;
}

/** The columns that count requests and bytes, for a row of any subject. */
export function volumeColumns<Item>(usagesOf: (item: Item) => readonly ApiUsage[]): Column<Item>[] {
  const sum = (item: Item, member: 'requests' | 'requestBytes') =>
    usagesOf(item).length === 0 ? null : sumOf(usagesOf(item), (usage) => usage[member]);
  return [
    { heading: 'requests', of: (item) => sum(item, 'requests') },
    { heading: 'to broker', of: (item) => size(sum(item, 'requestBytes')), isNumber: true, isExtra: true },
    { heading: 'from broker', of: (item) => size(responseBytesOf(usagesOf(item))), isNumber: true },
  ];
}

export function requestSection(facts: ScopeFacts, usages: readonly ApiUsage[], isOfClient: boolean): Section {
  if (usages.length === 0) return { title: 'Requests', absent: 'requests' };
  const byApi = Array.from(groupBy(usages, ({ request }) => request.apiKey).values(), (same) => apiTotals(facts, same));
  return table(
    facts,
    'Requests',
    byApi.sort((one, other) => other.requests - one.requests),
    [
      { heading: 'API', of: ({ apiKey, versions }) => message`${say.api(apiKey)} v${literal(versions.join())}` },
      { heading: 'count', of: ({ requests }) => requests },
      isOfClient && { heading: 'p50 interval', of: ({ interval }) => millis(interval), isNumber: true },
      { heading: 'p50 latency', of: ({ latency }) => millis(latency?.p50), isNumber: true },
      { heading: 'slowest', of: ({ latency }) => millis(latency?.max), isNumber: true },
      { heading: 'no response', of: ({ unanswered }) => unanswered, isRare: true },
      { heading: 'in flight', of: ({ inFlight }) => inFlight, isRare: true, isExtra: true },
      { heading: 'not captured', of: ({ notCaptured }) => notCaptured, isRare: true },
      { heading: 'sent', of: ({ requestBytes }) => size(requestBytes), isNumber: true, isExtra: true },
      { heading: 'received', of: ({ receivedBytes }) => size(receivedBytes), isNumber: true, isExtra: true },
    ],
    {
      note: byApi.some(({ inFlight }) => inFlight > 0) ? literal('"in flight": the capture ended before the response') : undefined,
      weightOf: ({ requests, unanswered }) => requests + (unanswered > 0 ? ABNORMAL : 0),
      facts: isOfClient ? behaviourSentences(facts, usages) : [],
    },
  );
}

function apiCounts(usages: NonEmpty<ApiUsage>): ApiCounts {
  return {
    apiKey: usages[0].request.apiKey,
    requests: sumOf(usages, ({ requests }) => requests),
    requestBytes: sumOf(usages, ({ requestBytes }) => requestBytes),
    responseBytes: sumOf(usages, ({ responseBytes }) => responseBytes),
  };
}

const overdueByClient = memoized((model) => groupBy(requestsOverdue(model), ({ client }) => client));

/** The overdue requests with the client, server and API of this one. */
function overdueCount({ model, scope }: ScopeFacts, { client, server, apiKey }: RequestInfo): number {
  const own = overdueByClient(model).get(client) ?? [];
  return own.filter((each) => each.server === server && each.apiKey === apiKey && scope.overlaps(each.sentAt)).length;
}

/** `usages` are of one API. The numbers are those of its row in `summary`. */
function apiTotals(facts: ScopeFacts, usages: NonEmpty<ApiUsage>) {
  const { apiKey } = usages[0].request;
  const missing = usages.map((usage) => missingResponses(usage, usage.inFlight === 0 ? 0 : overdueCount(facts, usage.request)));
  const latency = SparseTimeHistogram.percentilesOf(usages.map((each) => each.latency));
  const byClient = groupBy(usages, ({ request }) => request.client);
  const mostOfOneClient = maxOf([...byClient.values()], (own) => sumOf(own, ({ requests }) => requests));
  const isPeriodic = !setupApis.has(apiKey) && mostOfOneClient >= MIN_REQUESTS_FOR_INTERVAL;
  const intervals = [...byClient.keys()].flatMap((client) => facts.details.behaviours.get(client)?.intervals.get(apiKey) ?? []);
  return {
    ...apiCounts(usages),
    receivedBytes: responseBytesOf(usages),
    versions: [...new Set(usages.flatMap(({ versions }) => versions))].sort((one, other) => one - other),
    unanswered: sumOf(missing, ({ unanswered }) => unanswered),
    inFlight: sumOf(missing, ({ inFlight }) => inFlight),
    notCaptured: sumOf(missing, ({ notCaptured }) => notCaptured),
    latency,
    interval: isPeriodic ? RequestIntervals.summaryOf(intervals)?.p50 : null,
  };
}

/** The busiest first. `usages` are those at the brokers in question; an index has no `connections`. */
export function clientSection(
  facts: ScopeFacts,
  clients: readonly Client[],
  usages: readonly ApiUsage[],
  connections: readonly Connection[] | null,
): Section {
  if (clients.length === 0) return { title: 'Clients', absent: 'clients' };
  const byClient = groupBy(usages, ({ request }) => request.client);
  const usagesOf = (client: Client) => byClient.get(client) ?? [];
  const byOwner = groupBy(connections ?? [], (each) => facts.clientOf(each));
  // Short-lived clients share a series, which doesn't know whose connections it dropped.
  const lacksConnections = (client: Client) => !isLongLived(client) && facts.model.network.withDroppedConnections.has(client);
  const flows = groupBy(connections ? [] : facts.flows, ({ request }) => request.client);
  const rows = clientsOrServices(facts, clients, usagesOf).map((row) => {
    const own = row.clients.flatMap(usagesOf);
    const opened = row.clients.flatMap((client) => byOwner.get(client) ?? []);
    return { ...row, own, opened, requests: sumOf(own, ({ requests }) => requests) };
  });
  return table(
    connections ? topRowsOf(facts, rows.length) : facts,
    'Clients',
    rows.sort((one, other) => other.requests - one.requests),
    [
      { heading: 'client', of: ({ cell }) => cell(), isName: true },
      {
        heading: 'host',
        of: ({ clients }) => hostsCell(clients),
        isName: true,
        ifSame: (host, { clients }) => (clients.length === 1 ? message`all on ${host}` : null),
      },
      ...volumeColumns(({ own }: (typeof rows)[number]) => own),
      connections !== null &&
        connectionColumn(
          'connections',
          ({ opened }) => opened,
          ({ clients }) => clients.some(lacksConnections),
        ),
      {
        heading: 'main work',
        of: ({ clients, own }) => mainWork(largestFlow(clients.flatMap((client) => flows.get(client) ?? [])), own),
        isExtra: connections !== null,
      },
      connections !== null && {
        ...connectionColumn('still open', ({ opened }: (typeof rows)[number]) => connectionsLeftOpen(facts, opened)),
        isExtra: true,
      },
    ],
    { weightOf: ({ requests, opened }) => requests + opened.length },
  );
}

/** `10.0.0.9`, or `4 hosts` */
function hostsCell(clients: NonEmpty<Client>): Message {
  const { length } = unique(clients, ({ host }) => host);
  return length > 1 ? say.pluralize(length, 'host') : say.host(clients[0].host);
}

/** Each client by itself, or each service if the clients don't fit the table. An instance with another main API keeps its own row. */
function clientsOrServices({ model, style }: ScopeFacts, clients: readonly Client[], usagesOf: (client: Client) => readonly ApiUsage[]) {
  const single = (client: Client) => ({
    clients: [client] as NonEmpty<Client>,
    cell: () => (client.id ? name('client', client.id) : literal('(no id)')),
  });
  if (clients.length <= style.maxRows) return clients.map(single);
  return groupByFields(clients, (client) => [outweighingApi(usagesOf(client))])
    .flatMap((alike) => byService(model, alike, (client) => client))
    .map((service) =>
      service.clients.length === 1
        ? single(service.clients[0])
        : { clients: service.clients, cell: () => serviceCell(model, { clients: service.clients, name: service.id }) },
    );
}

function outweighingApi(usages: readonly ApiUsage[]): number | undefined {
  return apiOutweighingRecords(Array.from(groupBy(usages, ({ request }) => request.apiKey).values(), apiCounts))?.apiKey;
}

/** Admin tools send this before their actual request. */
const clusterLookups = apiKeysOf('DescribeCluster');
const verbs = { producer: 'wrote', consumer: 'read', follower: 'replicated' } as const;

/** One of the flows of that role and topic which have the most bytes together. */
function largestFlow(flows: readonly Flow[]): Flow | undefined {
  const byWork = groupBy(flows, ({ role, topic }) => `${role} ${topic.serial}`);
  const totals = Array.from(byWork.values(), (same) => ({ flow: same[0], bytes: sumOf(same, ({ bytes }) => bytes) }));
  return totals.sort((one, other) => other.bytes - one.bytes)[0]?.flow;
}

/** An API that outweighs a client's records, or else its largest flow, or else the APIs that it used most often. */
function mainWork(largest: Flow | undefined, usages: readonly ApiUsage[]): List | Message | null {
  const main = outweighingApi(usages);
  if (main !== undefined) return say.api(main);
  if (largest !== undefined)
    return message`${verbs[largest.role]} ${largest.topic.isUnnamed ? 'an unnamed topic' : topicName(largest.topic)}`;
  const byApi = groupBy(usages, ({ request }) => request.apiKey);
  const countOf = (apiKey: number) => sumOf(byApi.get(apiKey) ?? [], ({ requests }) => requests);
  const all = [...byApi.keys()];
  const work = all.filter((apiKey) => !preparingApis.has(apiKey));
  const candidates = [work.filter((apiKey) => !clusterLookups.has(apiKey)), work, all].find(({ length }) => length > 0);
  if (candidates === undefined) return null;
  const most = maxOf(candidates, countOf);
  return listOf(candidates.filter((apiKey) => countOf(apiKey) === most).map(say.api));
}

/** The client that sent the most requests; none if there are none. */
export function busiestClient(usages: readonly ApiUsage[]): Client[] {
  const counts = Array.from(
    groupBy(usages, ({ request }) => request.client),
    ([client, own]) => ({ client, count: sumOf(own, ({ requests }) => requests) }),
  );
  return counts
    .sort((one, other) => other.count - one.count)
    .slice(0, 1)
    .map(({ client }) => client);
}

/** How a client's requests are spread over the brokers; left out for one broker without a rack. */
export function destinationSection(facts: ScopeFacts, usages: readonly ApiUsage[]): Section {
  const byBroker = groupBy(usages, ({ request }) => brokerAt(facts.model, request.server));
  const rows = Array.from(byBroker, ([broker, own]) => ({ broker, own, rack: facts.brokers.rackOf(broker) }));
  const isShown = rows.length > 1 || (facts.brokers.members.length > 1 && rows.some(({ rack }) => rack !== null));
  return table(
    facts,
    'Brokers',
    isShown ? rows.sort((one, other) => Number(one.broker.nodeId) - Number(other.broker.nodeId)) : [],
    [
      { heading: 'server', of: ({ broker }) => say.broker(broker) },
      { heading: 'rack', of: ({ rack }) => (rack === null ? null : name('text', rack)), ifSame: after('all in rack') },
      ...volumeColumns(({ own }: (typeof rows)[number]) => own),
    ],
    { weightOf: ({ own }) => sumOf(own, ({ requestBytes, responseBytes }) => requestBytes + responseBytes) },
  );
}
