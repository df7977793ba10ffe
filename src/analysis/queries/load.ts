import { groupBy, type NonEmpty, sumOf } from '../../base/collections.ts';
import type { LoadMeasure, LoadRow } from '../../contract/load-row.ts';
import { apiNames, FETCH } from '../../protocol/schema/api-keys.ts';
import { codeName } from '../../protocol/schema/enums.ts';
import type { Client } from '../../request/request-info.ts';
import { countClients } from '../../wording/client-count.ts';
import { type Message, message, messageText, withMessages } from '../../wording/message.ts';
import type { ClientLoad } from '../model/requests.ts';
import type { Scope } from '../scope/scope.ts';
import * as say from '../wording/say.ts';
import { byService, consumerName, type Service, serviceOf } from '../wording/services.ts';
import { hostText } from './host-text.ts';

const MEASURES: readonly LoadMeasure[] = ['requests', 'requestBytes', 'responseBytes', 'newConnections'];
const SHARES_PER_MEASURE = 10;
const LISTED_CLIENTS = 20;
/** An instance is named if it has more than this many times the amount of all other instances together. */
const TIMES_THE_REST = 3;

/** The load of one service with one API. */
interface Share {
  readonly service: readonly ClientLoad[];
  /** Null for connections. */
  readonly apiKey: number | null;
  readonly amount: number;
}

/** The largest shares of each measure, by service and API. */
export function loadRows({ model, filteredCounts }: Scope): LoadRow[] {
  const byRole = groupBy(filteredCounts.requests.requests.byClient.values(), ({ client }) => client.nodeId !== null);
  const followers = byRole.get(true) ?? [];
  const loads = byRole.get(false) ?? [];
  const all = [...groupBy(loads, ({ client }) => serviceOf(model, client)).values()];
  const count = countClients(loads.map(({ client }) => client));
  return MEASURES.flatMap((measure) => {
    const [total = 0, replication = 0] = [loads, followers].map((each) =>
      sumOf([...amountsByApi(each, measure).values()], (amount) => amount),
    );
    return largestShares(all, measure).map(({ service, apiKey, amount }, index) => {
      const own = service
        .map((load) => ({ client: load.client, amount: amountOf(load, measure, apiKey) }))
        .filter((part) => part.amount > 0);
      const parts = own.toSorted((one, other) => other.amount - one.amount) as NonEmpty<Part>;
      // Only the instances that used the API are named.
      const [users] = byService(model, parts, ({ client }) => client) as NonEmpty<Service<Part>>;
      const name = message`${apiKey === FETCH ? consumerName(model, users) : users.name}${mainInstance(parts, amount)}`;
      const subject = withHost(name, parts, amount);
      const row: LoadRow = {
        type: 'load',
        measure,
        rank: index + 1,
        service: messageText(name),
        subject: messageText(subject),
        apiKey,
        apiName: apiKey === null ? null : codeName(apiNames, apiKey),
        amount,
        share: Number((amount / total).toFixed(4)),
        total,
        replication,
        requests: amountsByApi(service, 'requests').get(apiKey) ?? null,
        instances: parts
          .slice(0, LISTED_CLIENTS)
          .map((part) => ({ clientId: part.client.id, client: hostText(part.client.host), amount: part.amount })),
        instanceCount: parts.length,
        totalClients: loads.length,
        totalClientIds: count.ids,
        totalHosts: count.hosts,
        ...(count.isLowerBound && { isLowerBound: true }),
      };
      return withMessages(row, { service: name, subject });
    });
  });
}

/** Keeps only the largest while it compares them, since there may be tens of thousands of services. */
function largestShares(services: readonly (readonly ClientLoad[])[], measure: LoadMeasure): Share[] {
  const largest: Share[] = [];
  for (const service of services) {
    for (const [apiKey, amount] of amountsByApi(service, measure)) {
      const rank = largest.findLastIndex((share) => share.amount >= amount) + 1;
      if (amount === 0 || rank === SHARES_PER_MEASURE) continue;
      largest.splice(rank, 0, { service, apiKey, amount });
      largest.length = Math.min(largest.length, SHARES_PER_MEASURE);
    }
  }
  return largest;
}

interface Part {
  readonly client: Client;
  readonly amount: number;
}

function amountOf({ apis, newConnections }: ClientLoad, measure: LoadMeasure, apiKey: number | null): number {
  return measure === 'newConnections' || apiKey === null ? newConnections : (apis.get(apiKey)?.[measure] ?? 0);
}

/** The sums of a measure by API key. Connections have the key null. */
function amountsByApi(loads: readonly ClientLoad[], measure: LoadMeasure): Map<number | null, number> {
  if (measure === 'newConnections') return new Map([[null, sumOf(loads, ({ newConnections }) => newConnections)]]);
  const sums = new Map<number | null, number>();
  for (const { apis } of loads) for (const [apiKey, counts] of apis) sums.set(apiKey, (sums.get(apiKey) ?? 0) + counts[measure]);
  return sums;
}

/** Adds the host of a single client, or of the instance that stands out, unless the name has a host already. */
function withHost(name: Message, parts: NonEmpty<Part>, total: number): Message {
  const hasHost = name.some((part) => typeof part !== 'string' && part.kind === 'host');
  const isOneClient = parts.length === 1 || mainInstance(parts, total).length > 0;
  return isOneClient && !hasHost ? message`${name} on ${say.host(parts[0].client.host)}` : name;
}

/** `, mostly 10.0.0.8`; empty if no instance stands out. */
function mainInstance([{ client, amount }, ...others]: NonEmpty<Part>, total: number): Message {
  if (others.length === 0 || amount <= TIMES_THE_REST * (total - amount)) return [];
  const isIdShared = others.some((other) => other.client.id === client.id);
  return message`, mostly ${isIdShared ? say.host(client.host) : say.client(client)}`;
}
