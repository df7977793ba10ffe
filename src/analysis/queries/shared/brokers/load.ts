// A service is a set of clients that are instances of one application, such as `cart-1` and `cart-2`. A share is what one service
// contributes to a measure with one API, such as the response bytes of the Fetch requests of `cart-*`.

import { groupBy, type NonEmpty, sumOf } from '../../../../base/collections.ts';
import type { LoadMeasure, LoadRow } from '../../../../contract/load-row.ts';
import { FETCH } from '../../../../protocol/schema/api-keys.ts';
import { apiNameOf } from '../../../../protocol/schema/enums.ts';
import type { Client } from '../../../../request/request-info.ts';
import { countClients } from '../../../../wording/client-count.ts';
import { type Message, message, messageText, withMessages } from '../../../../wording/message.ts';
import type { Model } from '../../../model/model.ts';
import type { ClientLoad } from '../../../model/requests/requests.ts';
import * as say from '../../../names/say.ts';
import { byService, type ClientService, consumerName, serviceKeyOfClient } from '../../../names/services.ts';
import type { Scope } from '../../../scope/scope.ts';
import { hostText } from '../tables/host-text.ts';

const MEASURES: readonly LoadMeasure[] = ['requests', 'requestBytes', 'responseBytes', 'newConnections'];
const SHARES_PER_MEASURE = 10;
const LISTED_CLIENTS = 20;
/** An instance is dominant, and is named in the row, if its amount is over this many times that of all other instances together. */
const DOMINANCE_FACTOR = 3;

/** The load of one service with one API. */
interface Share {
  readonly clientLoads: readonly ClientLoad[];
  /** Null for the measure `newConnections`, which belongs to no API. */
  readonly apiKey: number | null;
  readonly amount: number;
}

/** What one instance of a service contributes to a share. */
interface InstanceLoad {
  readonly client: Client;
  readonly amount: number;
}

/** The largest shares of each measure, by service and API. */
export function loadRows({ model, filteredCounts }: Scope): LoadRow[] {
  const allLoads = [...filteredCounts.requests.requests.byClient.values()];
  // A client with a node id is a broker. Its load is replication, and is not part of the total.
  const followerLoads = allLoads.filter(({ client }) => client.nodeId !== null);
  const clientLoads = allLoads.filter(({ client }) => client.nodeId === null);
  const loadsPerService = [...groupBy(clientLoads, ({ client }) => serviceKeyOfClient(model, client)).values()];
  const clientCount = countClients(clientLoads.map(({ client }) => client));

  return MEASURES.flatMap((measure) => {
    const total = totalOf(clientLoads, measure);
    const replication = totalOf(followerLoads, measure);

    return largestShares(loadsPerService, measure).map((share, index) => {
      const { apiKey, amount } = share;
      const instances = contributingInstances(share, measure);
      const service = withHost(shareName(model, share, instances), instances, amount);

      const row: LoadRow = {
        type: 'load',
        measure,
        rank: index + 1,
        service: messageText(service),
        apiKey,
        apiName: apiKey === null ? null : apiNameOf(apiKey),
        amount,
        share: Number((amount / total).toFixed(4)),
        total,
        replication,
        requests: amountsByApi(share.clientLoads, 'requests').get(apiKey) ?? null,
        instances: instances.slice(0, LISTED_CLIENTS).map(instanceFields),
        instanceCount: instances.length,
        totalClients: clientLoads.length,
        totalClientIds: clientCount.ids,
        totalHosts: clientCount.hosts,
        ...(clientCount.isLowerBound && { isLowerBound: true }),
      };
      return withMessages(row, { service });
    });
  });
}

/** Inserts each share into a short sorted list instead of sorting them all, since there may be tens of thousands of services. */
function largestShares(loadsPerService: readonly (readonly ClientLoad[])[], measure: LoadMeasure): Share[] {
  const largest: Share[] = [];
  for (const clientLoads of loadsPerService) {
    for (const [apiKey, amount] of amountsByApi(clientLoads, measure)) {
      const insertionIndex = largest.findLastIndex((share) => share.amount >= amount) + 1;
      const isAmongLargest = insertionIndex < SHARES_PER_MEASURE;
      if (amount === 0 || !isAmongLargest) continue;

      largest.splice(insertionIndex, 0, { clientLoads, apiKey, amount });
      largest.length = Math.min(largest.length, SHARES_PER_MEASURE);
    }
  }
  return largest;
}

/** The instances that used the share's API, the busiest first. There is at least one, since no share is 0. */
function contributingInstances({ clientLoads, apiKey }: Share, measure: LoadMeasure): NonEmpty<InstanceLoad> {
  return clientLoads
    .map((load) => ({ client: load.client, amount: amountOf(load, measure, apiKey) }))
    .filter(({ amount }) => amount > 0)
    .sort((one, other) => other.amount - one.amount) as NonEmpty<InstanceLoad>;
}

function instanceFields({ client, amount }: InstanceLoad) {
  return { clientId: client.id, client: hostText(client.host), amount };
}

function amountOf({ apis, newConnections }: ClientLoad, measure: LoadMeasure, apiKey: number | null): number {
  if (measure === 'newConnections' || apiKey === null) return newConnections;
  return apis.get(apiKey)?.[measure] ?? 0;
}

function totalOf(loads: readonly ClientLoad[], measure: LoadMeasure): number {
  return sumOf([...amountsByApi(loads, measure).values()], (amount) => amount);
}

/** The sums of a measure by API key. Connections have the key null. */
function amountsByApi(loads: readonly ClientLoad[], measure: LoadMeasure): Map<number | null, number> {
  if (measure === 'newConnections') return new Map([[null, sumOf(loads, ({ newConnections }) => newConnections)]]);

  const sums = new Map<number | null, number>();
  for (const { apis } of loads) {
    for (const [apiKey, counts] of apis) sums.set(apiKey, (sums.get(apiKey) ?? 0) + counts[measure]);
  }
  return sums;
}

/** The name of the service, followed by `, mostly 10.0.0.8` if one instance stands out. */
function shareName(model: Model, { apiKey, amount }: Share, instances: NonEmpty<InstanceLoad>): Message {
  // All the instances belong to one service, so grouping them only serves to get its name.
  const [service] = byService(model, instances, ({ client }) => client) as NonEmpty<ClientService<InstanceLoad>>;
  const name = apiKey === FETCH ? consumerName(model, service) : service.name;
  if (!hasDominantInstance(instances, amount)) return name;

  const [{ client }, ...others] = instances;
  const isIdShared = others.some((other) => other.client.id === client.id);
  return message`${name}, mostly ${isIdShared ? say.host(client.host) : say.client(client)}`;
}

/** Adds the host of a single client, or of the instance that stands out, unless the name has a host already. */
function withHost(name: Message, instances: NonEmpty<InstanceLoad>, serviceAmount: number): Message {
  const hasHost = name.some((part) => typeof part !== 'string' && part.kind === 'host');
  const namesOneClient = instances.length === 1 || hasDominantInstance(instances, serviceAmount);
  return namesOneClient && !hasHost ? message`${name} on ${say.host(instances[0].client.host)}` : name;
}

function hasDominantInstance(instances: NonEmpty<InstanceLoad>, serviceAmount: number): boolean {
  const [busiest] = instances;
  return instances.length > 1 && busiest.amount > DOMINANCE_FACTOR * (serviceAmount - busiest.amount);
}
