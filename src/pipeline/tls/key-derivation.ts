import { createHmac } from '../../base/platform/ciphers.ts';

/**
 * HKDF-Expand-Label with an empty context (RFC 8446, section 7.1). `length` is at most the hash length, which is enough for all keys and
 * secrets. Node's `hkdf` doesn't fit, because it always extracts before it expands.
 */
export function expandLabel(hash: string, secret: Uint8Array, label: string, length: number): Buffer {
  const name = `tls13 ${label}`;
  const info = String.fromCharCode(length >> 8, length & 255, name.length) + name + String.fromCharCode(0, 1);
  return createHmac(hash, secret).update(info, 'latin1').digest().subarray(0, length);
}

/** A traffic secret after a number of KeyUpdates (RFC 8446, section 7.2). */
export function updatedSecret(hash: string, secret: Uint8Array, updates = 1): Uint8Array {
  let updated = secret;
  for (let i = 0; i < updates; i++) updated = expandLabel(hash, updated, 'traffic upd', secret.length);
  return updated;
}

/** The key block of TLS 1.2 (RFC 5246, sections 5 and 6.3). */
export function keyBlock(hash: string, master: Uint8Array, serverRandom: Uint8Array, clientRandom: Uint8Array, length: number): Buffer {
  const seed = Buffer.concat([Buffer.from('key expansion', 'latin1'), serverRandom, clientRandom]);
  const parts: Buffer[] = [];
  let a: Buffer = seed;
  for (let made = 0; made < length; made += parts.at(-1)?.length ?? length) {
    a = createHmac(hash, master).update(a).digest();
    parts.push(createHmac(hash, master).update(a).update(seed).digest());
  }
  return Buffer.concat(parts).subarray(0, length);
}
