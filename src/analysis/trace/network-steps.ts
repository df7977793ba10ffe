import { bytesText, durationText, pluralize } from '../../base/text/quantities.ts';
import { portPacketsFilter } from '../../contract/wireshark-filter.ts';
import { joined } from '../../phrases/words.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { Episode, EpisodeEvent } from '../../pipeline/tcp/connection-facts.ts';
import type { TlsAlert } from '../../pipeline/tls/tls-facts.ts';
import { elapsed, inOrder, type PacketNames, type Span } from '../../request/instants.ts';
import { wereSimilarConnectionsDropped } from '../entities/connection-counts.ts';
import type { CapturedConnection, TcpStall } from '../entities/connections.ts';
import { tcpConnections } from '../entities/connections.ts';
import { isTls } from '../entities/first-bytes.ts';
import { carriesKafka, isExpectedToBeKafka } from '../entities/kafka-servers.ts';
import { isHandshakeUnfinished } from '../inference/connections/short-connections.ts';
import { type PathEpisode, pathFaults } from '../inference/network/path-faults.ts';
import { stalls } from '../inference/network/paths.ts';
import type { Model } from '../model/model.ts';
import { connectionsText } from './connection-steps.ts';
import { stallMergeKey, stallText } from './stall-text.ts';
import { connectionEventEntry, type MergeRule, mergeRules, type TraceEntry } from './step.ts';

