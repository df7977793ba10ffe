import { type Segment, TcpFlag } from '../net/segment.ts';
import type { FlowEntry } from './flow-entry.ts';

/** Beyond this, the oldest is forgotten. Few are enough, since a proxy forwards a request within milliseconds. */
const REMEMBERED = 64;

const NONE: readonly FlowEntry[] = [];

/**
 * Without a TCP handshake, a connection's first segment is held back until a reply shows that the capture is in order (`delivery.ts`). A
 * proxy on the captured host replies only after the broker has. The Kafka stage would then see the forwarded request before the client's,
 * and count both. So connections to a loopback address don't wait once the capture has other connections, which a proxy may have opened.
 */
export class LoopbackStarts {
  /** Null once a connection to another address was seen. */
  #waiting: FlowEntry[] | null = [];

  /** Records a new connection, and returns the connections that should stop waiting. */
  opened(entry: FlowEntry, first: Segment): readonly FlowEntry[] {
    const waiting = this.#waiting;
    if (!isToLoopback(first)) {
      this.#waiting = null;
      return waiting ?? NONE;
    }
    if ((first.flags & TcpFlag.syn) !== 0) return NONE;
    if (waiting === null) return [entry];
    if (waiting.push(entry) > REMEMBERED) waiting.shift();
    return NONE;
  }
}

/** 127.0.0.0/8 or ::1. */
function isToLoopback({ ipVersion, destination0, destination1, destination2, destination3 }: Segment): boolean {
  if (ipVersion === 4) return destination3 >>> 24 === 127;
  return (destination0 | destination1 | destination2) === 0 && destination3 === 1;
}
