import { elapsed, isAfter, type Span } from '../../../origin/instants.ts';
import type { Origin } from '../../../origin/origin.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';

/** When a member of a group last sent each kind of request. */
export class MemberActivity {
  /** The latest Fetch of its client before the member's first request. A Fetch names no member. */
  readonly fetchBefore: PacketPosition | null;
  heartbeat: PacketPosition | null = null;
  commit: { readonly at: PacketPosition; readonly isRefused: boolean } | null = null;
  /** The longest time from a response of its coordinator to its next heartbeat. */
  silence: (Span & { readonly heartbeat: Origin }) | null = null;
  /** Its latest heartbeat, JoinGroup or SyncGroup. A member sends no heartbeats while it waits for the other two. */
  #previous: Origin | null = null;

  constructor(fetchBefore: PacketPosition | null) {
    this.fetchBefore = fetchBefore;
  }

  joined(origin: Origin): void {
    this.#previous = origin;
  }

  /** `countsSilence` is false before the time window. */
  sentHeartbeat(origin: Origin, countsSilence: boolean): void {
    // A request without a response is reported late.
    if (this.heartbeat !== null && isAfter(this.heartbeat, origin.first)) return;
    const previous = this.#previous;
    const longestMillis = this.silence === null ? 0 : elapsed(this.silence.first, this.silence.last);
    if (countsSilence && previous?.server === origin.server && elapsed(previous.last, origin.first) > longestMillis)
      this.silence = { first: previous.last, last: origin.first, heartbeat: origin };
    this.heartbeat = origin.first;
    this.#previous = origin;
  }

  committed({ first: at }: Origin, isRefused: boolean): void {
    if (this.commit === null || !isAfter(this.commit.at, at)) this.commit = { at, isRefused };
  }
}
