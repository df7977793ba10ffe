/** Longer client ids, which nobody has, aren't remembered beyond their requests: connections may be many. */
export const MAX_REMEMBERED_ID_BYTES = 512;
const SLOTS = 256;

/** Client ids: one copy serves all requests of all connections that have the same, as the many clients of a service do. */
export class ClientIds {
  readonly #known: (Uint8Array | undefined)[] = new Array(SLOTS).fill(undefined);

  /** The id `bytes[start, start + length)`, which is borrowed. `last` is the connection's previous one, which may have lost its slot. */
  of(bytes: Uint8Array, start: number, length: number, last: Uint8Array | null = null): Uint8Array {
    if (last?.length === length && isAt(bytes, start, last)) return last;
    const end = start + length;
    // Ids of the same kind differ at their ends.
    const slot = length === 0 ? 0 : (31 * length + 7 * (bytes[end - 2] as number) + (bytes[end - 1] as number)) % SLOTS;
    const known = this.#known[slot];
    if (known !== undefined && known.length === length && isAt(bytes, start, known)) return known;
    const id = new Uint8Array(bytes.subarray(start, end));
    if (length <= MAX_REMEMBERED_ID_BYTES) this.#known[slot] = id;
    return id;
  }
}

function isAt(bytes: Uint8Array, start: number, id: Uint8Array): boolean {
  for (let i = 0; i < id.length; i++) if (bytes[start + i] !== id[i]) return false;
  return true;
}
