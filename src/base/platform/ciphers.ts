/** The Node crypto functions for TLS decryption and pseudonyms. A separate module, since few runs need them. */
export { createCipheriv, createDecipheriv, createHmac, createSecretKey, type KeyObject, randomBytes, X509Certificate } from 'node:crypto';
