// A "sign" is evidence of a partition's leader other than a listing of its whole state, as in Metadata. Either a message
// named the leader, or a server handled requests that only a leader handles.

import { MAX_TRAFFIC_PARTITIONS } from '../../../limits.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { elapsed, isAfter, isKnownBefore, isOlderThanKnown } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import { PerClusterStore } from '../memory/per-cluster.ts';

/**
 * How long a change of a partition's leader or ISR is assumed to take to reach all brokers. A broker that contradicts the change within
 * this time counts as having stale metadata. The time is short, because a follower may really rejoin an ISR soon after it was removed.
 */
export const STALE_MILLIS = 2000;
/** How many of a partition's latest signs are searched for one that a message repeats. */
const SEARCHED_SIGNS = 64;
/**
 * Once this many partitions have signs, a partition's first sign isn't kept if it only confirms the leader that Metadata listed. That saves
 * memory in large clusters, but costs time: each further request for such a partition must look up the listed leader again.
 */
const MANY_PARTITIONS = 4096;

export type PartitionKey = number | string;

/** The leader in each partition's latest listed state, and when that state was first seen. */
type ListedLeaders = ReadonlyMap<PartitionKey, { leader: number; since: PacketPosition }>;

/** How strongly a request shows that its server leads: a Produce with acks=1 or acks=all, or a follower's Fetch. */
const STRENGTHS = { 'acks=1': 1, 'acks=all': 2, follower: 3 };

/** A period in which a server handled requests that only a partition's leader handles. */
export interface ServingPeriod {
  /** The strongest evidence in the period. */
  kind: keyof typeof STRENGTHS;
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

export type LeaderSign = ServingPeriod | NamedLeader;

/** The estimated heap size of one sign. */
const SIGN_BYTES = 150;

/** Collects the signs of each partition. The node id of a server may appear later, so entities/ judges them after reading. */
export class LeaderSigns extends PerClusterStore {
  /** Linked lists, newest first: most partitions have one sign, and an array would double its memory. */
  readonly latest = new Map<PartitionKey, LeaderSign>();
  readonly #budget = this.budget('further observations of partition leaders', MAX_TRAFFIC_PARTITIONS, SIGN_BYTES);
  /** Partitions whose first sign is the same request share one period, which `#unshareLatest` copies before it can change. */
  #sharedPeriod: ServingPeriod | undefined;

