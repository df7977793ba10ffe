import { bytesText, durationText, pluralize } from '../../base/text/quantities.ts';
import { portPacketsFilter } from '../../contract/wireshark-filter.ts';
import { clauses, joined } from '../../phrases/words.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import { type Episode, type EpisodeEvent, FULL_SIZE_BYTES, type StallEvidence } from '../../pipeline/tcp/connection-facts.ts';
import type { TlsAlert } from '../../pipeline/tls/tls-facts.ts';
import { elapsed, inOrder, type PacketNames } from '../../request/instants.ts';
import { hasDroppedPeers } from '../entities/connection-counts.ts';
import type { Connection, Stall } from '../entities/connections.ts';
import { carriesKafka, isForKafka, isTls, otherSide, tcpConnections } from '../entities/connections.ts';
import { isHandshakeUnfinished } from '../inference/connections/short-connections.ts';
import { isUnconfirmed, type PathEpisode, pathFaults } from '../inference/network/path-faults.ts';
import { stalls } from '../inference/network/paths.ts';
import type { Model } from '../model/model.ts';
import { connectionsText } from './connection-steps.ts';
import { connectionEventEntry, type Entry, type MergeRule, mergeRules } from './step.ts';

export interface NetworkEntry extends Entry {
  readonly stream: number;
}

const CLOSERS = {
  closed: 'one side',
  'closed-by-client': 'client',
  'closed-by-server': 'server',
  'reset-by-network': 'a firewall or proxy',
};

/** Long enough for a TLS handshake and a failed login, but too short for real work. */
const BRIEF_MILLIS = 2000;

/** The stages at which a connection without a readable request may be closed. */
const STAGES = {
  empty: 'with no data in the capture',
  unanswered: 'without a reply',
  handshake: 'during the TLS handshake',
  brief: `within ${durationText(BRIEF_MILLIS)}`,
  other: '',
};

type Ends = Pick<Connection, 'stream' | 'client' | 'server'>;

/**
 * The entries that come from TCP and TLS rather than from Kafka messages, in order of time: stalls, episodes of delays, TLS alerts, and
 * connections without a readable request.
 */
export function networkEntries(
  model: Model,
  packets: PacketNames,
  alerts: Iterable<Ends & { alert: TlsAlert }>,
  isRead: (stream: number) => boolean,
): NetworkEntry[] {
  const unread = tcpConnections(model).filter(
    ({ stream, server, clientBytes }) => !isRead(stream) && (clientBytes === 0 ? isForKafka(model, server) : carriesKafka(model, server)),
  );
  return inOrder([
    ...[...alerts].flatMap(({ alert, ...ends }) => {
      const text = `TLS alert ${alert.name}: the ${alert.from} ${alert.words}`;
      return carriesKafka(model, ends.server)
        ? entry(ends, ['alert', alert.from, alert.name], mergeRules.fault, alert.at, alert.at, (count) => times(text, count))
        : [];
    }),
    ...unread.flatMap(unreadEntries),
    // If the requests are readable, their own steps already distinguish a late response from a long poll.
    ...stalls(model).flatMap((stall) => {
      if (stall.kind === 'unanswered' && isRead(stall.stream)) return [];
      const mergeRule = stall.kind === 'unanswered' ? mergeRules.connect : mergeRules.fault;
      const foldedText = stallText(stall, `at least ${durationText(Math.floor(stall.millis / 1000) * 1000)}`);
      const exactText = stallText(stall, `${stall.outcome === 'recovered' ? '' : 'at least '}${durationText(stall.millis)}`);
      const where = wireshark(packets, stall);
      const text = (count: number) => (count === 1 ? `${exactText}; ${where}` : `${times(foldedText, count)}; the first in ${where}`);
      const isStall = stall.kind === 'zero-window' || stall.kind === 'unacknowledged';
      return {
        ...entry(stall, stallFacts(stall), mergeRule, stall.first, stall.last, text),
        connectionEvent: { text, notes: [], isStall },
      };
    }),
    ...pathFaults(model).flatMap(({ episodes }) => episodes.flatMap((episode) => episodeEntries(packets, episode))),
  ]);
}

