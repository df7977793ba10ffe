import { MAX_CLIENTS } from '../../limits.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import { BoundedMap, type Limits, textLength } from './bounded.ts';
import type { Server } from './server.ts';

/** A client id on a host, whatever connections it uses. Several processes may share one: librdkafka calls all its clients `rdkafka`. */
export interface Client {
  /** Unique in a run, for keys of maps. */
  readonly serial: number;
  readonly id: string | null;
  readonly host: string;
  /** Its node id, if its requests show that it is a broker or a controller. */
  nodeId: number | null;
  /** It sent more than ApiVersions, SASL and Metadata. */
  isBootstrapped: boolean;
}

/** Who sent a request, where to, and when: what all events have in common. May be kept. */
export interface Origin {
  readonly client: Client;
  /** The client's address and port; the address alone for a request in an Envelope. */
  readonly endpoint: string;
  /** Null where it isn't known. */
  readonly principal: string | null;
  readonly server: Server;
  readonly apiKey: number;
  /** The first byte of the request. */
  readonly first: PacketPosition;
  /** The last byte of the response; `first` where there is none. */
  readonly last: PacketPosition;
}

/** Characters that are kept with an origin. */
export function originText({ client, principal }: Origin): number {
  return textLength(client.id, principal);
}

/** One object for each client. */
export class Clients {
  readonly #clients: BoundedMap<string, Client>;
  #serial = 0;

  constructor(limits: Limits) {
    this.#clients = new BoundedMap(limits, 'clients', MAX_CLIENTS);
  }

  of(id: string | null, host: string): Client {
    const key = id === null ? host : `${host} ${id}`;
    return this.#clients.ensure(key, () => ({ serial: this.#serial++, id, host, nodeId: null, isBootstrapped: false }));
  }
}