export interface NetworkEntry extends TraceEntry {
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

type Ends = Pick<CapturedConnection, 'stream' | 'client' | 'server'>;

/**
 * The entries that come from TCP and TLS rather than from Kafka messages, in order of time: stalls, episodes of delays, TLS alerts, and
 * connections without a readable request.
 */
export function networkEntries(
  model: Model,
  packets: PacketNames,
  alerts: Iterable<Ends & { alert: TlsAlert }>,
  hasReadableRequest: (stream: number) => boolean,
): NetworkEntry[] {
  const kafkaAlerts = [...alerts].filter(({ server }) => carriesKafka(model, server));
  const unreadConnections = tcpConnections(model).filter(
    (connection) => !hasReadableRequest(connection.stream) && mayBeKafka(model, connection),
  );
  // In an `unanswered` stall, the server acknowledged data but sent none. If the requests are readable, that stall is left out, because
  // their own steps show the wait, and can tell a late response from a long poll.
  const shownStalls = stalls(model).filter(({ kind, stream }) => kind !== 'unanswered' || !hasReadableRequest(stream));
  const episodes = pathFaults(model).flatMap((fault) => fault.episodes);

  return inOrder([
    ...kafkaAlerts.map(alertEntry),
    ...unreadConnections.flatMap(unreadConnectionEntries),
    ...shownStalls.map((stall) => stallEntry(packets, stall)),
    ...episodes.flatMap((episode) => episodeEntries(packets, episode)),
  ]);
}

/** If the client sent nothing, only the server's address can tell. */
function mayBeKafka(model: Model, { server, clientBytes }: CapturedConnection): boolean {
  return clientBytes === 0 ? isExpectedToBeKafka(model, server) : carriesKafka(model, server);
}

interface NetworkEvent {
  /** Events in which all these values are equal may be merged into one step, which is one line of `trace`. */
  readonly mergeKey: readonly unknown[];
  readonly mergeRule: MergeRule;
  readonly first: PacketPosition;
  /** Absent for an event of one packet. */
  readonly last?: PacketPosition;
  /** Whether the text states how long the connection stalled. */
  readonly isStall?: boolean;
  /** The text of a step with `count` such events. */
  readonly text: (count: number) => string;
}

function entryOn(
  { stream, client, server }: Ends,
  { mergeKey, mergeRule, first, last, isStall = false, text }: NetworkEvent,
): NetworkEntry {
  const location = { client, server: server.address, first, last: last ?? first };
  return { ...connectionEventEntry(mergeKey.join(' '), mergeRule, location, { text, notes: [], isStall }), stream };
}

function alertEntry({ alert, ...ends }: Ends & { alert: TlsAlert }): NetworkEntry {
  return entryOn(ends, {
    mergeKey: ['alert', alert.from, alert.name],
    mergeRule: mergeRules.fault,
    first: alert.at,
    text: (count) => withCount(`TLS alert ${alert.name}: the ${alert.from} ${alert.words}`, count),
  });
}

/** An episode is a series of short delays of one kind. It gets one step as a whole, and one for each of its first events. */
function episodeEntries(packets: PacketNames, episode: PathEpisode): NetworkEntry[] {
  const { kind, examples } = episode;
  const [firstEvent] = examples;
  if (firstEvent === undefined) return [];

  // The packet numbers in the key keep these entries from being merged.
  const separateEntry = (label: string, ends: Ends, { first, last }: Span, text: string) =>
    entryOn(ends, {
      mergeKey: [label, kind, ends.stream, first.number, last.number],
      mergeRule: mergeRules.fault,
      first,
      last,
      text: () => text,
    });
  return [
    separateEntry('episode', firstEvent, episode, episodeText(episode)),
    ...examples.map((event) => separateEntry('event', event, event, `${eventText(kind, event)}; ${wiresharkHint(packets, event)}`)),
  ];
}

/** `amount` is the number of lost segments for `loss`, and of sent bytes for `window`. `chances` is the number of sent segments. */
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
function wiresharkHint(packets: PacketNames, { client, first, last }: Pick<TcpStall, 'client' | 'first' | 'last'>): string {
  // The file is named only if there are several. Packets that span two files get a filter without an upper limit.
  const file = packets.captureOf(first) === null ? '' : `, capture ${first.capture + 1}`;
  return `Wireshark${file}: ${portPacketsFilter(client, first.number, first.capture === last.capture ? last.number : null)}`;
}

function withCount(text: string, count: number): string {
  return count === 1 ? text : `${text} (${pluralize(count, 'time')})`;
}

/** The entries of a connection without a readable request. `synCount` is 0 if the capture lacks the start of the connection. */
function unreadConnectionEntries(connection: CapturedConnection): NetworkEntry[] {
  const { outcome, synCount, ended } = connection;
  if (outcome === 'refused' || outcome === 'unanswered') return [failedAttemptEntry(connection)];

  const opening = openingEntries(connection);
  if (outcome === 'open' || ended === null) return opening;

  const whoClosed = `${CLOSERS[outcome]} ${connection.isReset ? 'reset' : 'closed'}`;
  if (synCount > 0 && isEmpty(connection)) return [emptyConnectionEntry(connection, ended, whoClosed)];
  return [...opening, closingEntry(connection, ended, whoClosed)];
}

function isEmpty({ clientBytes, serverBytes }: CapturedConnection): boolean {
  return clientBytes + serverBytes === 0;
}

/** The count is a lower bound if similar connections were dropped at the limit. */
function connectionCountText(connection: CapturedConnection, count: number): string {
  return wereSimilarConnectionsDropped(connection) ? `at least ${pluralize(count, 'connection')}` : connectionsText(count);
}

function failedAttemptEntry(connection: CapturedConnection): NetworkEntry {
  const { outcome, first, last } = connection;
  const failure = outcome === 'refused' ? 'server refused' : 'no reply to the SYNs of';
  const text = (count: number) => `${failure} ${connectionCountText(connection, count)}`;
  return entryOn(connection, { mergeKey: [outcome], mergeRule: mergeRules.fault, first, last, text });
}

/** One entry for a connection that was opened and closed without data. */
function emptyConnectionEntry(connection: CapturedConnection, ended: PacketPosition, whoClosed: string): NetworkEntry {
  const { outcome, isReset, first } = connection;
  const mayBeClosedByClient = outcome === 'closed-by-client' || outcome === 'closed';
  return entryOn(connection, {
    mergeKey: ['empty', outcome, isReset],
    mergeRule: mayBeClosedByClient ? mergeRules.background : mergeRules.fault,
    first,
    last: ended,
    text: (count) => `${whoClosed} ${connectionCountText(connection, count)} before any data`,
  });
}

/** Says that a connection was opened, or used if it was open before. Empty if the capture has neither data nor a reply to a SYN. */
function openingEntries(connection: CapturedConnection): NetworkEntry[] {
  const { synCount, answer, first, last } = connection;
  const hasHandshake = synCount > 0 && answer !== null;
  if (isEmpty(connection) && !hasHandshake) return [];

  const verb = synCount > 0 ? 'opened' : 'used';
  const mergeKey = [verb, isEmpty(connection), isTls(connection.clientFirstBytes)];
  const text = (count: number) => `${verb} ${connectionCountText(connection, count)} (${contentText(connection)})`;
  if (verb === 'opened') return [entryOn(connection, { mergeKey, mergeRule: mergeRules.connect, first, text })];
  return [entryOn(connection, { mergeKey, mergeRule: mergeRules.background, first, last, text })];
}

function contentText(connection: CapturedConnection): string {
  if (isEmpty(connection)) return 'no data';
  return isTls(connection.clientFirstBytes) ? 'TLS, no readable request' : 'no readable request';
}

function closingEntry(connection: CapturedConnection, ended: PacketPosition, whoClosed: string): NetworkEntry {
  const stage = closingStageOf(connection);
  return entryOn(connection, {
    mergeKey: [connection.outcome, connection.isReset, stage],
    mergeRule: mergeRules.close,
    first: ended,
    text: (count) => joined(' ', whoClosed, connectionCountText(connection, count), STAGES[stage]),
  });
}

function closingStageOf(connection: CapturedConnection): keyof typeof STAGES {
  const { synCount, serverBytes, outcome, first, ended } = connection;
  if (isEmpty(connection)) return 'empty';
  if (synCount === 0) return 'other';
  if (serverBytes === 0 && outcome === 'closed-by-server') return 'unanswered';
  if (isHandshakeUnfinished(connection)) return 'handshake';
  return elapsed(first, ended) < BRIEF_MILLIS ? 'brief' : 'other';
}

function stallEntry(packets: PacketNames, stall: TcpStall): NetworkEntry {
  const { kind, first, last, millis, outcome } = stall;
  const singleText = stallText(stall, `${outcome === 'recovered' ? '' : 'at least '}${durationText(millis)}`);
  // Merged stalls agree only in their whole seconds: those of 3.2 s and 3.9 s lasted "at least 3 s".
  const mergedText = stallText(stall, `at least ${durationText(Math.floor(millis / 1000) * 1000)}`);
  const hint = wiresharkHint(packets, stall);

  return entryOn(stall, {
    mergeKey: stallMergeKey(stall),
    // Unanswered data may be a long poll, so it is shown as an event of the connection and not as a fault.
    mergeRule: kind === 'unanswered' ? mergeRules.connect : mergeRules.fault,
    first,
    last,
    isStall: kind === 'zero-window' || kind === 'unacknowledged',
    text: (count) => (count === 1 ? `${singleText}; ${hint}` : `${withCount(mergedText, count)}; the first in ${hint}`),
  });
}
