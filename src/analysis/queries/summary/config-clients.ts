import { groupBy, groupByFields, maxOf, type NonEmpty, sumOf } from '../../../base/collections.ts';
import type { ClientRow } from '../../../contract/rows.ts';
import { compareTimes, type PacketNames } from '../../../request/instants.ts';
import { messageText, withMessages } from '../../../wording/message.ts';
import { type ClientOnHost, countedServiceId, serviceId, serviceKey } from '../../../wording/service-name.ts';
import type { ServiceClientRow } from '../../../wording/service-rows.ts';
import type { ConfigClient } from '../../model/configs/config-client.ts';
import type { Model } from '../../model/model.ts';
import { knownIds, shouldGroupByService } from '../../names/services.ts';
import type { Scope } from '../../scope/scope.ts';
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
  const usagesByRow = groupBy(usages, (usage) => {
    // As a key, the object equals no other key.
    if (hasStorm(usage)) return usage;
    return serviceKey(usage.id);
  });
  return Array.from(usagesByRow.values(), (instances) => serviceRow(model, instances, options));
}

function serviceRow(model: Model, instances: NonEmpty<ClientUsage>, options: ClientRowOptions): ClientRow {
  const countsPerCluster = instances.flatMap((instance) => instance.countsPerCluster);
  const totals = clientRow({ id: instances[0].id, countsPerCluster }, options);
  if (instances.length === 1) return totals;

  // These requests are counted by client id, so the instances have no host.
  const clients = instances.map(({ id }) => ({ id, host: '' })) as NonEmpty<ClientOnHost>;
  const label = countedServiceId(clients, knownIds(model));
  // The pattern is an argument for `--client-id`, so it has the raw value, without quotes.
  const pattern = messageText(serviceId(clients, knownIds(model)), ({ value }) => value);
  const row: ServiceClientRow = { ...totals, service: messageText(label), pattern };
  return withMessages(row, { service: label });
}

/** Counts are summed over all clusters. The busiest minute and storms are judged for each cluster alone, as the finding on storms does. */
function clientRow(usage: ClientUsage, { captureSeconds, packets }: ClientRowOptions): ClientRow {
  const { id: clientId, countsPerCluster } = usage;
  const sum = (countOf: (counts: ConfigClient) => number) => sumOf(countsPerCluster, countOf);
  const requests = sum((counts) => counts.requests);
  const resources = sum((counts) => counts.resources);
  const decodedRequests = sum((counts) => counts.decoded);
  const resourcesWithAllKeys = sum((counts) => counts.allKeys);
  const requestsWithVersion = (version: string) => sum((counts) => counts.versions[version] ?? 0);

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
    connections: sum((counts) => counts.connections),
    requests,
    answered: sum((counts) => counts.answered),
    versions: Object.fromEntries(versions.map((version) => [version, requestsWithVersion(version)])),
    requestsPerMinute: captureSeconds === null ? null : ratio(requests * 60, captureSeconds, AVERAGE_DECIMALS),
    mostIn60Seconds: peakRequests === 0 ? null : peakRequests,
    resourcesPerRequest: ratio(resources, decodedRequests, AVERAGE_DECIMALS),
    allKeysShare: ratio(resourcesWithAllKeys, resources, SHARE_DECIMALS),
    requestBytes: sum((counts) => counts.requestBytes),
    responseBytes: sum((counts) => counts.responseBytes),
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