  /** Records that a server handled a request as the leader. That extends the server's current period, or begins a new one. */
  recordServedRequest(key: PartitionKey, request: RequestInfo, kind: ServingPeriod['kind'], listedLeaders: ListedLeaders): void {
    const latestSign = this.#unshareLatest(key);
    const period = latestPeriodOf(request.server, latestSign);
    if (period !== undefined && !this.#hasEnded(key, period, request, listedLeaders)) {
      extendPeriod(period, request, kind);
      return;
    }

    if (latestSign === undefined) this.#addFirstPeriod(key, request, kind, listedLeaders);
    else if (this.#budget.take()) this.latest.set(key, newPeriod(kind, request, latestSign));
  }

  /** `leaderEpoch` is -1 if the message has none. */
  recordNamedLeader(key: PartitionKey, firstRequest: RequestInfo, leader: number, leaderEpoch: number): void {
    const latestSign = this.#unshareLatest(key);
    if (leaderEpoch >= 0 && hasNamedEpoch(leaderEpoch, latestSign)) return;

    if (this.#budget.take()) this.latest.set(key, { kind: 'named', firstRequest, leader, leaderEpoch, previous: latestSign });
  }

  delete(key: PartitionKey): boolean {
    for (let sign = this.latest.get(key); sign !== undefined; sign = sign.previous) this.#budget.release();
    return this.latest.delete(key);
  }

  #addFirstPeriod(key: PartitionKey, request: RequestInfo, kind: ServingPeriod['kind'], listedLeaders: ListedLeaders): void {
    const confirmsListedLeader = listedLeaders.get(key)?.leader === this.brokers.nodeAt(request.server);
    if (confirmsListedLeader && this.latest.size >= MANY_PARTITIONS) return;
    if (!this.#budget.take()) return;

    // Sharing saves memory for idle partitions, which appear only in a follower's first Fetch.
    if (this.#sharedPeriod?.firstRequest !== request) this.#sharedPeriod = newPeriod(kind, request);
    this.latest.set(key, this.#sharedPeriod);
  }

  /** Gives a partition its own copy of a period that may be shared, and returns the partition's latest sign. */
  #unshareLatest(key: PartitionKey): LeaderSign | undefined {
    const sign = this.latest.get(key);
    if (sign === undefined || sign.kind === 'named') return sign;

    const isFirstSign = sign.previous === undefined;
    const hasOnlyFirstRequest = sign.last === sign.firstRequest.sentAt;
    const mayBeShared = isFirstSign && hasOnlyFirstRequest;
    if (!mayBeShared) return sign;

    const copy = newPeriod(sign.kind, sign.firstRequest);
    this.latest.set(key, copy);
    return copy;
  }

  /**
   * Whether a server's next request begins a new period. It does if the server had no such request for {@link STALE_MILLIS}, and in that
   * time either the partition's listed state changed or a sign pointed to another possible leader.
   */
  #hasEnded(key: PartitionKey, period: ServingPeriod, nextRequest: RequestInfo, listedLeaders: ListedLeaders): boolean {
    const hasPaused = elapsed(period.last, nextRequest.sentAt) >= STALE_MILLIS;
    if (!hasPaused) return false;

    const state = listedLeaders.get(key);
    const hasStateChanged = state !== undefined && isKnownBefore(period.last, state.since);
    return hasStateChanged || this.#mayHaveOtherLeaderAfter(key, period);
  }

  #mayHaveOtherLeaderAfter(key: PartitionKey, period: ServingPeriod): boolean {
    for (let sign = this.latest.get(key); sign !== undefined && sign !== period; sign = sign.previous) {
      const mayBeOtherLeader = sign.kind === 'named' || this.#nodeOrHostOf(sign) !== this.#nodeOrHostOf(period);
      if (mayBeOtherLeader && isAfter(sign.firstRequest.answeredAt, period.last)) return true;
    }
    return false;
  }

  #nodeOrHostOf({ firstRequest: { server } }: ServingPeriod) {
    return this.brokers.nodeAt(server) ?? server.host;
  }
}

function latestPeriodOf(server: Server, latestSign: LeaderSign | undefined): ServingPeriod | undefined {
  let sign = latestSign;
  for (let i = 0; sign !== undefined && i < SEARCHED_SIGNS; i++) {
    if (sign.kind !== 'named' && sign.firstRequest.server === server) return sign;
    sign = sign.previous;
  }
  return undefined;
}

function extendPeriod(period: ServingPeriod, { sentAt }: RequestInfo, kind: ServingPeriod['kind']): void {
  const isOutOfOrder = isOlderThanKnown(sentAt, period.last);
  if (!isOutOfOrder) period.last = sentAt;

  if (kind === period.kind) return;
  if (STRENGTHS[kind] > STRENGTHS[period.kind]) period.kind = kind;
}

function newPeriod(kind: ServingPeriod['kind'], firstRequest: RequestInfo, previous?: LeaderSign): ServingPeriod {
  return { kind, firstRequest, last: firstRequest.sentAt, previous };
}

/** Whether a recent message already named the leader of this epoch or of a later one. */
function hasNamedEpoch(leaderEpoch: number, latestSign: LeaderSign | undefined): boolean {
  let sign = latestSign;
  for (let i = 0; sign !== undefined && i < SEARCHED_SIGNS; i++) {
    if (sign.kind === 'named' && sign.leaderEpoch >= leaderEpoch) return true;
    sign = sign.previous;
  }
  return false;
}
