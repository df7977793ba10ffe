import { bytesText, durationText, pluralize } from '../../base/text/quantities.ts';
import { portPacketsFilter } from '../../contract/wireshark-filter.ts';
import type { Episode, EpisodeEvent } from '../../pipeline/tcp/connection-facts.ts';
import type { TlsAlert } from '../../pipeline/tls/tls-facts.ts';
import { elapsed, inOrder, type PacketNames, type Span } from '../../request/instants.ts';
import { carriesKafka, isExpectedToBeKafka } from '../entities/brokers/kafka-servers.ts';
import type { CapturedConnection, TcpStall } from '../entities/connections/connections.ts';
import { tcpConnections } from '../entities/connections/connections.ts';
import { type PathEpisode, pathFaults } from '../inference/network/path-faults.ts';
import { stalls } from '../inference/network/paths.ts';
import type { Model } from '../model/model.ts';
import { type ConnectionEnds, entryOn, type NetworkEntry } from './network-entry.ts';
import { stallMergeKey, stallText } from './stall-text.ts';
import { mergeRules } from './step.ts';
import { unreadConnectionEntries } from './unread-connections.ts';

/**
 * The entries that come from TCP and TLS rather than from Kafka messages, in order of time: stalls, episodes of delays, TLS alerts, and
 * connections without a readable request.
 */
export function networkEntries(
  model: Model,
  packets: PacketNames,
  alerts: Iterable<ConnectionEnds & { alert: TlsAlert }>,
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

function alertEntry({ alert, ...ends }: ConnectionEnds & { alert: TlsAlert }): NetworkEntry {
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
  const separateEntry = (label: string, text: string, ends: ConnectionEnds & Span, { first, last }: Span = ends) =>
    entryOn(ends, {
      mergeKey: [label, kind, ends.stream, first.number, last.number],
      mergeRule: mergeRules.fault,
      first,
      last,
      text: () => text,
    });
  const summaryEntry = separateEntry('episode', episodeText(episode), firstEvent, episode);
  const eventEntries = examples.map((event) =>
    separateEntry('event', `${eventText(kind, event)}; ${wiresharkHint(packets, event)}`, event),
  );
  return [summaryEntry, ...eventEntries];
}

function episodeText(episode: Episode): string {
  const { kind, sender, events, longestMillis } = episode;
  const longest = durationText(longestMillis);
  if (kind === 'loss') {
    const { amount: lostSegments, chances: sentSegments } = episode;
    const lostOfSent = `${lostSegments} of ${pluralize(sentSegments, 'segment')}`;
    return `packet loss on the path: ${lostOfSent}, repaired within ${longest}; Wireshark: tcp.analysis.retransmission`;
  }
  if (kind === 'nagle') return `Nagle's algorithm: the ${sender} waited ${pluralize(events, 'time')} for a delayed ACK, up to ${longest}`;

  const bytesPerRoundTrip = Math.round(episode.amount / events);
  return `limited window: the ${sender} sent about ${bytesText(bytesPerRoundTrip)} in each of ${pluralize(events, 'round trip')}`;
}

function eventText(kind: Episode['kind'], { sender, first, last }: EpisodeEvent): string {
  const time = durationText(elapsed(first, last));
  if (kind === 'loss') return `a TCP segment of the ${sender} was lost, and its retransmission was acknowledged after ${time}`;
  return kind === 'nagle' ? `the ${sender} held a small write back for ${time}` : `the ${sender} sent one flight in ${time}`;
}

/** The display filter for some packets of a connection. Wireshark numbers the packets of each file separately. */
function wiresharkHint(packets: PacketNames, { client, first, last }: Pick<TcpStall, 'client' | 'first' | 'last'>): string {
  const isOnlyFile = packets.captureOf(first) === null;
  const file = isOnlyFile ? '' : `, capture ${first.capture + 1}`;
  // Packets that span two files get a filter without an upper limit.
  return `Wireshark${file}: ${portPacketsFilter(client, first.number, first.capture === last.capture ? last.number : null)}`;
}

function withCount(text: string, count: number): string {
  return count === 1 ? text : `${text} (${pluralize(count, 'time')})`;
}

function stallEntry(packets: PacketNames, stall: TcpStall): NetworkEntry {
  const { kind, first, last, millis, outcome } = stall;
  const duration = durationText(millis);
  const singleText = stallText(stall, outcome === 'recovered' ? duration : `at least ${duration}`);
  // Merged stalls agree only in their whole seconds: those of 3.2 s and 3.9 s lasted "at least 3 s".
  const wholeSeconds = durationText(Math.floor(millis / 1000) * 1000);
  const mergedText = stallText(stall, `at least ${wholeSeconds}`);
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
