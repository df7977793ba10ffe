// Evidence that a clock was set back, for captures whose connections are too short to go on across the step. Say the packets before the
// step and those after it both show a client sending to a broker all the time from 150 s to 250 s. If they share no segment, those can't be
// the same 100 seconds.

import { epochMillis } from '../../pipeline/capture/packet.ts';
import type { Segment } from '../../pipeline/net/segment.ts';
import { HASH_FACTOR } from './shared-segments.ts';

/** Only the first pairs are followed. A capture with many more also has connections that last. */
const MAX_PAIRS = 16;
/**
 * An overlap must be this many times as long as the longest pause. This rules out rotated files that were concatenated as 1, 3, 2. The
 * period of files 1 and 3 overlaps with that of file 2, but only during its own pause between the two files.
 */
const MIN_OVERLAP_IN_PAUSES = 3;

/** Times are milliseconds since 1970. */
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

  /** Adds those of a later period. */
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
