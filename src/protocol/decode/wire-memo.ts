import { int32 } from '../../base/wire/bytes.ts';
import type { PlanNode } from '../schema/plan.ts';

/** How many fields are remembered as met once. */
const SLOTS = 1 << 13;
/** A hash looks at all of so many bytes, and at 32 to 64 of the others. */
const HEAD_BYTES = 64;
const SAMPLES_SHIFT = 5;
const MIX = 0x9e3779b1;
const PRIME = 0x01000193;
/** What an entry takes beside its bytes. */
const ENTRY_BYTES = 400;
/** Times that each kept byte must serve on average; where the memory is full before that, all of it is for nothing, and given up. */
const LEAST_SERVICE = 4;

/** Smaller elements are printed as fast as they are found, larger ones would take all of the memory. */
const LEAST_ELEMENT_BYTES = 48;
const MOST_ELEMENT_BYTES = 4096;

/** Whether it pays to remember what was printed of an element of an array with so many bytes. */
export function isRememberedSize(bytes: number): boolean {
  return bytes >= LEAST_ELEMENT_BYTES && bytes <= MOST_ELEMENT_BYTES;
}

/** What was made of a field's bytes. */
interface Made<Value> {
  readonly node: PlanNode;
  readonly context: number;
  readonly wire: Buffer;
  readonly value: Value;
  readonly memory: number;
}

/**
 * What was made of fields, by their bytes: brokers answer for topic after topic, and client after client, with the same configs, values and
 * documentation. What a field became is to be kept when it is met a second time. Most fields repeat even within one response for many topics.
 */
export class WireMemo<Value> {
  readonly #maxBytes: number;
  readonly #met = new Int32Array(SLOTS);
  readonly #made = new Map<number, Made<Value>>();
  #memory = 0;
  /** Wire bytes kept since all was forgotten, and how many they served for. */
  #kept = 0;
  #served = 0;
  #isWorthIt = true;
  /** Whether the field that {@link get} didn't know was met before: what becomes of it is to be kept. */
  isMetAgain = false;

  /** Forgets all where it would take more than `maxBytes` of memory. */
  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** What was made of `bytes[start, end)`, if it is known. `context` is what else it depends on, or tells nodes apart that have the same id. */
  get(node: PlanNode, context: number, bytes: Uint8Array, start: number, end: number): Value | null {
    this.isMetAgain = false;
    if (!this.#isWorthIt) return null;
    const hash = hashOf(node, context, bytes, start, end);
    const known = this.#made.get(hash);
    const length = end - start;
    if (known !== undefined && known.node === node && known.context === context && known.wire.length === length) {
      if (known.wire.compare(bytes, start, end) === 0) {
        this.#served += length;
        return known.value;
      }
    }
    const slot = hash & (SLOTS - 1);
    this.isMetAgain = this.#met[slot] === hash;
    this.#met[slot] = hash;
    return null;
  }

  /** Keeps what was made of `bytes[start, end)`, which are copied; `valueBytes` is the memory that it takes. */
  keep(node: PlanNode, context: number, bytes: Uint8Array, start: number, end: number, value: Value, valueBytes: number): void {
    const hash = hashOf(node, context, bytes, start, end);
    const memory = ENTRY_BYTES + end - start + valueBytes;
    this.#memory += memory - (this.#made.get(hash)?.memory ?? 0);
    if (this.#memory > this.#maxBytes) {
      this.#isWorthIt = this.#served > LEAST_SERVICE * this.#kept;
      this.#made.clear();
      this.#memory = memory;
      this.#served = 0;
      this.#kept = 0;
    }
    this.#kept += end - start;
    this.#made.set(hash, { node, context, wire: Buffer.from(bytes.subarray(start, end)), value, memory });
  }
}

/** A number of 30 bits, which V8 keeps in place. Fields that differ in their names alone are told apart: names come first. */
function hashOf(node: PlanNode, context: number, bytes: Uint8Array, start: number, end: number): number {
  let hash = Math.imul(node.id + 1, MIX) ^ Math.imul(context + 1, PRIME) ^ (end - start);
  let at = start;
  for (const until = Math.min(start + HEAD_BYTES, end - 3); at < until; at += 4) {
    hash = Math.imul(hash ^ int32(bytes, at), MIX);
    hash ^= hash >>> 15;
  }
  const step = Math.max(1, (end - at) >> SAMPLES_SHIFT);
  for (; at < end; at += step) hash = Math.imul(hash ^ (bytes[at] as number), PRIME);
  return (hash ^ (hash >>> 15)) >>> 2;
}
