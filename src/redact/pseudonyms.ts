import { createHmac, randomBytes } from '../base/platform/ciphers.ts';
import { splitEndpoint } from '../base/text/endpoint.ts';

/** Hexadecimal digits in a pseudonym. Among a million texts, the chance of any collision is about 1 in 500. */
const DIGITS = 12;
const KEY_BYTES = 32;
/** The size of the pseudonym cache. The same texts recur often; when the cache is full, it is cleared. */
const MAX_REMEMBERED = 16_384;
const UUID_BYTES = 16;

/**
 * Generates pseudonyms with HMAC-SHA-256 (RFC 2104). The same text and key always give the same pseudonym, so references to one thing stay
 * recognisable. Without the key, a pseudonym is indistinguishable from a random value.
 */
export class Pseudonyms {
  readonly #key: Uint8Array;
  readonly #known = new Map<string, string>();

  /** `key` is any text. If it is empty, a random key is generated, which is never stored. */
  constructor(key: string) {
    this.#key = key === '' ? randomBytes(KEY_BYTES) : Buffer.from(key);
  }

  /** Such as `topic-3f9a2b1c04de`. The same text gets a different pseudonym for each kind. An empty text stays empty. */
  of(kind: string, text: string): string {
    if (text === '') return '';
    const identity = `${kind}\0${text}`;
    const known = this.#known.get(identity);
    if (known !== undefined) return known;
    const made = `${kind}-${this.#digest(identity).toString('hex').slice(0, DIGITS)}`;
    if (this.#known.size >= MAX_REMEMBERED) this.#known.clear();
    this.#known.set(identity, made);
    return made;
  }

  /** The pseudonym of a host name or an IP address, with or without brackets. A CIDR range keeps its length: `host-3f9a2b1c04de/24`. */
  host(host: string): string {
    const [, address = host, prefixLength = ''] = /^([\da-f.:]+)(\/\d{1,3})$/i.exec(host) ?? [];
    return this.of('host', address.replace(/^\[(.*)\]$/, '$1').toLowerCase()) + prefixLength;
  }

  /** The pseudonym of an address. A port is kept: `host-3f9a2b1c04de:9092`. */
  endpoint(endpoint: string): string {
    const [host, port] = splitEndpoint(endpoint);
    return port === '' ? this.host(host) : `${this.host(host)}:${port}`;
  }

  /** The pseudonym of a principal. Its type is kept, as in `User:user-3f9a2b1c04de`, and so is the name `ANONYMOUS`. */
  principal(principal: string): string {
    const [, type = '', name = principal] = /^(\w+:)(.*)$/s.exec(principal) ?? [];
    return name === 'ANONYMOUS' ? principal : type + this.of('user', name);
  }

  /** A 16-byte pseudonym for a UUID or other bytes. */
  uuid(bytes: Uint8Array): Uint8Array {
    return this.#digest(`uuid\0${Buffer.from(bytes).toString('hex')}`).subarray(0, UUID_BYTES);
  }

  #digest(text: string): Buffer {
    return createHmac('sha256', this.#key).update(text).digest();
  }
}
