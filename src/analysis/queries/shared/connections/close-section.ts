import { groupBy, type NonEmpty } from '../../../../base/collections.ts';
import type { Section } from '../../../../wording/description.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import { wereSimilarConnectionsDropped } from '../../../entities/connections/connection-counts.ts';
import { type CapturedConnection, tcpConnections } from '../../../entities/connections/connections.ts';
import type { About, Rule } from '../../../findings/rule.ts';
import { outageConnections } from '../../../inference/brokers/outages/outage-connections.ts';
import { failedConnections } from '../../../inference/connections/failed-attempts.ts';
import { recurringCloses, type TimedClose } from '../../../inference/connections/recurring-closes.ts';
import { type Model, memoized } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import type { Scope } from '../../../scope/scope.ts';
import { rangeMessage } from '../../../wording/range.ts';
import { isDuring } from '../findings/explained-failures.ts';
import { linkedFindings } from '../findings/findings.ts';
import { hostsCell } from '../tables/cells.ts';
import { table } from '../tables/table.ts';

/** The findings that already say who ended connections, or why. */
const CODES_ABOUT_CLOSES: ReadonlySet<Rule['code']> = new Set([
  'closed-after-handshake',
  'closed-unanswered',
  'connection-churn',
  'connection-limit',
  'given-up',
  'health-checks',
  'login-ran-out',
  'login-wanted',
  'not-a-broker',
  'not-a-kafka-client',
  'plain-to-tls',
  'proxy-header',
  'reset-in-transit',
  'response-too-large',
  'tls-refused',
  'tls-to-plain',
] as const);

/**
 * Who keeps closing connections, and after how long. It leaves out the closes that are reported elsewhere: as failed attempts, as part of
 * an outage, or in a finding.
 */
export function closeSection(
  scope: Scope,
  maxRows: number,
  connections: readonly CapturedConnection[] = tcpConnections(scope.model),
): Section {
  const { model } = scope;
  const candidates = connections.filter(
    (each) => closeMatchesFilter(scope, each) && !failedConnections(model).has(each) && !outageConnections(model).has(each),
  );
  // A row is a set of similar closes, of which at least one is unexplained.
  const isUnexplained = ({ connection }: TimedClose) => !isCloseExplained(model, connection);
  const rows = recurringCloses(model, candidates).filter((closes) => closes.some(isUnexplained));

  return table(
    { style: { maxRows } },
    'Connections that were closed in the same way',
    rows,
    [
      { heading: 'count', of: countCell, isNumber: true },
      { heading: 'client', of: (closes) => hostsCell(closes.map(({ connection }) => connection)) },
      { heading: 'server', of: ([{ connection }]) => say.endpoint(connection.server.address) },
      { heading: 'closed by', of: closerCell },
      { heading: 'when', of: whenClosed },
    ],
    { prose: true },
  );
}

function closeMatchesFilter(scope: Scope, { client, server, ended, stream }: CapturedConnection): boolean {
  if (ended === null || !scope.selectsNetworkEvent({ client, server: server.address, first: ended })) return false;
  if (scope.filter === null || scope.filter.isNetworkOnly) return true;

  // A filter on Kafka fields selects the connections of the clients whose requests match it.
  const sender = scope.model.network.byStream.get(stream)?.client;
  return sender !== undefined && scope.matches.clients.has(sender);
}

const closeFindingsByHost = memoized((model) => {
  const entries = linkedFindings(model)
    .filter(({ rule }) => CODES_ABOUT_CLOSES.has(rule.code))
    .flatMap(({ finding }) => hostsOf(finding.about).map((host) => ({ host, finding })));
  return groupBy(entries, ({ host }) => host);
});

function hostsOf({ hosts = [], clients = [] }: About): string[] {
  return [...new Set([...hosts, ...clients.map(({ host }) => host)])];
}

/** Whether a TLS alert or a finding already says why the connection was closed. */
function isCloseExplained(model: Model, connection: CapturedConnection): boolean {
  const { host, server, stream } = connection;
  const hasTlsAlert = model.network.alerted.has(stream);
  if (hasTlsAlert) return true;

  const isAtServer = ({ servers = [] }: About) => servers.length === 0 || servers.some(({ address }) => address === server.address);
  const hostFindings = closeFindingsByHost(model).get(host) ?? [];
  return hostFindings.some(({ finding }) => isAtServer(finding.about) && isDuring(finding, connection));
}

function countCell(closes: readonly TimedClose[]): Message {
  // The model keeps a limited number of connections, so there may have been more closes than it has.
  const isLowerBound = closes.some(({ connection }) => wereSimilarConnectionsDropped(connection));
  return say.atLeastIf(isLowerBound, message`${say.number(closes.length)} ×`);
}

function closerCell([{ closer }]: NonEmpty<TimedClose>): Message | null {
  if (closer === null) return null;
  return literal(closer === 'network' ? 'firewall or proxy' : closer);
}

function whenClosed(closes: NonEmpty<TimedClose>): Message {
  const time = rangeMessage(
    closes.map(({ millis }) => millis),
    say.duration,
  );
  const [{ measure }] = closes;
  if (measure === 'idle') return message`when idle for ${time}`;
  if (measure === 'unanswered') return message`${time} after the client's last data, without a reply`;
  return message`${time} after they opened`;
}
