import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { elapsed, isAfter, type Span } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';

/** When a member of a group last sent each kind of request. */
export class MemberActivity {
  /** The latest Fetch of its client before the member's first request. A Fetch names no member. */
  readonly fetchBefore: PacketPosition | null;
  heartbeat: PacketPosition | null = null;
  commit: { readonly at: PacketPosition; readonly isRefused: boolean } | null = null;
  /** The longest time from a response of its coordinator to its next heartbeat. */
  silence: (Span & { readonly heartbeat: RequestInfo }) | null = null;
  /** Its latest heartbeat, JoinGroup or SyncGroup. A member sends no heartbeats while it waits for the other two. */
  #previous: RequestInfo | null = null;

  constructor(fetchBefore: PacketPosition | null) {
    this.fetchBefore = fetchBefore;
  }

  joined(request: RequestInfo): void {
    this.#previous = request;
  }

  /** `countsSilence` is false before the time window. */
  sentHeartbeat(request: RequestInfo, countsSilence: boolean): void {
    // A request without a response is reported late.
    if (this.heartbeat !== null && isAfter(this.heartbeat, request.sentAt)) return;
    const previous = this.#previous;
    const longestMillis = this.silence === null ? 0 : elapsed(this.silence.first, this.silence.last);
    if (countsSilence && previous?.server === request.server && elapsed(previous.answeredAt, request.sentAt) > longestMillis)
      this.silence = { first: previous.answeredAt, last: request.sentAt, heartbeat: request };
    this.heartbeat = request.sentAt;
    this.#previous = request;
  }

  committed({ sentAt: at }: RequestInfo, isRefused: boolean): void {
    if (this.commit === null || !isAfter(this.commit.at, at)) this.commit = { at, isRefused };
  }
}
