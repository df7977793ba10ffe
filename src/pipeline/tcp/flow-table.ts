import { hostPort, isKafkaPort } from '../net/address.ts';
import type { Segment } from '../net/segment.ts';
import type { Direction } from './stream-sink.ts';

/** The two endpoints of a connection, with addresses as 32-bit words as in {@link Segment}. The first endpoint is `source`. */
export class FlowKey {
  // The fields that IPv4 uses come first, to be close together in memory (`npm run bench -- --only chatty`).
  readonly ipVersion: 4 | 6;
  readonly sourcePort: number;
  readonly destinationPort: number;
  readonly source3: number;
  readonly destination3: number;
  readonly source0: number;
  readonly source1: number;
  readonly source2: number;
  readonly destination0: number;
  readonly destination1: number;
  readonly destination2: number;

  constructor(segment: Segment) {
    this.ipVersion = segment.ipVersion;
    this.sourcePort = segment.sourcePort;
    this.destinationPort = segment.destinationPort;
    this.source3 = segment.source3;
    this.destination3 = segment.destination3;
    this.source0 = segment.source0;
    this.source1 = segment.source1;
    this.source2 = segment.source2;
    this.destination0 = segment.destination0;
    this.destination1 = segment.destination1;
    this.destination2 = segment.destination2;
  }

  /** 0 if the first endpoint sent the segment, 1 if the second did, -1 if the segment is between other endpoints. */
  directionOf(segment: Segment): Direction | -1 {
    if (segment.ipVersion !== this.ipVersion) return -1;
    if (
      segment.sourcePort === this.sourcePort &&
      segment.destinationPort === this.destinationPort &&
      segment.source3 === this.source3 &&
      segment.destination3 === this.destination3 &&
      (this.ipVersion === 4 || this.#isFromSource(segment))
    )
      return 0;
    if (
      segment.sourcePort === this.destinationPort &&
      segment.destinationPort === this.sourcePort &&
      segment.source3 === this.destination3 &&
      segment.destination3 === this.source3 &&
      (this.ipVersion === 4 || this.#isFromDestination(segment))
    )
      return 1;
    return -1;
  }

  /** Compares the first three words of the IPv6 addresses. The caller has compared the last word. */
  #isFromSource(segment: Segment): boolean {
    return (
      segment.source0 === this.source0 &&
      segment.source1 === this.source1 &&
      segment.source2 === this.source2 &&
      segment.destination0 === this.destination0 &&
      segment.destination1 === this.destination1 &&
      segment.destination2 === this.destination2
    );
  }

  #isFromDestination(segment: Segment): boolean {
    return (
      segment.source0 === this.destination0 &&
      segment.source1 === this.destination1 &&
      segment.source2 === this.destination2 &&
      segment.destination0 === this.source0 &&
      segment.destination1 === this.source1 &&
      segment.destination2 === this.source2
    );
  }

  /** Whether a segment has exactly one endpoint of direction 1: it goes to the first endpoint, or comes from the second. */
  sharesEndpoint(segment: Segment): boolean {
    if (segment.ipVersion !== this.ipVersion) return false;
    const { destination0, destination1, destination2, destination3, source0, source1, source2, source3 } = segment;
    const isToFirst =
      segment.destinationPort === this.sourcePort &&
      destination3 === this.source3 &&
      (this.ipVersion === 4 || (destination0 === this.source0 && destination1 === this.source1 && destination2 === this.source2));
    const isFromSecond =
      segment.sourcePort === this.destinationPort &&
      source3 === this.destination3 &&
      (this.ipVersion === 4 || (source0 === this.destination0 && source1 === this.destination1 && source2 === this.destination2));
    return isToFirst !== isFromSecond;
  }

  /** A guess for connections without a handshake: the server has a well-known port or one of Kafka's, or else the lower port. */
  get likelyClient(): Direction {
    return portRank(this.sourcePort) >= portRank(this.destinationPort) ? 0 : 1;
  }

