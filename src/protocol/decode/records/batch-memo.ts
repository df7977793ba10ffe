import { crc32c } from '../../../base/wire/crc32c.ts';
import { MAX_BATCH_MEMO_BYTES } from '../../../limits.ts';

/** For a smaller batch, computing the CRC is faster than copying it and looking it up. */
const MIN_BYTES = 1 << 10;
/** The largest batch that is cached, and also the space reserved for its decompressed records. */
const MAX_BYTES = MAX_BATCH_MEMO_BYTES / 8;

interface Entry {
  readonly covered: Buffer;
  records: Buffer | null;
}

/**
 * Caches the latest batches that had a valid CRC, with their decompressed records, so that each batch is checked and decompressed once. A
 * broker sends the bytes that the CRC covers unchanged to every follower and consumer, so its capture holds each batch several times.
 * Benchmark: `npm run bench -- --only busy`.
 */
export class BatchMemo {
  readonly #byChecksum = new Map<number, Entry>();
  #memory: Buffer | null = null;
  #used = 0;
  #current: Entry | null = null;

  /** Whether `checksum` is the CRC-32C of `bytes[start, end)`. Makes that batch the current one. */
  check(checksum: number, bytes: Uint8Array, start: number, end: number): boolean {
    const isEligible = end - start >= MIN_BYTES && end - start <= MAX_BYTES;
    const known = isEligible ? this.#byChecksum.get(checksum) : undefined;
    this.#current = known?.covered.compare(bytes, start, end) === 0 ? known : null;
    if (this.#current !== null) return true;
    if (crc32c(bytes, start, end) !== checksum) return false;
    if (isEligible) this.#add(checksum, bytes.subarray(start, end));
    return true;
  }

  /** The current batch's decompressed records, if they are cached. Valid until the next {@link check}. */
  get records(): Buffer | null {
    return this.#current?.records ?? null;
  }

  /** Keeps a copy of the current batch's decompressed records, if there is room. */
  keep(records: Uint8Array): void {
    if (this.#current !== null && this.#used + records.length <= MAX_BATCH_MEMO_BYTES) this.#current.records = this.#copy(records);
  }

  #add(checksum: number, covered: Uint8Array): void {
    if (this.#used + covered.length + MAX_BYTES > MAX_BATCH_MEMO_BYTES) {
      this.#byChecksum.clear();
      this.#used = 0;
    }
    this.#current = { covered: this.#copy(covered), records: null };
    this.#byChecksum.set(checksum, this.#current);
  }

  #copy(bytes: Uint8Array): Buffer {
    this.#memory ??= Buffer.allocUnsafe(MAX_BATCH_MEMO_BYTES);
    this.#memory.set(bytes, this.#used);
    this.#used += bytes.length;
    return this.#memory.subarray(this.#used - bytes.length, this.#used);
  }
}
