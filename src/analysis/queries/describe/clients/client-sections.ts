// The tables of clients in `describe`. A service is the set of clients that are instances of one application. A usage (`ApiUsage`) holds
// the counts of the requests of one API that one client sent to one server.

import { groupBy, type NonEmpty, sumOf, unique } from '../../../../base/collections.ts';
import type { Client } from '../../../../request/request-info.ts';
import type { Section } from '../../../../wording/description.ts';
import { type Message, message } from '../../../../wording/message.ts';
import type { CapturedConnection } from '../../../entities/connections/connections.ts';
import { isLongLived } from '../../../model/clients/clients.ts';
import type { ApiUsage } from '../../../model/details/api-usage.ts';
import type { Model } from '../../../model/model.ts';
import { byService, serviceCell } from '../../../names/services.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { clientIdCell, hostsCell } from '../../shared/tables/cells.ts';
import { table, topRowsOf } from '../../shared/tables/table.ts';
import type { Column } from '../../shared/tables/table-column.ts';
import { connectionColumn, connectionsLeftOpen } from '../connections/connection-section.ts';
import { volumeColumns } from '../requests/request-sections.ts';
import { mainWork, outweighingApi } from './main-work.ts';

/** One client, or the instances of a service. */
interface ClientSet {
  readonly clients: NonEmpty<Client>;
  nameCell(): Message;
}

interface Row extends ClientSet {
  readonly usages: readonly ApiUsage[];
  readonly requests: number;
}

/** The list of clients in an overview, the busiest first. */
export function clientSection(facts: ScopeFacts, clients: readonly Client[]): Section {
  const trafficByClient = groupBy(facts.traffic, ({ request }) => request.client);
  const trafficOf = (row: Row) => row.clients.flatMap((client) => trafficByClient.get(client) ?? []);

  return table(
    facts,
    'Clients',
    rowsOf(facts, clients, facts.usages),
    [...commonColumns(), { heading: 'main work', of: (row) => mainWork(row.usages, trafficOf(row)) }],
    { weightOf: ({ requests }) => requests },
  );
}

/** The busiest clients of a broker. `usages` and `connections` are those at that broker. */
export function brokerClientSection(facts: ScopeFacts, usages: readonly ApiUsage[], connections: readonly CapturedConnection[]): Section {
  const clients = unique(usages, ({ request }) => request.client);
  if (clients.length === 0) return { title: 'Clients', absent: 'clients' };

  const rows = rowsOf(facts, clients, usages);
  const connectionsByClient = groupBy(connections, (each) => facts.clientOf(each));
  const connectionsOf = (row: Row) => row.clients.flatMap((client) => connectionsByClient.get(client) ?? []);
  // At its memory limit, the model drops connections and keeps only their number. It keeps that number for each long-lived client, but only
  // one total for the short-lived clients. So the count of a short-lived client may be too low.
  const lacksConnections = (client: Client) => !isLongLived(client) && facts.model.network.withDroppedConnections.has(client);

  return table(
    topRowsOf(facts, rows.length),
    'Clients',
    rows,
    [
      ...commonColumns(),
      connectionColumn('connections', connectionsOf, (row) => row.clients.some(lacksConnections)),
      // No traffic is passed, because it is summed over all brokers. Only the usages show a client's work at this broker.
      { heading: 'main work', of: (row) => mainWork(row.usages, []), omitIfNarrow: true },
      { ...connectionColumn('still open', (row: Row) => connectionsLeftOpen(facts, connectionsOf(row))), omitIfNarrow: true },
    ],
    { weightOf: (row) => row.requests + connectionsOf(row).length },
  );
}

/** A row for each client, or for each service if the clients don't fit the table. */
function rowsOf({ model, style }: ScopeFacts, clients: readonly Client[], usages: readonly ApiUsage[]): Row[] {
  const byClient = groupBy(usages, ({ request }) => request.client);
  const usagesOf = (client: Client) => byClient.get(client) ?? [];
  const clientSets = clients.length <= style.maxRows ? clients.map(singleClient) : servicesOf(model, clients, usagesOf);

  const rows = clientSets.map((clientSet) => {
    const rowUsages = clientSet.clients.flatMap(usagesOf);
    return { ...clientSet, usages: rowUsages, requests: sumOf(rowUsages, ({ requests }) => requests) };
  });
  return rows.sort((one, other) => other.requests - one.requests);
}

function singleClient(client: Client): ClientSet {
  return { clients: [client], nameCell: () => clientIdCell(client.id) };
}

/** Groups the clients by service. Instances in which another API outweighs the writes and reads get a separate row for each such API. */
function servicesOf(model: Model, clients: readonly Client[], usagesOf: (client: Client) => readonly ApiUsage[]): ClientSet[] {
  const byMainApi = groupBy(clients, (client) => outweighingApi(usagesOf(client)));
  const services = [...byMainApi.values()].flatMap((similarClients) => byService(model, similarClients, (client) => client));

  return services.map(({ clients: instances, id }) => {
    if (instances.length === 1) return singleClient(instances[0]);
    return { clients: instances, nameCell: () => serviceCell(model, { clients: instances, name: id }) };
  });
}

function commonColumns(): Column<Row>[] {
  return [
    { heading: 'client', of: (row) => row.nameCell(), isName: true },
    {
      heading: 'host',
      of: ({ clients }) => hostsCell(clients),
      isName: true,
      titleNoteIfAllEqual: (host, { clients }) => (clients.length === 1 ? message`all on ${host}` : null),
    },
    ...volumeColumns(({ usages }: Row) => usages),
  ];
}
