import { indexed, type NonEmpty, sumOf } from '../../base/collections.ts';
import type { LoadMeasure, LoadRow } from '../../contract/load-row.ts';
import { type Message, message, messageText, withMessages } from '../../contract/message.ts';
import type { Client } from '../../origin/origin.ts';
import { apiNames, FETCH } from '../../protocol/schema/api-keys.ts';
import { codeName } from '../../protocol/schema/enums.ts';
import * as say from '../findings/say.ts';
import { byService, readerName, type Service } from '../findings/services.ts';
import type { ClientLoad } from '../model/requests.ts';
import type { Scope } from '../scope/scope.ts';
import { hostText } from './host-text.ts';

const MEASURES: readonly LoadMeasure[] = ['requests', 'requestBytes', 'responseBytes', 'newConnections'];
const SHARES_PER_MEASURE = 10;
const LISTED_CLIENTS = 20;
/** An instance is named if it has more than this many times the amount of all other instances together. */
const TIMES_THE_REST = 3;

/** The load of one service with one API. */
interface Share {
  readonly service: Service<ClientLoad>;
  /** Null for connections. */
  readonly apiKey: number | null;
  readonly amount: number;
}

/** The largest shares of each measure, by service and API. */
export function loadRows({ cluster, filteredCounts }: Scope): LoadRow[] {
  const byRole = indexed(filteredCounts.requests.requests.byClient.values(), ({ client }) => client.nodeId !== null);
  const [followers = [], loads = []] = [byRole.get(true), byRole.get(false)];
  const all = byService(cluster, loads, ({ client }) => client);
  return MEASURES.flatMap((measure) => {
    const sharesOf = (service: Service<ClientLoad>) =>
      Array.from(amountsByApi(service.items, measure), ([apiKey, amount]): Share => ({ service, apiKey, amount }));
    const shares = all.flatMap(sharesOf).filter(({ amount }) => amount > 0);
    const total = sumOf(shares, ({ amount }) => amount);
    const replication = sumOf([...amountsByApi(followers, measure).values()], (amount) => amount);
    const largest = shares.sort((one, other) => other.amount - one.amount).slice(0, SHARES_PER_MEASURE);
    return largest.map(({ service, apiKey, amount }, index) => {
      const own = service.items
        .map((load) => ({ client: load.client, amount: amountsByApi([load], measure).get(apiKey) ?? 0 }))
        .filter((part) => part.amount > 0);
      const parts = own.toSorted((one, other) => other.amount - one.amount) as NonEmpty<Part>;
      // Only the instances that used the API are named.
      const [users] = byService(cluster, parts, ({ client }) => client) as NonEmpty<Service<Part>>;
      const name = message`${apiKey === FETCH ? readerName(cluster, users) : users.name}${mainInstance(parts, amount)}`;
      const row: LoadRow = {
        type: 'load',
        measure,
        rank: index + 1,
        service: messageText(name),
        apiKey,
        apiName: apiKey === null ? null : codeName(apiNames, apiKey),
        amount,
        share: Number((amount / total).toFixed(4)),
        total,
        replication,
        requests: amountsByApi(service.items, 'requests').get(apiKey) ?? null,
        instances: parts
          .slice(0, LISTED_CLIENTS)
          .map((part) => ({ clientId: part.client.id, client: hostText(part.client.host), amount: part.amount })),
        instanceCount: parts.length,
        totalClients: loads.length,
      };
      return withMessages(row, { service: name });
    });
  });
}

interface Part {
  readonly client: Client;
  readonly amount: number;
}

/** The sums of a measure by API key. Connections have the key null. */
function amountsByApi(loads: readonly ClientLoad[], measure: LoadMeasure): Map<number | null, number> {
  if (measure === 'newConnections') return new Map([[null, sumOf(loads, ({ newConnections }) => newConnections)]]);
  const sums = new Map<number | null, number>();
  for (const { apis } of loads) for (const [apiKey, counts] of apis) sums.set(apiKey, (sums.get(apiKey) ?? 0) + counts[measure]);
  return sums;
}

/** `, mostly 10.0.0.8`; empty if no instance stands out. */
function mainInstance([{ client, amount }, ...others]: NonEmpty<Part>, total: number): Message {
  if (others.length === 0 || amount <= TIMES_THE_REST * (total - amount)) return [];
  const isIdShared = others.some((other) => other.client.id === client.id);
  return message`, mostly ${isIdShared ? say.host(client.host) : say.client(client)}`;
}
