import { groupBy } from '../../../../base/collections.ts';
import { controllerApis, missingBasicApis, PRODUCE } from '../../../../protocol/schema/api-keys.ts';
import { elapsed } from '../../../../request/instants.ts';
import type { Client } from '../../../../request/request-info.ts';
import type { Server } from '../../../../request/server.ts';
import type { Section } from '../../../../wording/description.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import { isController } from '../../../entities/brokers/brokers.ts';
import { isExpectedToBeKafka } from '../../../entities/brokers/kafka-servers.ts';
import { connectionCount, countConnections } from '../../../entities/connections/connection-counts.ts';
import type { CapturedConnection, ConnectionOutcome } from '../../../entities/connections/connections.ts';
import { wouldShowClosing } from '../../../inference/capture/tcp-coverage.ts';
import * as say from '../../../names/say.ts';
import { rangeMessage } from '../../../wording/range.ts';
import { connectionsAbout, oncePerCapture } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { table } from '../../shared/tables/table.ts';
import type { Column } from '../../shared/tables/table-column.ts';
import { ABNORMAL_WEIGHT } from '../../shared/tables/table-rows.ts';

interface ServerRow {
  readonly server: Server;
  readonly connections: readonly CapturedConnection[];
}

/** The connections of some clients, with a row for each server. */
export function connectionSection(facts: ScopeFacts, clients: readonly Client[], hosts: readonly string[]): Section {
  const { model } = facts;
  const connections = connectionsOfClients(facts, clients, hosts);
  const byServer = groupBy(connections, ({ server }) => server);
  const rows = Array.from(byServer, ([server, connections]) => ({ server, connections }));
  const wereSomeDropped = clients.some((client) => model.network.withDroppedConnections.has(client));

  return table(facts, 'Connections', rows, columnsOf(facts), {
    weightOf: (row) => weightOf(facts, row),
    footnotes: [
      wereSomeDropped && message`some connections were dropped at a limit, so there were at least this many`,
      idleSentence(facts, connections, rows.length),
      unreachedSentence(facts, clients, connections),
      ...rows.map(({ server }) => missingApisSentence(facts, server)),
    ],
  });
}

/** The clients' connections, including those without a client id that are likely to be theirs. */
function connectionsOfClients(facts: ScopeFacts, clients: readonly Client[], hosts: readonly string[]): CapturedConnection[] {
  const pageClients = new Set(clients);
  // A connection without a request has no client id. It can be attributed only on a host that has no other clients.
  const exclusiveHosts = hosts.filter((host) => !hasOtherClients(facts, host, pageClients));
  const isChosenByAddress = facts.scope.filter?.options.client !== undefined;
  const isAboutWholeHost = clients.length === 0 || isChosenByAddress;

  return connectionsAbout(facts, [...clients, ...exclusiveHosts]).filter((connection) => {
    const hasKnownClient = facts.clientOf(connection) !== null;
    if (hasKnownClient) return true;
    if (!isExpectedToBeKafka(facts.model, connection.server)) return false;
    if (isAboutWholeHost) return true;

    // A connection that has been idle since before the capture may belong to another client, which the capture doesn't show.
    const wasActive = connection.synCount > 0 || connection.clientBytes > 0;
    return wasActive;
  });
}

const profilesByHost = oncePerCapture(({ model }) => groupBy(model.profiles.all(), ({ client }) => client.host));

export function hasOtherClients(facts: ScopeFacts, host: string, pageClients: ReadonlySet<Client>): boolean {
  return (profilesByHost(facts).get(host) ?? []).some(({ client }) => !pageClients.has(client));
}

function columnsOf(facts: ScopeFacts): Column<ServerRow>[] {
  const newlyOpened = ({ connections }: ServerRow) => connections.filter((each) => isOpenedInWindow(facts, each));
  const outcomeColumn = (heading: string, outcome: ConnectionOutcome): Column<ServerRow> => {
    const withOutcome = ({ connections }: ServerRow) => connections.filter((each) => outcomeOf(facts, each) === outcome);
    return { ...connectionColumn(heading, withOutcome), omitIfAllZero: true };
  };

  return [
    { heading: 'to', of: ({ server }) => say.listener(facts.model, server), isName: true },
    connectionColumn('total', ({ connections }) => connections),
    {
      ...connectionColumn('newly opened', newlyOpened),
      titleNoteIfAllEqual: (_, row) => (newlyOpened(row).length > 0 ? null : literal('none newly opened')),
    },
    outcomeColumn('refused', 'refused'),
    outcomeColumn('no answer', 'unanswered'),
    outcomeColumn('closed by client', 'closed-by-client'),
    outcomeColumn('closed by server', 'closed-by-server'),
    outcomeColumn('closed (side unknown)', 'closed'),
    outcomeColumn('reset in transit', 'reset-by-network'),
    outcomeColumn(wouldShowClosing(facts.model) ? 'still open' : 'no close seen', 'open'),
  ];
}

