/** How a suite protects records. */
export interface CipherSuite {
  readonly name: string;
  /** OpenSSL's name of the cipher. */
  readonly cipher: 'aes-128-gcm' | 'aes-256-gcm' | 'chacha20-poly1305' | 'aes-128-cbc' | 'aes-256-cbc' | 'des-ede3-cbc';
  readonly keyBytes: 16 | 24 | 32;
  /** The hash of HKDF in TLS 1.3, and of the PRF in TLS 1.2. */
  readonly hash: 'sha256' | 'sha384';
  /** The hash of the records' HMAC; null for AEAD ciphers. */
  readonly mac: 'sha1' | 'sha256' | 'sha384' | null;
}

const ciphers = {
  AES_128_GCM: ['aes-128-gcm', 16],
  AES_256_GCM: ['aes-256-gcm', 32],
  CHACHA20_POLY1305: ['chacha20-poly1305', 32],
  AES_128_CBC: ['aes-128-cbc', 16],
  AES_256_CBC: ['aes-256-cbc', 32],
  '3DES_EDE_CBC': ['des-ede3-cbc', 24],
} as const;

/** The supported suites of TLS 1.2 and 1.3, by their codes (IANA, "TLS Cipher Suites"). */
const names = new Map<number, string>([
  [0x1301, 'TLS_AES_128_GCM_SHA256'],
  [0x1302, 'TLS_AES_256_GCM_SHA384'],
  [0x1303, 'TLS_CHACHA20_POLY1305_SHA256'],
  [0x000a, 'TLS_RSA_WITH_3DES_EDE_CBC_SHA'],
  [0x0016, 'TLS_DHE_RSA_WITH_3DES_EDE_CBC_SHA'],
  [0x002f, 'TLS_RSA_WITH_AES_128_CBC_SHA'],
  [0x0032, 'TLS_DHE_DSS_WITH_AES_128_CBC_SHA'],
  [0x0033, 'TLS_DHE_RSA_WITH_AES_128_CBC_SHA'],
  [0x0035, 'TLS_RSA_WITH_AES_256_CBC_SHA'],
  [0x0038, 'TLS_DHE_DSS_WITH_AES_256_CBC_SHA'],
  [0x0039, 'TLS_DHE_RSA_WITH_AES_256_CBC_SHA'],
  [0x003c, 'TLS_RSA_WITH_AES_128_CBC_SHA256'],
  [0x003d, 'TLS_RSA_WITH_AES_256_CBC_SHA256'],
  [0x0040, 'TLS_DHE_DSS_WITH_AES_128_CBC_SHA256'],
  [0x0067, 'TLS_DHE_RSA_WITH_AES_128_CBC_SHA256'],
  [0x006a, 'TLS_DHE_DSS_WITH_AES_256_CBC_SHA256'],
  [0x006b, 'TLS_DHE_RSA_WITH_AES_256_CBC_SHA256'],
  [0x009c, 'TLS_RSA_WITH_AES_128_GCM_SHA256'],
  [0x009d, 'TLS_RSA_WITH_AES_256_GCM_SHA384'],
  [0x009e, 'TLS_DHE_RSA_WITH_AES_128_GCM_SHA256'],
  [0x009f, 'TLS_DHE_RSA_WITH_AES_256_GCM_SHA384'],
  [0x00a2, 'TLS_DHE_DSS_WITH_AES_128_GCM_SHA256'],
  [0x00a3, 'TLS_DHE_DSS_WITH_AES_256_GCM_SHA384'],
  [0xc004, 'TLS_ECDH_ECDSA_WITH_AES_128_CBC_SHA'],
  [0xc005, 'TLS_ECDH_ECDSA_WITH_AES_256_CBC_SHA'],
  [0xc008, 'TLS_ECDHE_ECDSA_WITH_3DES_EDE_CBC_SHA'],
  [0xc009, 'TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA'],
  [0xc00a, 'TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA'],
  [0xc00e, 'TLS_ECDH_RSA_WITH_AES_128_CBC_SHA'],
  [0xc00f, 'TLS_ECDH_RSA_WITH_AES_256_CBC_SHA'],
  [0xc012, 'TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA'],
  [0xc013, 'TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA'],
  [0xc014, 'TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA'],
  [0xc023, 'TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256'],
  [0xc024, 'TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA384'],
  [0xc025, 'TLS_ECDH_ECDSA_WITH_AES_128_CBC_SHA256'],
  [0xc026, 'TLS_ECDH_ECDSA_WITH_AES_256_CBC_SHA384'],
  [0xc027, 'TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256'],
  [0xc028, 'TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA384'],
  [0xc029, 'TLS_ECDH_RSA_WITH_AES_128_CBC_SHA256'],
  [0xc02a, 'TLS_ECDH_RSA_WITH_AES_256_CBC_SHA384'],
  [0xc02b, 'TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256'],
  [0xc02c, 'TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384'],
  [0xc02d, 'TLS_ECDH_ECDSA_WITH_AES_128_GCM_SHA256'],
  [0xc02e, 'TLS_ECDH_ECDSA_WITH_AES_256_GCM_SHA384'],
  [0xc02f, 'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256'],
  [0xc030, 'TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384'],
  [0xc031, 'TLS_ECDH_RSA_WITH_AES_128_GCM_SHA256'],
  [0xc032, 'TLS_ECDH_RSA_WITH_AES_256_GCM_SHA384'],
  [0xcca8, 'TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256'],
  [0xcca9, 'TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256'],
  [0xccaa, 'TLS_DHE_RSA_WITH_CHACHA20_POLY1305_SHA256'],
]);

/** The suite with that code; null if it is not supported. */
export function cipherSuite(code: number): CipherSuite | null {
  const name = names.get(code);
  if (name === undefined) return null;
  const [, used = '', sum = ''] = /^TLS_(?:.+_WITH_)?(.+)_(SHA\d*)$/.exec(name) ?? [];
  const [cipher, keyBytes] = ciphers[used as keyof typeof ciphers];
  // SHA-1 is only used for the records' MAC: the PRF of TLS 1.2 uses SHA-256 unless the suite names a stronger hash (RFC 5246, section 5).
  const mac = cipher.endsWith('cbc') ? ((sum === 'SHA' ? 'sha1' : sum.toLowerCase()) as 'sha1' | 'sha256' | 'sha384') : null;
  return { name, cipher, keyBytes, hash: sum === 'SHA384' ? 'sha384' : 'sha256', mac };
}

/** The name of a suite, or its code in hexadecimal if it is not supported. */
export function cipherSuiteName(code: number): string {
  return names.get(code) ?? `0x${code.toString(16).padStart(4, '0')}`;
}

export const TLS_AES_128_GCM = cipherSuite(0x1301) as CipherSuite;
export const TLS_AES_256_GCM = cipherSuite(0x1302) as CipherSuite;
export const TLS_CHACHA20 = cipherSuite(0x1303) as CipherSuite;

/** The suites of TLS 1.3. The length of a secret narrows them down to one or two. */
export const suitesOfTls13: readonly CipherSuite[] = [TLS_AES_128_GCM, TLS_AES_256_GCM, TLS_CHACHA20];

/** The length of a TLS 1.3 suite's secrets, which is that of its hash. */
export function secretBytes({ hash }: CipherSuite): number {
  return hash === 'sha384' ? 48 : 32;
}
