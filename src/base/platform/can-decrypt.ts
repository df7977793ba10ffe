/** Whether this build has the ciphers for TLS. This is not in ciphers.ts, so that asking doesn't load `node:crypto`. */
export const canDecrypt: boolean = true;
