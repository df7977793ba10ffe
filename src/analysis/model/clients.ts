import { clientIdentity } from '../../contract/client-identity.ts';
import { MAX_CLIENTS } from '../../limits.ts';
import type { Client, RequestInfo } from '../../request/request-info.ts';
import { Store, textLength } from './bounded.ts';

/** The number of characters from the capture that a `RequestInfo` keeps in memory. */
export function senderTextLength({ client, principal }: RequestInfo): number {
  return textLength(client.id, principal);
}

/** Creates exactly one object for each client, so that `===` compares clients. */
export class Clients extends Store {
  readonly #clients = this.map<string, Client>('clients', MAX_CLIENTS);
  #serial = 0;

  all(): Iterable<Client> {
    return this.#clients.values();
  }

  of(id: string | null, host: string): Client {
    return this.#clients.ensure(clientIdentity(id, host), () => ({
      serial: this.#serial++,
      id,
      host,
      nodeId: null,
      isBootstrapped: false,
    }));
  }
}
