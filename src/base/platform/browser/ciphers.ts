// A page names encrypted connections, and reads none: `kafka-dissect report --keylog` writes one with them decrypted.

export const canDecrypt: boolean = false;

function refuse(): never {
  throw new Error('a page decrypts nothing');
}

export const createCipheriv = refuse;
export const createDecipheriv = refuse;
export const createHmac = refuse;
export const createSecretKey = refuse;

export class X509Certificate {
  constructor() {
    refuse();
  }
}