/** One step for the whole episode, and one for each of its first events. */
function episodeEntries(packets: PacketNames, episode: PathEpisode): NetworkEntry[] {
  const { kind, first, last, examples } = episode;
  const step = (label: string, event: Ends, from: PacketPosition, to: PacketPosition, text: string) =>
    entry(event, [label, kind, event.stream, from.number, to.number], mergeRules.fault, from, to, () => text);
  return [
    ...examples.slice(0, 1).map((event) => step('episode', event, first, last, episodeText(episode))),
    ...examples.map((event) => step('event', event, event.first, event.last, `${eventText(kind, event)}; ${wireshark(packets, event)}`)),
  ];
}

function episodeText({ kind, sender, events, amount, chances, longestMillis }: Episode): string {
  const longest = durationText(longestMillis);
  if (kind === 'loss')
    return `packet loss on the path: ${amount} of ${pluralize(chances, 'segment')}, repaired within ${longest}; Wireshark: tcp.analysis.retransmission`;
  if (kind === 'nagle') return `Nagle's algorithm: the ${sender} waited ${pluralize(events, 'time')} for a delayed ACK, up to ${longest}`;
  return `limited window: the ${sender} sent about ${bytesText(Math.round(amount / events))} in each of ${pluralize(events, 'round trip')}`;
}

function eventText(kind: Episode['kind'], { sender, first, last }: EpisodeEvent): string {
  const time = durationText(elapsed(first, last));
  if (kind === 'loss') return `a TCP segment of the ${sender} was lost, and its retransmission was acknowledged after ${time}`;
  return kind === 'nagle' ? `the ${sender} held a small write back for ${time}` : `the ${sender} sent one flight in ${time}`;
}

/** The display filter for some packets of a connection. Wireshark numbers the packets of each file separately. */
function wireshark(packets: PacketNames, { client, first, last }: Pick<Stall, 'client' | 'first' | 'last'>): string {
  const file = packets.captureOf(first) === null ? '' : `, capture ${first.capture + 1}`;
  return `Wireshark${file}: ${portPacketsFilter(client, first.number, first.capture === last.capture ? last.number : null)}`;
}

/** Entries with equal `facts` may fold into one step. */
function entry(
  { stream, client, server }: Ends,
  facts: readonly unknown[],
  mergeRule: MergeRule,
  first: PacketPosition,
  last: PacketPosition,
  text: (count: number) => string,
): NetworkEntry {
  return {
    ...connectionEventEntry(facts.join(' '), mergeRule, { client, server: server.address, first, last }, { text, notes: [] }),
    stream,
  };
}

function times(text: string, count: number): string {
  return count === 1 ? text : `${text} (${pluralize(count, 'time')})`;
}

function unreadEntries(facts: Connection): NetworkEntry[] {
  const { first, last, answer, attempts, clientBytes, serverBytes, clientFirstBytes, ended, outcome, isReset } = facts;
  const counted = (count: number) => (hasDroppedPeers(facts) ? `at least ${pluralize(count, 'connection')}` : connectionsText(count));
  if (outcome === 'refused') return [entry(facts, [outcome], mergeRules.fault, first, last, (count) => `server refused ${counted(count)}`)];
  if (outcome === 'unanswered')
    return [entry(facts, [outcome], mergeRules.fault, first, last, (count) => `no reply to the SYNs of ${counted(count)}`)];
  const isEmpty = clientBytes + serverBytes === 0;
  const verb = isReset ? 'reset' : 'closed';
  const closer = outcome === 'open' ? '' : `${CLOSERS[outcome]} ${verb}`;
  if (isEmpty && attempts > 0 && ended !== null) {
    const mergeRule = outcome === 'closed-by-client' || outcome === 'closed' ? mergeRules.background : mergeRules.fault;
    return [entry(facts, ['empty', outcome, isReset], mergeRule, first, ended, (count) => `${closer} ${counted(count)} before any data`)];
  }
  const unreadable = isTls(clientFirstBytes) ? 'TLS, no readable request' : 'no readable request';
  const content = isEmpty ? 'no data' : unreadable;
  const opening = (count: number) => `${attempts > 0 ? 'opened' : 'used'} ${counted(count)} (${content})`;
  const entries: NetworkEntry[] = [];
  if (attempts === 0 && !isEmpty)
    entries.push(entry(facts, ['used', isTls(clientFirstBytes)], mergeRules.background, first, last, opening));
  if (attempts > 0 && (!isEmpty || answer !== null))
    entries.push(entry(facts, ['opened', isEmpty, isTls(clientFirstBytes)], mergeRules.connect, first, first, opening));
  const stage = closingStageOf(facts);
  if (ended !== null)
    entries.push(
      entry(facts, [outcome, isReset, stage], mergeRules.close, ended, ended, (count) =>
        joined(' ', closer, counted(count), STAGES[stage]),
      ),
    );
  return entries;
}

