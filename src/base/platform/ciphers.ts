/** The Node crypto functions for TLS decryption. A separate module, since few captures come with secrets. */
export { createCipheriv, createDecipheriv, createHmac, createSecretKey, type KeyObject, X509Certificate } from 'node:crypto';
