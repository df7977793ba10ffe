import { hostOf, portOf } from '../base/text/endpoint.ts';
import { isLoopback } from '../contract/address.ts';

/**
 * What a client connects to: an address, a port and, under TLS, a server name. Confluent Cloud and Kubernetes ingresses put all brokers
 * behind one address, and route by that name (RFC 6066, section 3). There is one object for each server, so `===` compares them.
 */
export class Server {
  /** `192.0.2.1:9092`, `[2001:db8::1]:9092`: the `server` member of rows. */
  readonly address: string;
  readonly host: string;
  readonly port: string;
  /** The name that its clients asked for in their TLS handshakes. */
  name: string | null = null;
  /** Other servers have the same address. */
  isShared = false;
  readonly #key: string;

  constructor(address: string, key = address) {
    this.address = address;
    this.host = hostOf(address);
    this.port = portOf(address);
    this.#key = key;
  }

  get isIpv6(): boolean {
    return this.host.includes(':');
  }

  get isLoopback(): boolean {
    return isLoopback(this.host);
  }

  /** Unique for each server, for composite keys. */
  toString(): string {
    return this.#key;
  }

  toJSON(): string {
    return this.#key;
  }
}

/** A record of an earlier stage, with a {@link Server} in place of its address. */
export type AtServer<Facts extends { readonly server: string }> = Omit<Facts, 'server'> & { readonly server: Server };
