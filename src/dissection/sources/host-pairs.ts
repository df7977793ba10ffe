// Collects evidence that a clock was set back, for captures in which no connection lasts across the step back in time. Say the packets
// before the step and the packets after it both show one client sending to one broker without a pause from 150 s to 250 s. If the two sets
// share no segment, they can't be recordings of the same 100 seconds, so the clock has shown those times twice.

import { epochMillis } from '../../pipeline/capture/packet.ts';
import type { Segment } from '../../pipeline/net/segment.ts';
import { HASH_FACTOR } from './shared-segments.ts';

/** Only this many pairs of hosts are tracked. A capture with many more is likely to have a connection that lasts across the step. */
const MAX_PAIRS = 16;
/**
 * Two periods of activity must overlap for more than this many times their longest pause. This rules out rotated files that were
 * concatenated as 1, 3, 2. The period of files 1 and 3 contains that of file 2, but only within the pause between files 1 and 3.
 */
const MIN_OVERLAP_IN_PAUSES = 3;

/** When one host sent data to another. `first` and `last` are milliseconds since 1970, and `longestPause` is in milliseconds. */
interface Activity {
  readonly first: number;
  last: number;
  longestPause: number;
}

/** When each host has sent data to another, on any connection to the same port. */
export class HostPairs {
  readonly #activities = new Map<number, Activity>();

  add({ source3, destination3, sourcePort, destinationPort, packet }: Segment): void {
    // A client's port is usually the higher one, and changes with each connection.
    const port = Math.min(sourcePort, destinationPort);
    const hash = Math.imul(Math.imul(source3, HASH_FACTOR) ^ destination3, HASH_FACTOR) ^ port;
    const millis = epochMillis(packet);
    this.#extend(hash, millis, millis, 0);
  }

  /** Adds the activity of a later period. */
  include(later: HostPairs): void {
    for (const [hash, { first, last, longestPause }] of later.#activities) this.#extend(hash, first, last, longestPause);
  }

  /** Whether a pair is active throughout some period both here and in `other`. */
  talkAtSameTimes(other: HostPairs): boolean {
    return this.#activities.entries().some(([hash, one]) => {
      const same = other.#activities.get(hash);
      if (same === undefined) return false;

      const overlap = Math.min(one.last, same.last) - Math.max(one.first, same.first);
      return overlap > MIN_OVERLAP_IN_PAUSES * Math.max(one.longestPause, same.longestPause);
    });
  }

  #extend(hash: number, first: number, last: number, longestPause: number): void {
    const known = this.#activities.get(hash);
    if (known !== undefined) {
      known.longestPause = Math.max(known.longestPause, longestPause, first - known.last);
      known.last = Math.max(known.last, last);
    } else if (this.#activities.size < MAX_PAIRS) this.#activities.set(hash, { first, last, longestPause });
  }
}
