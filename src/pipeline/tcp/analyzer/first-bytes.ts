import { copyOf } from '../../../base/wire/bytes.ts';
import type { Segment } from '../../net/segment.ts';

/** Enough for the signature of a PROXY protocol header, and for a Kafka request up to its correlation id. */
const FIRST_BYTES = 12;
const MAX_KNOWN = 1024;

/** Copies the first bytes of payloads. Most connections begin alike, so equal copies are shared: a typed array takes over 200 bytes. */
export class FirstBytes {
  readonly #known = new Map<string, Uint8Array>();

  /** The result must not be changed. */
  of({ bytes, start, end }: Segment): Uint8Array {
    const first = copyOf(bytes, start, Math.min(end, start + FIRST_BYTES));
    if (this.#known.size === MAX_KNOWN) this.#known.clear();
    return this.#known.getOrInsert(String.fromCharCode(...first), first);
  }
}