/** A column that counts connections, including those of which the model kept only a count when it reached its memory limit. */
export function connectionColumn<Item>(
  heading: string,
  connectionsOf: (item: Item) => readonly CapturedConnection[],
  isIncomplete?: (item: Item) => boolean,
): Column<Item> {
  const of = (item: Item) => {
    const { count, isLowerBound } = countConnections(connectionsOf(item));
    return isLowerBound || isIncomplete?.(item) ? message`≥ ${say.number(count)}` : count;
  };
  return { heading, of, isNumber: true };
}

function isOpenedInWindow({ scope }: ScopeFacts, { synCount, answer, first }: CapturedConnection): boolean {
  return synCount > 0 && answer === 'accepted' && scope.isInWindow(first);
}

/** What had become of a connection by the end of the time window. */
function outcomeOf(facts: ScopeFacts, { outcome, ended }: CapturedConnection): ConnectionOutcome {
  return ended && !facts.isBeforeWindowEnd(ended) ? 'open' : outcome;
}

export function connectionsLeftOpen(facts: ScopeFacts, connections: readonly CapturedConnection[]): CapturedConnection[] {
  return connections.filter((each) => outcomeOf(facts, each) === 'open');
}

function weightOf(facts: ScopeFacts, { connections }: ServerRow): number {
  const isNormal = (outcome: ConnectionOutcome) => outcome === 'open' || outcome === 'closed' || outcome === 'closed-by-client';
  const hasFailures = connections.some((each) => !isNormal(outcomeOf(facts, each)));
  return connectionCount(connections) + (hasFailures ? ABNORMAL_WEIGHT : 0);
}

/** How long the open connections had been idle, if there are unusually many of them. */
function idleSentence(facts: ScopeFacts, connections: readonly CapturedConnection[], serverCount: number): Message | null {
  const idleTimes = connectionsLeftOpen(facts, connections)
    .map(({ last }) => elapsed(last, facts.end))
    // Leaves out the connections that were active after the end of the time window, and those without times (NaN).
    .filter((idleMillis) => idleMillis >= 0);
  // A heuristic: two connections for each server, and two to spare.
  const maxUsualConnections = 2 * serverCount + 2;
  if (idleTimes.length <= maxUsualConnections) return null;
  return message`the open ones had been silent for ${rangeMessage(idleTimes, say.duration)} at the end`;
}

/**
 * Lists the addresses that Metadata advertised to the clients that never got beyond bootstrapping. Null if a server at one of those
 * addresses sent any data. In the sentence, "it" is the page's client.
 */
function unreachedSentence({ model }: ScopeFacts, clients: readonly Client[], connections: readonly CapturedConnection[]): Message | null {
  const listeners = clients.flatMap((client) => model.bootstraps.unfinished.get(client)?.advertised ?? []);
  const reachedAddresses = new Set(connections.filter(({ serverBytes }) => serverBytes > 0).map(({ server }) => server.address));
  if (listeners.length === 0 || listeners.some(({ address }) => reachedAddresses.has(address))) return null;
  return message`Metadata advertised ${say.list(listeners.map(({ address }) => say.endpoint(address)))} to it`;
}

/** The basic APIs that a server's ApiVersions response lacks. For a controller's listener that is normal, so it is only named. */
export function missingApisSentence({ model }: ScopeFacts, server: Server): Message | null {
  const { offer } = model.servers.of(server);
  if (offer === null) return null;

  const isOffered = (apiKey: number) => offer.versions.has(apiKey);
  const hasControllerApis = isController(model, { servers: [server] }) || [...controllerApis].some(isOffered);
  if (hasControllerApis && !isOffered(PRODUCE)) {
    return message`${say.server(server)} is the controller's listener, which serves no producers or consumers`;
  }

  const missingApis = missingBasicApis(isOffered);
  if (missingApis.length === 0) return null;

  const missingNames = say.joined(', ', ...missingApis.map(say.api));
  return message`${say.listener(model, server)} offers ${say.pluralize(offer.versions.size, 'API')}, but not ${missingNames}`;
}
