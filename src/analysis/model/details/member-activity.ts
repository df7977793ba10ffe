import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { elapsed, isOlderThanKnown, type Span } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';

/** When a member of a group last sent each kind of request. */
export class MemberActivity {
  /**
   * The client's latest Fetch before this member's first request. A Fetch names no member, so this is taken as the last Fetch of the member
   * that this one succeeded.
   */
  readonly predecessorFetchAt: PacketPosition | null;
  heartbeat: PacketPosition | null = null;
  commit: { readonly at: PacketPosition; readonly isRefused: boolean } | null = null;
  /** The longest time from a response of its coordinator to its next heartbeat. */
  silence: (Span & { readonly heartbeat: RequestInfo }) | null = null;
  /**
   * The latest heartbeat, JoinGroup or SyncGroup. A member sends no heartbeats while it waits for a JoinGroup or SyncGroup response, so
   * that wait doesn't count as silence.
   */
  #previous: RequestInfo | null = null;

  constructor(fetchBefore: PacketPosition | null) {
    this.predecessorFetchAt = fetchBefore;
  }

  recordJoin(request: RequestInfo): void {
    this.#previous = request;
  }

  /** The gap before a heartbeat is measured only if the heartbeat lies in the time window of `--since` and `--until`. */
  recordHeartbeat(request: RequestInfo, isInTimeWindow: boolean): void {
    // A request without a response is reported late, and so may be older than the latest heartbeat.
    if (isOlderThanKnown(request.sentAt, this.heartbeat)) return;

    const previous = this.#previous;
    const hasSameCoordinator = previous?.server === request.server;
    if (isInTimeWindow && hasSameCoordinator) {
      const gapMillis = elapsed(previous.answeredAt, request.sentAt);
      const longestMillis = this.silence === null ? 0 : elapsed(this.silence.first, this.silence.last);
      if (gapMillis > longestMillis) this.silence = { first: previous.answeredAt, last: request.sentAt, heartbeat: request };
    }

    this.heartbeat = request.sentAt;
    this.#previous = request;
  }

  recordCommit({ sentAt: at }: RequestInfo, isRefused: boolean): void {
    const isOutOfOrder = this.commit !== null && isOlderThanKnown(at, this.commit.at);
    if (!isOutOfOrder) this.commit = { at, isRefused };
  }
}
