// Finds the TCP segments that were recorded twice, and compares their times.
//
// If hosts A and B both captured a segment, its two timestamps show how far B's clock is ahead:
//
//   from A to B:   time at B − time at A = offset + travel time
//   from B to A:   time at B − time at A = offset − travel time
//
// So a segment in each direction brackets the offset, however long the two travelled (RFC 5905, section 8). With differences of 503 ms and
// 499 ms, it is between 499 and 503 ms.

import { MAX_CLOCK_SAMPLES } from '../../limits.ts';
import { nanosBetween, type PacketTime } from '../../pipeline/capture/packet.ts';
import { HeaderDetails } from '../../pipeline/net/header-details.ts';
import type { Segment } from '../../pipeline/net/segment.ts';

/** Fewer shared segments may be equal by chance, or all have travelled in one direction. */
const MIN_SHARED_SEGMENTS = 4;
/**
 * Segments with equal sequence numbers but different data are different traffic, as from a traffic generator. Up to this fraction of the
 * shared segments may differ, since data can be damaged on the way.
 */
const MAX_DIFFERING_SHARE = 1 / 8;
/** A segment is compared with at most this many earlier recordings of it. */
const MAX_SIGHTINGS = 8;
const COMPARED_PAYLOAD_BYTES = 256;
/**
 * A clock's shift is this much smaller than its lead, so that its copy of a packet stays later than the other clock's copy. This is the
 * resolution of a classic pcap file.
 */
export const MARGIN_NANOS = 1000;
/** 2^32 divided by the golden ratio (Knuth's multiplicative hash). */
export const HASH_FACTOR = 0x9e3779b1;

interface Numbered {
  readonly id: number;
}

/**
 * Compares the timestamps of the segments that two items both recorded. An item is anything that holds packets, such as a range of a file
 * or a capture point. The first item of the pair has the lower id.
 */
export class Comparison<Item extends Numbered> {
  readonly pair: readonly [Item, Item];
  /** The smallest and the largest "time at the second − time at the first". */
  minDifferenceNanos = Number.POSITIVE_INFINITY;
  maxDifferenceNanos = Number.NEGATIVE_INFINITY;
  /** The tightest bounds of the offset, over all brackets. They are infinite until a connection has a shared segment in each direction. */
  lowestUpperBoundNanos = Number.POSITIVE_INFINITY;
  highestLowerBoundNanos = Number.NEGATIVE_INFINITY;
  segments = 0;
  /** How many of the shared segments have different data in the two recordings. */
  differing = 0;

  constructor(first: Item, second: Item) {
    this.pair = [first, second];
  }

  /** Whether the two have recorded the same traffic. */
  get isReliable(): boolean {
    return this.segments >= MIN_SHARED_SEGMENTS && this.differing <= MAX_DIFFERING_SHARE * this.segments;
  }

  /** How much the offset has changed at least. If this is above 0, no single offset fits all brackets: a clock drifts, or was set. */
  get offsetChangeNanos(): number {
    return this.highestLowerBoundNanos - this.lowestUpperBoundNanos;
  }

  /** How much later the second item recorded every segment, less the margin. Negative if it recorded all earlier; 0 if the order varies. */
  get leadNanos(): number {
    return Math.max(0, this.minDifferenceNanos - MARGIN_NANOS) + Math.min(0, this.maxDifferenceNanos + MARGIN_NANOS);
  }

  /** Whether one item recorded both directions of a connection at least `nanos` later than the other. Travel time can't explain that. */
  provesOffset(nanos: number): boolean {
    const hasBothDirections = Number.isFinite(this.lowestUpperBoundNanos);
    return this.isReliable && hasBothDirections && Math.abs(this.leadNanos) >= nanos;
  }

  /** Returns the comparison that results if the second item's times are lowered by `nanos` more than the first item's. */
  shiftedBy(nanos: number): Comparison<Item> {
    const shifted = new Comparison(...this.pair);
    shifted.include(this, /* isReversed */ false);
    shifted.minDifferenceNanos -= nanos;
    shifted.maxDifferenceNanos -= nanos;
    shifted.lowestUpperBoundNanos -= nanos;
    shifted.highestLowerBoundNanos -= nanos;
    return shifted;
  }

  /** Adds the segments of another comparison. `isReversed` says that its pair is in the opposite order. */
  include(other: Comparison<Numbered>, isReversed: boolean): void {
    this.minDifferenceNanos = Math.min(this.minDifferenceNanos, isReversed ? -other.maxDifferenceNanos : other.minDifferenceNanos);
    this.maxDifferenceNanos = Math.max(this.maxDifferenceNanos, isReversed ? -other.minDifferenceNanos : other.maxDifferenceNanos);
    this.lowestUpperBoundNanos = Math.min(
      this.lowestUpperBoundNanos,
      isReversed ? -other.highestLowerBoundNanos : other.lowestUpperBoundNanos,
    );
    this.highestLowerBoundNanos = Math.max(
      this.highestLowerBoundNanos,
      isReversed ? -other.lowestUpperBoundNanos : other.highestLowerBoundNanos,
    );
    this.segments += other.segments;
    this.differing += other.differing;
  }
}

