import { TrafficKeys } from './aead-keys.ts';
import { type CipherSuite, secretBytes, TLS_AES_128_GCM, TLS_AES_256_GCM, TLS_CHACHA20 } from './cipher-suites.ts';
import { GcmRecord, preparedKeyBytes, prepareKey } from './gcm-nonce.ts';
import { expandLabel, updatedSecret } from './key-derivation.ts';

/** Testing this many record numbers of ChaCha20 takes about as long as testing one key of AES-GCM, so it counts as one trial. */
const NUMBERS_PER_TRIAL = 32;

/** Tests one traffic secret on a record. Returns the keys at the record's sequence number, or null. */
export type SecretTest = (secret: Uint8Array) => TrafficKeys | null;

/** A range of counts of KeyUpdates, including both ends. */
export type UpdateRange = readonly [first: number, last: number];

/** Makes the tests for the ciphers of TLS 1.3, and counts their work. */
export class SecretTrials {
  count = 0;
  /** For each secret, its prepared AES-GCM keys after 0, 1, 2, … KeyUpdates. Deriving a key costs more than testing it. */
  readonly #gcmKeys = new WeakMap<Uint8Array, Uint8Array>();

  /** A test for AES-GCM, with any record number. */
  gcm(record: Uint8Array, [first, last]: UpdateRange): SecretTest {
    const gcmRecord = new GcmRecord(record);
    return (secret) => {
      const suite = secret.length === secretBytes(TLS_AES_256_GCM) ? TLS_AES_256_GCM : TLS_AES_128_GCM;
      const prepared = this.#preparedKeys(suite, secret, last);
      const size = preparedKeyBytes(suite.keyBytes);
      for (let updates = first; updates <= last; updates++) {
        this.count++;
        if (gcmRecord.nonce(prepared.subarray(updates * size, (updates + 1) * size)) === null) continue;
        const keys = new TrafficKeys(suite, updatedSecret(suite.hash, secret, updates));
        if (keys.seek(record, Infinity)) return keys;
      }
      return null;
    };
  }

  /** A test for ChaCha20-Poly1305, with the record numbers below `numbers`. */
  chacha(record: Uint8Array, [first, last]: UpdateRange, numbers: number): SecretTest {
    return (secret) => {
      if (secret.length !== secretBytes(TLS_CHACHA20)) return null;
      for (let updates = first; updates <= last; updates++) {
        const keys = new TrafficKeys(TLS_CHACHA20, updatedSecret(TLS_CHACHA20.hash, secret, updates));
        const fits = keys.seekChaCha(record, numbers);
        this.count += Math.ceil((fits ? keys.sequenceNumber + 1 : numbers) / NUMBERS_PER_TRIAL);
        if (fits) return keys;
      }
      return null;
    };
  }

  #preparedKeys({ hash, keyBytes }: CipherSuite, secret: Uint8Array, lastUpdate: number): Uint8Array {
    const size = preparedKeyBytes(keyBytes);
    const known = this.#gcmKeys.get(secret);
    if (known !== undefined && known.length > lastUpdate * size) return known;
    const prepared = new Uint8Array((lastUpdate + 1) * size);
    let current = secret;
    for (let updates = 0; updates <= lastUpdate; updates++) {
      if (updates > 0) current = updatedSecret(hash, current);
      prepared.set(prepareKey(expandLabel(hash, current, 'key', keyBytes)), updates * size);
    }
    this.#gcmKeys.set(secret, prepared);
    return prepared;
  }
}
