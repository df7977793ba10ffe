import { MAX_BROKER_ADDRESSES } from '../../../limits.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { senderTextLength } from '../clients/clients.ts';
import { Store } from '../memory/bounded.ts';
import { CoarseLatency } from '../statistics/coarse-latency.ts';

// A follower confirms the records of a Fetch response with the offsets in its next Fetch. The time between the two is the follower's
// delay. It is spent on the network and in the follower, so it does not grow when the leader is slow.

/** A follower in the same region confirms records within a few milliseconds. */
export const SLOW_FOLLOWER_MILLIS = 100;
/** This many prompt confirmations in a row end a slow period. */
const PROMPT_TO_END = 3;
/** A period with fewer slow confirmations is not kept. One or two may be due to a garbage collection or a lost packet. */
const MIN_SLOW = 5;

/** A time in which a follower was mostly slow to confirm records. */
export interface SlowPeriod {
  readonly link: ReplicationLink;
  /** The response that was the first to be confirmed slowly, and the Fetch with the last slow confirmation. */
  readonly first: PacketPosition;
  last: PacketPosition;
  readonly delays: CoarseLatency;
  slowCount: number;
  /** The number of prompt confirmations since the last slow one. */
  promptInRow: number;
}

/** One follower at one listener of a leader, over all its connections. */
export interface ReplicationLink {
  readonly nodeId: number;
  /** The follower's first Fetch that returned records above the high watermark. */
  readonly request: RequestInfo;
  readonly delays: CoarseLatency;
  /** The slow period that the follower is in; null while it is prompt. */
  openSlowPeriod: SlowPeriod | null;
}

const keyOf = (nodeId: number, { server }: RequestInfo) => `${nodeId} ${server}`;

/** How soon followers confirm the records that their leaders have yet to commit. */
export class Confirmations extends Store {
  readonly links = this.map<string, ReplicationLink>('followers', MAX_BROKER_ADDRESSES, ({ request }) => senderTextLength(request));
  readonly slowPeriods = this.list<SlowPeriod>('slow periods of followers', MAX_BROKER_ADDRESSES, ({ link }) =>
    senderTextLength(link.request),
  );

  ensureLink(nodeId: number, request: RequestInfo): ReplicationLink {
    return this.links.ensure(keyOf(nodeId, request), () => ({ nodeId, request, delays: new CoarseLatency(), openSlowPeriod: null }));
  }

  /** The median delay of the follower that sent this Fetch, at that listener; null if it confirmed no records there. */
  delayMillisOf(nodeId: number, fetch: RequestInfo): number | null {
    return this.links.get(keyOf(nodeId, fetch))?.delays.percentiles()?.p50 ?? null;
  }

  /** Records that a follower confirmed the response at `respondedAt` with its Fetch at `confirmedAt`. */
  recordConfirmation(link: ReplicationLink, respondedAt: PacketPosition, confirmedAt: PacketPosition, delayMillis: number): void {
    const delayNanos = delayMillis * 1e6;
    link.delays.add(delayNanos);

    const isSlow = delayMillis >= SLOW_FOLLOWER_MILLIS;
    if (isSlow)
      link.openSlowPeriod ??= { link, first: respondedAt, last: confirmedAt, delays: new CoarseLatency(), slowCount: 0, promptInRow: 0 };
    const period = link.openSlowPeriod;
    if (period === null) return;

    period.delays.add(delayNanos);
    if (isSlow) {
      period.last = confirmedAt;
      period.promptInRow = 0;
      period.slowCount++;
      // The period is stored once. Later confirmations go on updating the stored object.
      if (period.slowCount === MIN_SLOW) this.slowPeriods.push(period);
    } else {
      period.promptInRow++;
      if (period.promptInRow === PROMPT_TO_END) link.openSlowPeriod = null;
    }
  }
}