/** Adds up comparisons into those between groups. An item without a group is left out. */
export function betweenGroups<Item extends Numbered, Group extends Numbered>(
  comparisons: Iterable<Comparison<Item>>,
  groupOf: (item: Item) => Group | undefined,
): Comparison<Group>[] {
  const sums = new Map<string, Comparison<Group>>();
  for (const comparison of comparisons) {
    const [one, other] = comparison.pair.map(groupOf);
    if (one === undefined || other === undefined || one.id === other.id) continue;

    const isReversed = one.id > other.id;
    const [first, second] = isReversed ? [other, one] : [one, other];
    sums.getOrInsertComputed(`${first.id} ${second.id}`, () => new Comparison(first, second)).include(comparison, isReversed);
  }
  return [...sums.values()];
}

/** One recording of a segment. */
interface Sighting<Item> extends PacketTime {
  readonly item: Item;
  readonly capturedBytes: number;
  readonly payloadHash: number;
}

interface Sample<Item> {
  /** The number of leading zeros in the hash of the sequence number. */
  readonly rank: number;
  readonly sightings: Sighting<Item>[];
}

/**
 * Compares the times of a sample of the segments, since there is no memory for all. Both captures must contribute the same segments, so the
 * sample depends only on their sequence numbers: it has those whose hash begins with at least `#minRank` zero bits.
 */
export class SharedSegments<Item extends Numbered> {
  readonly #comparisons = new Map<string, Comparison<Item>>();
  readonly #samples = new Map<string, Sample<Item>>();
  /** The latest difference of a pair's times, for each direction of a connection. */
  readonly #latestNanos = new Map<string, number>();
  readonly #details = new HeaderDetails();
  /** Each increment halves the sample. */
  #minRank = 0;

  get comparisons(): Comparison<Item>[] {
    return [...this.#comparisons.values()];
  }

  /**
   * Compares a segment with its earlier recordings, if it belongs to the sample. `item` recorded the segment, which must have a payload.
   */
  add(segment: Segment, item: Item): void {
    const { seq, ack, sourcePort, destinationPort, packet } = segment;
    const rank = Math.clz32(Math.imul(seq, HASH_FACTOR));
    if (rank < this.#minRank) return;

    const details = this.#details;
    segment.readDetails(details);
    // The TCP timestamp or the IP ID tells a segment from its retransmission. The key has no length, which offloading may change on the
    // way, and no addresses, which NAT may change.
    const key = `${sourcePort} ${destinationPort} ${seq} ${ack} ${details.hasTimestamps ? details.tsValue : details.ipId}`;
    const { sightings } = this.#samples.getOrInsertComputed(key, () => ({ rank, sightings: [] }));
    if (sightings.some((earlier) => earlier.item === item)) return;

    const { seconds, nanos } = packet;
    const sighting = { item, seconds, nanos, capturedBytes: segment.end - segment.start, payloadHash: payloadHash(segment) };
    for (const earlier of sightings) {
      if (earlier.item.id < item.id) this.#compare(segment, earlier, sighting);
      else this.#compare(segment, sighting, earlier);
    }
    if (sightings.length < MAX_SIGHTINGS) sightings.push(sighting);
    if (this.#samples.size > MAX_CLOCK_SAMPLES) this.#halveSample();
  }

  #compare({ sourcePort, destinationPort }: Segment, first: Sighting<Item>, second: Sighting<Item>): void {
    const pair = `${first.item.id} ${second.item.id}`;
    const nanos = nanosBetween(first, second);
    const comparison = this.#comparisons.getOrInsertComputed(pair, () => new Comparison(first.item, second.item));
    comparison.minDifferenceNanos = Math.min(comparison.minDifferenceNanos, nanos);
    comparison.maxDifferenceNanos = Math.max(comparison.maxDifferenceNanos, nanos);
    comparison.segments++;
    if (first.capturedBytes === second.capturedBytes && first.payloadHash !== second.payloadHash) comparison.differing++;

    const oppositeNanos = this.#latestNanos.get(`${pair} ${destinationPort} ${sourcePort}`);
    if (this.#latestNanos.size >= MAX_CLOCK_SAMPLES) this.#latestNanos.clear();
    this.#latestNanos.set(`${pair} ${sourcePort} ${destinationPort}`, nanos);
    if (oppositeNanos === undefined) return;

    comparison.lowestUpperBoundNanos = Math.min(comparison.lowestUpperBoundNanos, Math.max(nanos, oppositeNanos));
    comparison.highestLowerBoundNanos = Math.max(comparison.highestLowerBoundNanos, Math.min(nanos, oppositeNanos));
  }

  #halveSample(): void {
    this.#minRank++;
    for (const [key, { rank }] of this.#samples) if (rank < this.#minRank) this.#samples.delete(key);
  }
}

function payloadHash({ bytes, start, end }: Segment): number {
  let hash = 0;
  for (let at = start; at < Math.min(end, start + COMPARED_PAYLOAD_BYTES); at++)
    hash = Math.imul(hash ^ (bytes[at] as number), HASH_FACTOR);
  return hash;
}
