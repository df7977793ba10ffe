import { groupBy, groupByFields, maxOf, type NonEmpty, sumOf } from '../../../base/collections.ts';
import type { ClientRow } from '../../../contract/rows.ts';
import { compareTimes, type PacketNames } from '../../../request/instants.ts';
import { messageText, withMessages } from '../../../wording/message.ts';
import { type ClientOnHost, countedServiceId, serviceId, serviceKey } from '../../../wording/service-name.ts';
import type { ServiceClientRow } from '../../../wording/service-rows.ts';
import type { Model } from '../../model/model.ts';
import type { ConfigClient, RequestCounts } from '../../model/requests.ts';
import type { Scope } from '../../scope/scope.ts';
import { knownIds, shouldGroupByService } from '../../wording/services.ts';
import { ratio } from './ratio.ts';

// A service is an application whose instances have similar client ids. Folding puts those instances into one row. A storm is an excessive
// rate of DescribeConfigs requests from one client id to one cluster.

/** A table of this many client ids is short enough without folding them into services. */
const MAX_UNFOLDED_CLIENTS = 3;

const AVERAGE_DECIMALS = 2;
const SHARE_DECIMALS = 4;

interface ClientRowOptions {
  readonly captureSeconds: number | null;
  readonly packets: PacketNames;
  /** The instances of a service may share a row. */
  readonly isFolded: boolean;
}

/** The DescribeConfigs requests of one client id. */
interface ClientUsage {
  readonly id: string | null;
  readonly countsPerCluster: readonly ConfigClient[];
}

/** One row for each client id that sent DescribeConfigs requests, the busiest first. */
export function clientRows({ model, filteredCounts }: Scope, options: ClientRowOptions): ClientRow[] {
  const entriesById = groupBy(filteredCounts.requests.requests.configClients, ([clientId]) => clientId);
  const usages = Array.from(entriesById, ([id, entries]) => ({ id, countsPerCluster: entries.map(([, counts]) => counts) }));

  const foldsServices = options.isFolded && shouldGroupByService(model, usages.length, MAX_UNFOLDED_CLIENTS);
  const rows = foldsServices ? serviceRows(model, usages, options) : usages.map((usage) => clientRow(usage, options));
  return rows.sort((one, other) => other.requests - one.requests);
}

/** One row for each service, except that an instance with a storm of requests keeps its own. */
function serviceRows(model: Model, usages: readonly ClientUsage[], options: ClientRowOptions): ClientRow[] {
  const usagesByRow = groupBy(usages, (usage) => (hasStorm(usage) ? usage : serviceKey(usage.id)));
  return Array.from(usagesByRow.values(), (instances) => serviceRow(model, instances, options));
}

function serviceRow(model: Model, instances: NonEmpty<ClientUsage>, options: ClientRowOptions): ClientRow {
  const countsPerCluster = instances.flatMap((instance) => instance.countsPerCluster);
  const totals = clientRow({ id: instances[0].id, countsPerCluster }, options);
  if (instances.length === 1) return totals;

  // These requests are counted by client id, so the instances have no host.
  const clients = instances.map(({ id }) => ({ id, host: '' })) as NonEmpty<ClientOnHost>;
  const service = countedServiceId(clients, knownIds(model));
  const pattern = serviceId(clients, knownIds(model));
  // `service` is the label of the row. `pattern` is for `--client-id`, so it is built from the raw values, without formatting.
  const row: ServiceClientRow = { ...totals, service: messageText(service), pattern: messageText(pattern, ({ value }) => value) };
  return withMessages(row, { service });
}

/** Counts are summed over all clusters. The busiest minute and storms are judged for each cluster alone, as the finding on storms does. */
function clientRow(usage: ClientUsage, { captureSeconds, packets }: ClientRowOptions): ClientRow {
  const { id: clientId, countsPerCluster } = usage;
  const sum = (member: 'connections' | 'decoded' | 'resources' | 'allKeys' | keyof RequestCounts) =>
    sumOf(countsPerCluster, (counts) => counts[member]);
  const requestsWithVersion = (version: string) => sumOf(countsPerCluster, (counts) => counts.versions[version] ?? 0);

  const software = distinct(countsPerCluster.flatMap((counts) => counts.software));
  const versions = distinct(countsPerCluster.flatMap((counts) => Object.keys(counts.versions)));
  const [firstPacket] = countsPerCluster.flatMap(({ first }) => first ?? []).sort(compareTimes);
  const peakRequests = maxOf(countsPerCluster, ({ busiest }) => busiest.most ?? 0);

  return {
    type: 'client',
    clientId,
    software: software.length === 0 ? null : software,
    addresses: distinct(countsPerCluster.flatMap(({ addresses }) => [...addresses])),
    principals: distinct(countsPerCluster.flatMap(({ principals }) => principals)),
    connections: sum('connections'),
    requests: sum('requests'),
    answered: sum('answered'),
    versions: Object.fromEntries(versions.map((version) => [version, requestsWithVersion(version)])),
    requestsPerMinute: captureSeconds === null ? null : ratio(sum('requests') * 60, captureSeconds, AVERAGE_DECIMALS),
    mostIn60Seconds: peakRequests === 0 ? null : peakRequests,
    // Resources are counted only in fully `decoded` requests. `allKeys` counts the resources for which all keys were requested.
    resourcesPerRequest: ratio(sum('resources'), sum('decoded'), AVERAGE_DECIMALS),
    allKeysShare: ratio(sum('allKeys'), sum('resources'), SHARE_DECIMALS),
    requestBytes: sum('requestBytes'),
    responseBytes: sum('responseBytes'),
    storm: hasStorm(usage),
    ...(firstPacket === undefined ? { packet: null } : packets.ref(firstPacket)),
  };
}

function hasStorm({ countsPerCluster }: ClientUsage): boolean {
  return countsPerCluster.some(({ isStorm }) => isStorm);
}

/** Compares by value, so it also removes equal objects. */
function distinct<Item>(items: readonly Item[]): Item[] {
  return groupByFields(items, (item) => item).map(([item]) => item);
}
