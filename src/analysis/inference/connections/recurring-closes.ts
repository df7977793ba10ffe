// Finds the connections that one side keeps closing after the same time, as a timeout or a maximum age does.

import { groupByFields, isNonEmpty, type NonEmpty } from '../../../base/collections.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { compareTimes, elapsed } from '../../../request/instants.ts';
import { type Connection, carriesKafka, isTls } from '../../entities/connections.ts';
import type { Model } from '../../model/model.ts';
import { lacksOneDirection } from '../coverage.ts';
import { SHORTEST_TIMEOUT_MILLIS } from './failed-attempts.ts';
import { headerOnlyConnections } from './header-only.ts';
import { tlsCloser } from './short-connections.ts';

/** Closes in quick succession are one occasion, as when a process exits. */
const MIN_OCCASIONS = 3;
/** Times are the same if the longest is at most this many times the shortest. */
const SAME_RATIO = 1.15;
const SHORT_LIFE_MILLIS = 5000;
/** Any client closes a few bootstrap connections. */
const MIN_SHORT_LIVES_OF_CLIENT = 10;

export interface TimedClose {
  readonly connection: Connection;
  readonly closer: Connection['endedBy'];
  /** Where `millis` begins. `idle`: at the server's last data. `unanswered`: at the client's, which got no reply. `age`: at the SYN. */
  readonly measure: 'idle' | 'unanswered' | 'age';
  readonly millis: number;
}

/** Groups with the same server, closer and measure, the largest first. */
export function recurringCloses(model: Model, connections: readonly Connection[]): NonEmpty<TimedClose>[] {
  const closed = connections.filter(
    (each) => each.endedBy !== null && each.clientBytes > 0 && carriesKafka(model, each.server) && !lacksOneDirection(model, each),
  );
  // A client's timers are its own, while those of a server or a firewall apply to all hosts.
  const keyOf = (each: Connection) => [each.server.address, closerOf(model, each), closerOf(model, each) === 'client' && each.host];
  return groupByFields(closed, keyOf)
    .map((group) => closedAlike(model, group))
    .filter(isNonEmpty)
    .sort((one, other) => other.length - one.length);
}

function closerOf(model: Model, connection: Connection): TimedClose['closer'] {
  return isTls(connection.clientFirstBytes) || headerOnlyConnections(model).has(connection) ? tlsCloser(connection) : connection.endedBy;
}

function closedAlike(model: Model, group: NonEmpty<Connection>): TimedClose[] {
  if (group.length < MIN_OCCASIONS) return [];
  const closer = closerOf(model, group[0]);
  const timed = (measure: TimedClose['measure']) =>
    group.map((connection) => ({ connection, closer, measure, millis: millisOf(connection, measure) })).filter(({ millis }) => millis >= 0);
  const ages = timed('age');
  // Where requests can't be read, many short connections are worth stating even if their ages differ.
  const short = ages.filter(({ connection, millis }) => millis < SHORT_LIFE_MILLIS && headerOnlyConnections(model).has(connection));
  const candidates = [
    ...[timed('idle'), timed('unanswered'), ages].map(withSameTime).sort((one, other) => other.length - one.length),
    closer !== 'client' || short.length >= MIN_SHORT_LIVES_OF_CLIENT ? short : [],
  ];
  // Among many closes, a few have the same time by chance.
  return candidates.find((alike) => alike.length >= ages.length / 2 && countOccasions(alike) >= MIN_OCCASIONS) ?? [];
}

/** NaN if the measure doesn't apply. */
function millisOf({ attempts, first, ended, lastData }: Connection, measure: TimedClose['measure']): number {
  if (measure === 'age') return attempts > 0 ? elapsed(first, ended) : Number.NaN;
  return lastData?.sender === (measure === 'idle' ? 'server' : 'client') ? lastData.millisBeforeEnd : Number.NaN;
}

/** The largest subset with nearly equal times. */
function withSameTime(all: readonly TimedClose[]): TimedClose[] {
  const sorted = all.filter(({ millis }) => millis >= SHORTEST_TIMEOUT_MILLIS).sort((one, other) => one.millis - other.millis);
  let best = { start: 0, end: 0 };
  let start = 0;
  for (const [index, { millis }] of sorted.entries()) {
    while (millis > SAME_RATIO * (sorted[start] as TimedClose).millis) start++;
    if (index + 1 - start > best.end - best.start) best = { start, end: index + 1 };
  }
  return sorted.slice(best.start, best.end);
}

function countOccasions(closes: readonly TimedClose[]): number {
  let latest: PacketPosition | null = null;
  let count = 0;
  for (const ended of closes.flatMap(({ connection }) => connection.ended ?? []).sort(compareTimes)) {
    if (latest !== null && elapsed(latest, ended) < SHORTEST_TIMEOUT_MILLIS) continue;
    latest = ended;
    count++;
  }
  return count;
}
