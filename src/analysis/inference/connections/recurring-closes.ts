// Finds the connections that one side keeps closing after the same time, as a timeout or a maximum age does.

import { groupByFields, isNonEmpty, type NonEmpty } from '../../../base/collections.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { compareTimes, elapsed } from '../../../request/instants.ts';
import { carriesKafka } from '../../entities/brokers/kafka-servers.ts';
import type { CapturedConnection } from '../../entities/connections/connections.ts';
import { isTls } from '../../entities/connections/first-bytes.ts';
import type { Model } from '../../model/model.ts';
import { lacksOneDirection } from '../capture/tcp-coverage.ts';
import { SHORTEST_TIMEOUT_MILLIS } from './failed-attempts.ts';
import { headerOnlyConnections } from './header-only.ts';
import { tlsCloser } from './opaque-tls.ts';

/** A pattern needs closes on this many occasions. Closes in quick succession are one occasion, as when a process exits. */
const MIN_OCCASIONS = 3;
/** Times are the same if the longest is at most this many times the shortest. */
const SAME_RATIO = 1.15;
const SHORT_LIFE_MILLIS = 5000;
/** Any client closes a few bootstrap connections, so it takes this many short connections to be a pattern. */
const MIN_SHORT_LIVES_OF_CLIENT = 10;

export interface TimedClose {
  readonly connection: CapturedConnection;
  readonly closer: CapturedConnection['endedBy'];
  /**
   * What `millis` measures, up to the close:
   * - `idle`: the time since the last data, which the server sent.
   * - `unanswered`: the time since the last data, which the client sent.
   * - `age`: the time since the SYN.
   */
  readonly measure: 'idle' | 'unanswered' | 'age';
  readonly millis: number;
}

/** Groups with the same server, closer and measure, the largest first. */
export function recurringCloses(model: Model, connections: readonly CapturedConnection[]): NonEmpty<TimedClose>[] {
  const closedConnections = connections
    .filter((each) => each.endedBy !== null && each.clientBytes > 0)
    .filter((each) => carriesKafka(model, each.server) && !lacksOneDirection(model, each));

  const byCloser = groupByFields(closedConnections, (connection) => {
    const closer = closerOf(model, connection);
    // A client's timers are its own, while those of a server or a firewall apply to all hosts.
    return [connection.server.address, closer, closer === 'client' ? connection.host : null];
  });

  return byCloser
    .map((group) => patternAmong(model, group))
    .filter(isNonEmpty)
    .sort(largestFirst);
}

function closerOf(model: Model, connection: CapturedConnection): TimedClose['closer'] {
  const mayBeTls = isTls(connection.clientFirstBytes) || headerOnlyConnections(model).has(connection);
  return mayBeTls ? tlsCloser(connection) : connection.endedBy;
}

/** The closes that follow a pattern, among connections with one server and closer. Empty if there is no pattern. */
function patternAmong(model: Model, connections: NonEmpty<CapturedConnection>): TimedClose[] {
  if (connections.length < MIN_OCCASIONS) return [];

  const closer = closerOf(model, connections[0]);
  const byIdleTime = timedCloses(connections, closer, 'idle');
  const byUnansweredTime = timedCloses(connections, closer, 'unanswered');
  const byAge = timedCloses(connections, closer, 'age');
  // Among many closes, a few have the same time by chance. So a pattern must cover half of the connections of known age.
  const minCloses = byAge.length / 2;
  const isPattern = (closes: readonly TimedClose[]) => closes.length >= minCloses && countOccasions(closes) >= MIN_OCCASIONS;

  const candidates = [byIdleTime, byUnansweredTime, byAge].map(largestSetOfSameDuration);
  const largestPattern = candidates.sort(largestFirst).find(isPattern);
  if (largestPattern) return largestPattern;

  // Where requests can't be read, many short connections are worth stating even if their ages differ.
  const shortLives = byAge.filter(({ connection, millis }) => millis < SHORT_LIFE_MILLIS && headerOnlyConnections(model).has(connection));
  if (closer === 'client' && shortLives.length < MIN_SHORT_LIVES_OF_CLIENT) return [];
  return isPattern(shortLives) ? shortLives : [];
}

function largestFirst(one: readonly TimedClose[], other: readonly TimedClose[]): number {
  return other.length - one.length;
}

function timedCloses(
  connections: readonly CapturedConnection[],
  closer: TimedClose['closer'],
  measure: TimedClose['measure'],
): TimedClose[] {
  return connections.flatMap((connection) => {
    const millis = millisOf(connection, measure);
    const isMeasured = millis !== null && millis >= 0;
    return isMeasured ? [{ connection, closer, measure, millis }] : [];
  });
}

/** Null if the measure doesn't apply. */
function millisOf({ synCount, first, ended, lastData }: CapturedConnection, measure: TimedClose['measure']): number | null {
  switch (measure) {
    case 'age':
      return synCount > 0 ? elapsed(first, ended) : null;
    case 'idle':
      return lastData?.sender === 'server' ? lastData.millisBeforeEnd : null;
    case 'unanswered':
      return lastData?.sender === 'client' ? lastData.millisBeforeEnd : null;
  }
}

/**
 * The largest subset with nearly equal durations, found by sliding a window over the sorted durations. Of 5, 30, 31, 33 and 60 s, that is
 * 30, 31 and 33 s. Durations that are too short for a timeout are left out.
 */
function largestSetOfSameDuration(closes: readonly TimedClose[]): TimedClose[] {
  const sorted = closes.filter(({ millis }) => millis >= SHORTEST_TIMEOUT_MILLIS).sort((one, other) => one.millis - other.millis);

  let widest = { start: 0, length: 0 };
  let start = 0;
  for (const [index, { millis }] of sorted.entries()) {
    while (millis > SAME_RATIO * (sorted[start] as TimedClose).millis) start++;
    const length = index + 1 - start;
    if (length > widest.length) widest = { start, length };
  }
  return sorted.slice(widest.start, widest.start + widest.length);
}

/** An occasion begins with a close, and lasts as long as the shortest timeout. Closes at 0 s, 0.2 s and 30 s are two occasions. */
function countOccasions(closes: readonly TimedClose[]): number {
  const endTimes = closes.flatMap(({ connection }) => connection.ended ?? []).sort(compareTimes);
  let occasionStart: PacketPosition | null = null;
  let count = 0;
  for (const ended of endTimes) {
    if (occasionStart !== null && elapsed(occasionStart, ended) < SHORTEST_TIMEOUT_MILLIS) continue;
    occasionStart = ended;
    count++;
  }
  return count;
}
