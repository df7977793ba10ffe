/** What reading TLS takes of Node. Apart from the rest, since few captures hold secrets to read it with. */
export { createCipheriv, createDecipheriv, createHmac, createSecretKey, type KeyObject, X509Certificate } from 'node:crypto';

/** A page names encrypted connections, and reads none. */
export const canDecrypt: boolean = true;
