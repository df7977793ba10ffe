import { groupBy } from '../../../base/collections.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { BROKER, GROUP } from '../../../protocol/schema/enums.ts';
import { brokerAt } from '../../entities/brokers/brokers.ts';
import { groupOfMember, memberships } from '../../entities/groups/memberships.ts';
import type { Member } from '../../model/groups/members.ts';
import { type Model, memoized } from '../../model/model.ts';
import { libraryOfClient, POLL_KEY } from './member-libraries.ts';
import { successorOf } from './successors.ts';

// Finds a member's timeouts, which depend on its protocol and its library. Only a join request states their values. For a member
// that joined before the capture, they are taken from another member whose join was captured, called the source.

/** The default of `group.min.session.timeout.ms`. */
const MIN_CLASSIC_SESSION_MILLIS = 6000;
/** The default of `group.consumer.min.session.timeout.ms`, and of the same keys for share and Streams groups. */
const MIN_NEW_PROTOCOL_SESSION_MILLIS = 45_000;
/** The default of `group.consumer.min.heartbeat.interval.ms`. */
const MIN_NEW_PROTOCOL_HEARTBEAT_MILLIS = 5000;
const LONGEST_DEFAULT_HEARTBEAT_MILLIS = 5000;

export const WORKER_POLL_KEY = 'rebalance.timeout.ms';

export interface Timeout {
  readonly millis: number;
  /** False if only another client of the group stated it. */
  readonly isOwn: boolean;
}

/**
 * The member whose join states the timeouts of this one. In order of preference: itself, the next membership on its connection, another
 * membership of its client, or any member of its group.
 */
export function timeoutSourceOf(model: Model, member: Member): Member | undefined {
  if (member.hasStatedTimeouts) return member;

  const sources = timeoutSourcesByGroup(model).get(groupOfMember(model, member));
  const memberOfSameClient = sources?.byClient.get(member.lastRequest.client)?.[0];
  return successorOf(model, member) ?? memberOfSameClient ?? sources?.first;
}

const timeoutSourcesByGroup = memoized((model) => {
  const groups = [...memberships(model).values()];
  return new Map(groups.map(({ group, members }) => [group, timeoutSourcesAmong(members)]));
});

function timeoutSourcesAmong(members: readonly Member[]) {
  const sources = members.filter(({ hasStatedTimeouts }) => hasStatedTimeouts);
  return { first: sources[0], byClient: groupBy(sources, ({ request }) => request.client) };
}

/** A member's session timeout; null if no join shows it. Only classic members send one. For the others, the broker sets it (KIP-848). */
export function sessionTimeoutOf(model: Model, member: Member): Timeout | null {
  const source = timeoutSourceOf(model, member);
  if (source?.protocol !== 'classic' || !mayBeClassic(member)) return null;
  return { millis: source.assumedSessionTimeoutMillis, isOwn: source.lastRequest.client === member.lastRequest.client };
}

/** The protocol is unknown if the capture has only the member's commits. */
function mayBeClassic({ protocol }: Member): boolean {
  return protocol === 'classic' || protocol === null;
}

/** A lower bound for a session timeout that no join states. */
export function shortestSessionMillis(model: Model, member: Member): number {
  const knownHeartbeatMillis = member.heartbeatIntervalMillis ?? successorOf(model, member)?.heartbeatIntervalMillis;
  const heartbeatMillis = knownHeartbeatMillis ?? LONGEST_DEFAULT_HEARTBEAT_MILLIS;
  // A session is assumed to last for at least two heartbeats.
  const shortestPlausibleMillis = Math.max(MIN_CLASSIC_SESSION_MILLIS, 2 * heartbeatMillis);
  if (mayBeClassic(member)) return shortestPlausibleMillis;

  const configuredMillis = configuredSessionMillis(model, member);
  if (configuredMillis !== null) return configuredMillis;

  // A heartbeat interval below the default minimum shows that the broker's limits were lowered, so its session limit may be lower too.
  const hasBrokerLoweredMinimums = heartbeatMillis < MIN_NEW_PROTOCOL_HEARTBEAT_MILLIS;
  return hasBrokerLoweredMinimums ? shortestPlausibleMillis : MIN_NEW_PROTOCOL_SESSION_MILLIS;
}

/** The session timeout that a group config sets for a member at a time; null for a classic member, or if the capture lacks the config. */
export function groupSessionTimeout(model: Model, member: Member, at: PacketPosition): Timeout | null {
  if (mayBeClassic(member)) return null;

  const { protocol, groupId, lastRequest } = member;
  const config = model.configs.undisputedValueAt({ type: GROUP, name: groupId }, `${protocol}.session.timeout.ms`, at, lastRequest.server);
  const millis = Number(config?.value);
  return millis > 0 ? { millis, isOwn: true } : null;
}

/** The group's session timeout or else its coordinator's minimum, if the capture has that config. */
function configuredSessionMillis(model: Model, member: Member): number | null {
  const { server, sentAt } = member.lastRequest;
  const groupTimeout = groupSessionTimeout(model, member, sentAt);
  if (groupTimeout !== null) return groupTimeout.millis;

  const coordinator = { type: BROKER, name: String(brokerAt(model, server).nodeId) };
  const minimum = model.configs.undisputedValueAt(coordinator, `group.${member.protocol}.min.session.timeout.ms`, sentAt, server);
  return Number(minimum?.value) || null;
}

/** Whether a member is a consumer, a Connect worker or something else. */
export function kindOfMember(model: Model, member: Member): Member['kind'] {
  const source = timeoutSourceOf(model, member);
  if (source !== undefined) return source.kind;

  // Without any join of the group, only the reason for leaving identifies a worker (`WorkerCoordinator.handlePollTimeoutExpiry`).
  return member.end?.reason?.startsWith('worker poll') ? 'connect' : 'consumer';
}

/** The config that limits the time between a member's polls; null if it has none. An unknown library is assumed to have one. */
export function pollLimitKeyOf(model: Model, member: Member): typeof POLL_KEY | typeof WORKER_POLL_KEY | null {
  const kind = kindOfMember(model, member);
  if (kind === 'connect') return WORKER_POLL_KEY;
  if (kind === 'other' || member.protocol === 'share') return null;
  return libraryOfClient(model, member.lastRequest.client)?.hasNoPollLimit ? null : POLL_KEY;
}
