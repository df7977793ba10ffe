import type { PacketPosition } from '../../capture/packet.ts';
import { clauses, joined } from '../../describe/words.ts';
import { STALL_LABEL } from '../../printed/step-words.ts';
import { durationText, many } from '../../text/quantities.ts';
import type { TlsAlert } from '../../tls/tls-facts.ts';
import type { Connection, Stall } from '../entities/connections.ts';
import { carriesKafka, isForKafka, isIgnored, isTls, otherSide, tcpConnections } from '../entities/connections.ts';
import { elapsed, inOrder } from '../instants.ts';
import type { Cluster } from '../model/cluster.ts';
import { stalls } from '../rules/network/shared/paths.ts';
import { connectionsText } from './connection-steps.ts';
import { type Entry, type Folding, foldings, happeningEntry } from './step.ts';

export interface NetworkEntry extends Entry {
  readonly stream: number;
}

/** Time for a TLS handshake and a failed login, but not for work. */
const BRIEF_MILLIS = 2000;

type Ends = Pick<Connection, 'stream' | 'client' | 'server'>;

/** What only headers show, in order of time: stalls, TLS alerts, and the connections without a readable request. */
export function networkEntries(
  cluster: Cluster,
  alerts: Iterable<Ends & { alert: TlsAlert }>,
  isRead: (stream: number) => boolean,
): NetworkEntry[] {
  const unread = tcpConnections(cluster).filter(
    ({ stream, server, clientBytes }) =>
      !isRead(stream) && (clientBytes === 0 ? isForKafka(cluster, server) : carriesKafka(cluster, server)),
  );
  return inOrder([
    ...[...alerts].flatMap(({ alert, ...ends }) => {
      const text = `TLS alert ${alert.name}: the ${alert.from} ${alert.words}`;
      return carriesKafka(cluster, ends.server) ? entry(ends, foldings.fault, alert.at, alert.at, (count) => times(text, count)) : [];
    }),
    ...unread.flatMap(unreadEntries),
    // Where requests can be read, their own steps tell a late response from a long poll.
    ...stalls(cluster).flatMap((stall) => {
      if (stall.kind === 'unanswered' && isRead(stall.stream)) return [];
      const folding = stall.kind === 'unanswered' ? foldings.connect : foldings.fault;
      // Stalls of the same number of whole seconds fold into one step.
      const foldedText = stallText(stall, `at least ${durationText(Math.floor(stall.millis / 1000) * 1000)}`);
      const exactText = stallText(stall, `${stall.outcome === 'recovered' ? '' : 'at least '}${durationText(stall.millis)}`);
      const text = (count: number) => (count === 1 ? exactText : times(foldedText, count));
      return { ...entry(stall, folding, stall.first, stall.last, text), key: `${stall.outcome === 'recovered'} ${foldedText}` };
    }),
  ]);
}

function entry(
  { stream, client, server }: Ends,
  folding: Folding,
  first: PacketPosition,
  last: PacketPosition,
  text: (count: number) => string,
): NetworkEntry {
  return { ...happeningEntry(text(1), folding, { client, server: server.address, first, last }, { text, notes: [] }), stream };
}

function times(text: string, count: number): string {
  return count === 1 ? text : `${text} (${many(count, 'time')})`;
}

function unreadEntries(facts: Connection): NetworkEntry[] {
  const { first, last, answer, attempts, clientBytes, serverBytes, clientBegins, ended, endedBy, isReset } = facts;
  if (answer === 'refused') return [entry(facts, foldings.fault, first, last, (count) => `server refused ${connectionsText(count)}`)];
  if (isIgnored(facts)) return [entry(facts, foldings.fault, first, last, (count) => `no reply to the SYNs of ${connectionsText(count)}`)];
  const isEmpty = clientBytes + serverBytes === 0;
  const closer = `${endedBy === 'network' ? 'something in between' : endedBy} ${isReset ? 'reset' : 'closed'}`;
  if (isEmpty && attempts > 0 && ended !== null) {
    const folding = endedBy === 'client' ? foldings.background : foldings.fault;
    return [entry(facts, folding, first, ended, (count) => `${closer} ${connectionsText(count)} before any data`)];
  }
  const content = isEmpty ? 'no data' : isTls(clientBegins) ? 'TLS, no readable request' : 'no readable request';
  const opening = (count: number) => `${attempts > 0 ? 'opened' : 'used'} ${connectionsText(count)} (${content})`;
  const entries =
    isEmpty && (attempts === 0 || answer === null)
      ? []
      : [attempts > 0 ? entry(facts, foldings.connect, first, first, opening) : entry(facts, foldings.background, first, last, opening)];
  const when = isEmpty
    ? 'with no data in the capture'
    : attempts > 0 && elapsed(first, ended) < BRIEF_MILLIS && `within ${durationText(BRIEF_MILLIS)}`;
  if (ended !== null)
    entries.push(entry(facts, foldings.close, ended, ended, (count) => joined(' ', closer, connectionsText(count), when)));
  return entries;
}

function stallText({ kind, sender, retransmissions, passed, ttls }: Stall, time: string): string {
  if (kind === 'foreign-reset')
    return `the ${sender} got a reset from something in between${ttls ? ` (TTL ${ttls[0]}, not ${ttls[1]})` : ''}`;
  if (kind === 'zero-window') return `${STALL_LABEL} the ${otherSide(sender)} did not read for ${time} (zero window)`;
  if (kind === 'unanswered') return `the server acknowledged data, and sent none for ${time}`;
  return clauses(
    `network ${STALL_LABEL} the ${sender}'s data was not acknowledged for ${time}`,
    retransmissions > 0 && many(retransmissions, 'retransmission'),
    passed === 'smaller-segments' && 'smaller segments passed',
  );
}
