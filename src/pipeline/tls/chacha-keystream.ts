const BLOCK_BYTES = 64;
const DOUBLE_ROUNDS = 10;
const CONSTANTS = Buffer.from('expand 32-byte k', 'latin1');

const state = new Int32Array(16);

/**
 * Computes single bytes of the keystreams of one ChaCha20-Poly1305 key (RFC 8439, sections 2.3 and 2.8). Node would need a new cipher object
 * for each record number, which takes nine times as long as one block here. `@noble/ciphers` takes six times as long.
 */
export class ChaChaKeystream {
  /** The constants, the key, the block counter and the nonce. */
  readonly #initial = new Int32Array(16);

  constructor(key: Buffer) {
    this.#load(CONSTANTS, 0);
    this.#load(key, 4);
  }

  /** The byte that is XORed with the plaintext at `offset`. */
  byteAt(nonce: Buffer, offset: number): number {
    const initial = this.#initial;
    initial[12] = 1 + Math.floor(offset / BLOCK_BYTES);
    this.#load(nonce, 13);
    state.set(initial);
    for (let round = 0; round < DOUBLE_ROUNDS; round++) {
      for (let i = 0; i < 4; i++) quarterRound(i, 4 + i, 8 + i, 12 + i);
      for (let i = 0; i < 4; i++) quarterRound(i, 4 + ((i + 1) & 3), 8 + ((i + 2) & 3), 12 + ((i + 3) & 3));
    }
    const word = (offset % BLOCK_BYTES) >> 2;
    return (((state[word] as number) + (initial[word] as number)) >> (8 * (offset & 3))) & 0xff;
  }

  #load(bytes: Buffer, firstWord: number): void {
    for (let at = 0; at < bytes.length; at += 4) this.#initial[firstWord + (at >> 2)] = bytes.readInt32LE(at);
  }
}

function quarterRound(i: number, j: number, k: number, l: number): void {
  let b = state[j] as number;
  let a = ((state[i] as number) + b) | 0;
  let d = rotate((state[l] as number) ^ a, 16);
  let c = ((state[k] as number) + d) | 0;
  b = rotate(b ^ c, 12);
  a = (a + b) | 0;
  d = rotate(d ^ a, 8);
  c = (c + d) | 0;
  state[i] = a;
  state[j] = rotate(b ^ c, 7);
  state[k] = c;
  state[l] = d;
}

function rotate(word: number, bits: number): number {
  return (word << bits) | (word >>> (32 - bits));
}
