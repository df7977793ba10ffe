import { MAX_TRAFFIC_PARTITIONS } from '../../limits.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import { elapsed, isAfter } from '../../request/instants.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import type { Server } from '../../request/server.ts';
import { PerClusterStore } from './per-cluster.ts';

/**
 * For this long after a change, a broker that contradicts it is assumed to have stale metadata. It is short, because a follower may really
 * rejoin an ISR soon after.
 */
export const STALE_MILLIS = 2000;
/** How many of a partition's latest signs are searched for one that a message repeats. */
const SEARCHED_SIGNS = 64;
/** Beyond this, a first sign that only confirms the listed leader isn't kept. That saves memory, but costs a lookup for each request. */
const MANY_PARTITIONS = 4096;

export type PartitionKey = number | string;

/** A period in which a server handled requests that only a partition's leader handles. */
export interface Service {
  /** The strongest evidence in the period, from weak to strong. */
  kind: 'acks=1' | 'acks=all' | 'follower';
  readonly firstRequest: RequestInfo;
  /** When the latest request was sent. */
  last: PacketPosition;
  readonly previous: LeaderSign | undefined;
}

/** A message named the leader, but not the ISR. */
interface NamedLeader {
  readonly kind: 'named';
  readonly firstRequest: RequestInfo;
  readonly leader: number;
  readonly leaderEpoch: number;
  readonly previous: LeaderSign | undefined;
}

export type LeaderSign = Service | NamedLeader;

const SIGN_BYTES = 150;

/** What shows a partition's leader besides its listed states. Node ids may appear later, so entities/leaders.ts judges these signs. */
export class LeaderSigns extends PerClusterStore {
  /** Linked lists, newest first: most partitions have one sign, and an array would double its memory. */
  readonly latest = new Map<PartitionKey, LeaderSign>();
  readonly #budget = this.budget('further observations of partition leaders', MAX_TRAFFIC_PARTITIONS, SIGN_BYTES);
  /** The partitions that one request is the first to show share a sign. Idle partitions appear only in a follower's first Fetch. */
  #shared: Service | undefined;

  /** A new period begins after a pause in which the partition's state changed, or another broker may have begun to lead. */
  served(
    key: PartitionKey,
    request: RequestInfo,
    kind: Service['kind'],
    states: ReadonlyMap<PartitionKey, { leader: number; since: PacketPosition }>,
  ): void {
    const previous = this.#unshared(key);
    for (let sign = previous, i = 0; sign !== undefined && i < SEARCHED_SIGNS; sign = sign.previous, i++) {
      if (sign.kind === 'named' || sign.firstRequest.server !== request.server) continue;
      const pause = elapsed(sign.last, request.sentAt);
      if (pause >= STALE_MILLIS && (elapsed(sign.last, states.get(key)?.since ?? null) > 0 || this.#isInterrupted(sign, previous))) break;
      if (!(pause < 0)) sign.last = request.sentAt;
      if (sign.kind === 'acks=1' || kind === 'follower') sign.kind = kind;
      return;
    }
    const isOnlyConfirmation = previous === undefined && states.get(key)?.leader === this.brokers.nodeAt(request.server);
    if ((isOnlyConfirmation && this.latest.size >= MANY_PARTITIONS) || !this.#budget.take()) return;
    if (this.#shared?.firstRequest !== request) this.#shared = { kind, firstRequest: request, last: request.sentAt, previous: undefined };
    this.latest.set(key, previous === undefined ? this.#shared : { kind, firstRequest: request, last: request.sentAt, previous });
  }

  /** `leaderEpoch` is -1 if the message has none. */
  named(key: PartitionKey, firstRequest: RequestInfo, leader: number, leaderEpoch: number): void {
    const previous = this.#unshared(key);
    for (let sign = previous, i = 0; sign !== undefined && i < SEARCHED_SIGNS; sign = sign.previous, i++)
      if (sign.kind === 'named' && leaderEpoch >= 0 && sign.leaderEpoch >= leaderEpoch) return;
    if (this.#budget.take()) this.latest.set(key, { kind: 'named', firstRequest, leader, leaderEpoch, previous });
  }

  delete(key: PartitionKey): boolean {
    for (let sign = this.latest.get(key); sign !== undefined; sign = sign.previous) this.#budget.release();
    return this.latest.delete(key);
  }

  /** The latest sign of a partition, copied if other partitions may share it. */
  #unshared(key: PartitionKey): LeaderSign | undefined {
    const sign = this.latest.get(key);
    if (sign === undefined || sign.previous !== undefined || sign.kind === 'named' || sign.last !== sign.firstRequest.sentAt) return sign;
    const copy = { kind: sign.kind, firstRequest: sign.firstRequest, last: sign.last, previous: undefined };
    this.latest.set(key, copy);
    return copy;
  }

  #isInterrupted(service: Service, latest: LeaderSign | undefined): boolean {
    const nodeOf = (server: Server) => this.brokers.nodeAt(server) ?? server.host;
    const { server } = service.firstRequest;
    for (let sign = latest; sign !== undefined && sign !== service; sign = sign.previous) {
      const isOther = sign.kind === 'named' || nodeOf(sign.firstRequest.server) !== nodeOf(server);
      if (isOther && isAfter(sign.firstRequest.answeredAt, service.last)) return true;
    }
    return false;
  }
}
