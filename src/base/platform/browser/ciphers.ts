// In the browser, encrypted connections are listed but not decrypted. `kafka-dissect report --keylog` writes a report with them decrypted.

function refuse(): never {
  throw new Error('the browser build decrypts nothing');
}

export const createCipheriv = refuse;
export const createDecipheriv = refuse;
export const createHmac = refuse;
export const createSecretKey = refuse;
/** Only the command makes pseudonyms. A report written with --redact already contains them. */
export const randomBytes = refuse;

export class X509Certificate {
  constructor() {
    refuse();
  }
}
