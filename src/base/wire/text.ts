const SLOT_BITS = 10;
const MAX_CACHED_BYTES = 64;
const UUID_BYTES = 16;
const HASH_FACTOR = 0x9e3779b1;

/** Recently decoded short strings. Client ids, topic names and topic ids recur in every request, and a lookup is much cheaper than `Buffer.toString`. */
class TextCache {
  readonly #encoding: BufferEncoding;
  readonly #keys = new Uint8Array(MAX_CACHED_BYTES << SLOT_BITS);
  readonly #lengths = new Uint8Array(1 << SLOT_BITS);
  readonly #texts = new Array<string>(1 << SLOT_BITS).fill('');

  constructor(encoding: BufferEncoding) {
    this.#encoding = encoding;
  }

  get(bytes: Uint8Array, start: number, length: number): string {
    if (length > MAX_CACHED_BYTES) return this.#decode(bytes, start, length);
    let hash = length;
    for (let i = 0; i < length; i++) hash = Math.imul(hash ^ (bytes[start + i] as number), HASH_FACTOR);
    const slot = hash >>> (32 - SLOT_BITS);
    const keys = this.#keys;
    const key = slot * MAX_CACHED_BYTES;
    let same = 0;
    while (same < length && keys[key + same] === bytes[start + same]) same++;
    if (same < length || this.#lengths[slot] !== length) {
      this.#texts[slot] = this.#decode(bytes, start, length);
      this.#lengths[slot] = length;
      for (let i = same; i < length; i++) keys[key + i] = bytes[start + i] as number;
    }
    return this.#texts[slot] as string;
  }

  #decode(bytes: Uint8Array, start: number, length: number): string {
    return Buffer.from(bytes.buffer, bytes.byteOffset + start, length).toString(this.#encoding);
  }
}

const texts = new TextCache('utf8');
const uuids = new TextCache('base64url');

/**
 * The UTF-8 text in `bytes[start, end)`. Each maximal subpart of an invalid sequence becomes one U+FFFD (the Unicode Standard, section
 * 3.9).
 */
export function utf8Text(bytes: Uint8Array, start = 0, end = bytes.length): string {
  return texts.get(bytes, start, end - start);
}

/** The 16 bytes at `start` as Kafka prints a UUID: base64url without padding. */
export function uuidText(bytes: Uint8Array, start: number): string {
  return uuids.get(bytes, start, UUID_BYTES);
}

/** Whether the bytes have no control characters except tab and line breaks, which occur in real client ids and configs. */
export function hasNoControls(bytes: Uint8Array, start: number, end: number): boolean {
  for (let i = start; i < end; i++) {
    const byte = bytes[i] as number;
    if ((byte < 0x20 && byte !== 0x09 && byte !== 0x0a && byte !== 0x0d) || byte === 0x7f) return false;
  }
  return true;
}