function closingStageOf(connection: Connection): keyof typeof STAGES {
  const { attempts, clientBytes, serverBytes, outcome, first, ended } = connection;
  if (clientBytes + serverBytes === 0) return 'empty';
  if (attempts === 0) return 'other';
  if (serverBytes === 0 && outcome === 'closed-by-server') return 'unanswered';
  if (isHandshakeUnfinished(connection)) return 'handshake';
  return elapsed(first, ended) < BRIEF_MILLIS ? 'brief' : 'other';
}

/** Stalls fold into one step if they lasted the same number of whole seconds, and have the same evidence. */
function stallFacts({ kind, sender, outcome, millis, retransmissions, ttls, evidence }: Stall): unknown[] {
  const seconds = kind === 'foreign-reset' ? 0 : Math.floor(millis / 1000);
  const sizes = evidence && evidence.lostBytes >= FULL_SIZE_BYTES && [evidence.lostBytes, evidence.sackedBytes, evidence.recoveryBytes];
  const signs = evidence && [evidence.delivered === 'smaller-segments', evidence.repeatedSynAcks > 0, evidence.icmpMtu];
  return [kind, sender, outcome === 'recovered', seconds, evidence && retransmissions, ttls, sizes, signs];
}

function stallText(stall: Stall, time: string): string {
  const { kind, sender, retransmissions, evidence, ttls } = stall;
  if (kind === 'foreign-reset')
    return `the ${sender} got a reset from a firewall or proxy${ttls ? ` (TTL ${ttls[0]}, not ${ttls[1]})` : ''}`;
  if (kind === 'zero-window') return `stall: the ${otherSide(sender)} did not read for ${time} (zero window)`;
  if (kind === 'unanswered') return `the server acknowledged data, and sent none for ${time}`;
  return clauses(
    isUnconfirmed(stall)
      ? `network stall: a TCP segment of the ${sender} was lost, and the capture has no retransmission`
      : `network stall: the ${sender}'s data was not acknowledged for ${time}`,
    retransmissions > 0 && pluralize(retransmissions, 'retransmission'),
    ...(evidence === null ? [] : evidenceTexts(evidence)),
  );
}

function evidenceTexts({ lostBytes, sackedBytes, recoveryBytes, delivered, repeatedSynAcks, icmpMtu }: StallEvidence): (string | false)[] {
  const isFullSize = lostBytes >= FULL_SIZE_BYTES;
  return [
    isFullSize && `segments of ${lostBytes} bytes were lost`,
    isFullSize && sackedBytes > 1 && `a later one of ${sackedBytes} bytes arrived`,
    isFullSize && recoveryBytes > 0 && recoveryBytes < lostBytes && `a retransmission of ${recoveryBytes} bytes arrived`,
    delivered === 'smaller-segments' && 'smaller segments passed',
    repeatedSynAcks > 0 && 'the server repeated its SYN-ACK',
    icmpMtu !== null && `ICMP reported an MTU of ${icmpMtu}`,
  ];
}
