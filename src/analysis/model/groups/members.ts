import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { isAfter, type Span } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { isConnected } from '../memory/bounded-map.ts';

/** The default of `session.timeout.ms` and of `group.consumer.session.timeout.ms`. */
const SESSION_TIMEOUT_MILLIS = 45_000;
/** The default of `max.poll.interval.ms`. */
export const POLL_INTERVAL_MILLIS = 300_000;
/** The default of `auto.commit.interval.ms`. */
export const AUTO_COMMIT_MILLIS = 5000;
/** `heartbeat.interval.ms` should be at most a third of the session timeout (`ConsumerConfig`). */
export const HEARTBEATS_PER_SESSION = 3;
/** The generations and member epochs that a coordinator hands out begin at 1, so this is lower than all of them. */
export const NO_GENERATION = 0;
const NONE: readonly never[] = [];

/** What the coordinator of a Streams group reports in place of an error (KIP-1071). */
export interface StreamsStatus {
  /** A name of `streamsStatuses`. */
  readonly name: string;
  readonly detail: string;
  /** The first heartbeat of the latest series that got this status. */
  readonly since: RequestInfo;
}

/** How a membership ends: the member leaves, learns that the coordinator has removed it, or is refused for its epoch (KIP-848). */
export type Ending = 'left' | 'removed' | 'fenced';

/** A connection that a member used for its group requests, from its first request until the member used another one. */
export interface CoordinatorConnection extends Span, Pick<RequestInfo, 'server' | 'endpoint'> {}

/** The time between two requests of a member. */
export interface RequestGap extends Span {
  /** The earlier of the two. */
  readonly previousRequest: RequestInfo;
}

/**
 * One period of membership in a group: a consumer that leaves and joins again is a new member, even with the same member id. A static
 * member remains the same member across restarts, unless it misses a rebalance.
 */
export class Member {
  readonly groupId: string;
  /** The member id. A static member gets a new one at each restart. */
  id: string;
  /** The member id in its first request. `Groups` estimates a member's memory from this id, since the estimate must not change. */
  readonly firstId: string;
  /** Its `group.instance.id`, which makes it static (KIP-345). */
  instanceId: string | null = null;
  /** Its first request in the capture. */
  readonly request: RequestInfo;
  /** The member joined with that first request, so it wasn't in the group before. */
  readonly isNew: boolean;
  lastRequest: RequestInfo;
  /** Null if the capture has only its commits. A consumer group may also have classic members (KIP-848). */
  protocol: 'classic' | 'consumer' | 'share' | 'streams' | null = null;
  /** From the protocol type in its JoinGroup. Kafka Connect and others, such as Schema Registry, use groups too. */
  kind: 'consumer' | 'connect' | 'other' = 'consumer';
  /** The highest generation or member epoch that it has been part of. */
  generation = NO_GENERATION;
  /** The session timeout in its JoinGroup. Without a captured JoinGroup, Kafka's default is assumed. */
  assumedSessionTimeoutMillis = SESSION_TIMEOUT_MILLIS;
  /** Its rebalance timeout, which consumers set to `max.poll.interval.ms`. Without a captured join, Kafka's default is assumed. */
  assumedPollIntervalMillis = POLL_INTERVAL_MILLIS;
  /** The capture has a join of this member. Otherwise the two timeouts are only Kafka's defaults. */
  hasStatedTimeouts = false;
  /** The interval that the coordinator prescribes (KIP-848); null for a classic member. */
  heartbeatIntervalMillis: number | null = null;
  /** The latest Heartbeat of a classic member, and the latest time between two in one generation. */
  heartbeatAt: PacketPosition | null = null;
  heartbeatGapMillis: number | null = null;
  /** Since this time the member has had the same connection to its coordinator, in any generation. */
  connectedSince: PacketPosition;
  /** Since this time the member has had the same generation, on any connection. */
  generationSince: PacketPosition;
  /** Its last few connections before `connectedSince`. */
  formerConnections: readonly CoordinatorConnection[] = NONE;
  /** The longest time between two of its requests since the coordinator last accepted one. */
  silence: RequestGap | null = null;
  /** Its latest response was NOT_COORDINATOR or COORDINATOR_NOT_AVAILABLE. */
  hasLostCoordinator = false;
  /** The silences after such a response or before a new connection that were long enough to commit elsewhere, oldest first. */
  coordinatorGaps: readonly Span[] = NONE;
  /** When its coordinator last closed its connection. */
  disconnectedAt: PacketPosition | null = null;
  /** When it learned that another member had taken its instance id. */
  fencedAt: PacketPosition | null = null;
  /** The heartbeat whose response revoked partitions; reset to null when the member gets the next epoch (KIP-848). */
  revokingHeartbeat: RequestInfo | null = null;
  /** How many partitions it has, or active tasks in a Streams group; null where that isn't known, as during a rebalance. */
  assignment: { readonly partitions: number; readonly since: PacketPosition } | null = null;
  /** One of its assignments in the capture was not empty. */
  hadPartitions = false;
  /** The statuses in its latest heartbeat response. */
  statuses: readonly StreamsStatus[] = NONE;
  /** Null while the membership lasts. */
  end: { readonly how: Ending; readonly request: RequestInfo; readonly reason: string | null } | null = null;
  /** When its client last got records, as of the member's latest request that the coordinator accepted. */
  fetchedAt: PacketPosition | null = null;
  /**
   * The latest commit that advanced an offset, and the one before. Both are kept, because the latest may be only the final commit that a
   * consumer makes when it gives up its partitions.
   */
  advancedAt: PacketPosition | null = null;
  previouslyAdvancedAt: PacketPosition | null = null;
  /** The coordinator accepted a commit, even if it advanced no offset. */
  hasCommitted = false;

  constructor(request: RequestInfo, groupId: string, id: string, isNew: boolean) {
    this.groupId = groupId;
    this.id = this.firstId = id;
    this.request = this.lastRequest = request;
    this.isNew = isNew;
    this.connectedSince = this.generationSince = request.answeredAt;
  }
}

/** Since this time the member has had the same generation and the same connection to its coordinator. */
export function steadySince({ connectedSince, generationSince }: Member): PacketPosition {
  return isAfter(generationSince, connectedSince) ? generationSince : connectedSince;
}

/** Whether a member is still in its group and connected, as far as the capture has been read. */
export function isActive({ end, lastRequest }: Member): boolean {
  return end === null && isConnected(lastRequest.client);
}