  /** The endpoint that sends a direction: `192.0.2.1:51234`. */
  endpoint(direction: Direction): string {
    return direction === 0
      ? hostPort(this.ipVersion, this.source0, this.source1, this.source2, this.source3, this.sourcePort)
      : hostPort(this.ipVersion, this.destination0, this.destination1, this.destination2, this.destination3, this.destinationPort);
  }
}

/** The lower its rank, the likelier a port is a server's. */
export function portRank(port: number): number {
  return isServerPort(port) ? port : port + 0x10000;
}

export function isServerPort(port: number): boolean {
  return port < 1024 || isKafkaPort(port);
}

const FIRST_BUCKETS = 1024;

/** An entry of a {@link FlowTable}. */
interface Chained<Flow> {
  readonly key: FlowKey;
  /** The next entry in the same bucket. */
  chained: Flow | null;
}

/**
 * A hash table that finds a segment's connection by its endpoints, in either direction. It uses chained buckets and int32 hashes for speed
 * (`npm run bench -- --only many`).
 */
export class FlowTable<Flow extends Chained<Flow>> {
  #buckets: (Flow | null)[] = new Array(FIRST_BUCKETS).fill(null);
  #size = 0;
  #last: Flow | null = null;
  /** The direction of the segment in the entry that the last successful {@link find} returned. */
  direction: Direction = 0;

  get size(): number {
    return this.#size;
  }

  find(segment: Segment): Flow | null {
    if (this.#last !== null && this.#isOf(this.#last, segment)) return this.#last;
    for (let at = this.#buckets[this.#bucketOf(segment)] as Flow | null; at !== null; at = at.chained) {
      if (!this.#isOf(at, segment)) continue;
      this.#last = at;
      return at;
    }
    return null;
  }

  #isOf(flow: Flow, segment: Segment): boolean {
    const direction = flow.key.directionOf(segment);
    if (direction < 0) return false;
    this.direction = direction as Direction;
    return true;
  }

  add(flow: Flow): void {
    if (this.#size >= this.#buckets.length) this.#grow();
    this.#insert(flow);
    this.#size++;
    this.#last = flow;
  }

  /** Returns whether the entry was in the table. */
  remove(flow: Flow): boolean {
    if (this.#last === flow) this.#last = null;
    const bucket = this.#bucketOf(flow.key);
    let before: Flow | null = null;
    for (let at = this.#buckets[bucket] as Flow | null; at !== null; at = at.chained) {
      if (at === flow) {
        if (before === null) this.#buckets[bucket] = at.chained;
        else before.chained = at.chained;
        at.chained = null;
        this.#size--;
        return true;
      }
      before = at;
    }
    return false;
  }

  all(): Flow[] {
    const found: Flow[] = [];
    for (const head of this.#buckets) for (let at = head; at !== null; at = at.chained) found.push(at);
    return found;
  }

  #insert(flow: Flow): void {
    const bucket = this.#bucketOf(flow.key);
    flow.chained = this.#buckets[bucket] as Flow | null;
    this.#buckets[bucket] = flow;
  }

  #grow(): void {
    const flows = this.all();
    this.#buckets = new Array(this.#buckets.length * 2).fill(null);
    for (const flow of flows) this.#insert(flow);
  }

  /** The hash adds source and destination, so it is the same for both directions. */
  #bucketOf(key: FlowKey | Segment): number {
    let addresses = (key.source3 + key.destination3) | 0;
    if (key.ipVersion === 6)
      addresses ^= (key.source0 + key.destination0) ^ (key.source1 + key.destination1) ^ (key.source2 + key.destination2);
    const hash = Math.imul(addresses, 0x9e3779b1) ^ Math.imul(key.sourcePort + key.destinationPort, 0x85ebca6b);
    return (hash ^ (hash >>> 15)) & (this.#buckets.length - 1);
  }
}
