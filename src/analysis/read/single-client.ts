import type { Filter } from '../../filters/filter.ts';
import type { Client } from '../../request/request-info.ts';
import type { Scope } from '../scope/scope.ts';
import { commits } from './commits.ts';
import { connections } from './connections.ts';
import { errors } from './errors.ts';
import { fetches } from './fetch.ts';
import type { Handler } from './handler.ts';
import { Hooks } from './hooks.ts';
import { pathUses } from './network.ts';
import { producerBatches, produces } from './produce.ts';
import { profileDetails } from './profiles.ts';
import { shareDeliveries } from './shares.ts';

// If `trace` is about a single client, it begins with that client's "profile": a summary of its connections, errors, reads and writes.

/** The handlers that a profile needs, in the order of `allHandlers`, except those that `trace` runs anyway (as for groups). */
const profileHandlers: readonly Handler[] = [
  pathUses,
  connections,
  errors,
  produces,
  producerBatches,
  fetches,
  commits,
  shareDeliveries,
  profileDetails,
];

/**
 * Reads the profile, if possible without the cost of reading all clients. With `--client-id` it reads the matching clients, and with only
 * `--client` all of them. With neither, it stops at the second client, since the capture is then not that of a single client.
 */
export class SingleClientHandler {
  readonly handler: Handler;
  readonly #filter: Filter | null;
  #firstClient: Client | null = null;
  #isStopped = false;

  constructor({ filter, model }: Scope) {
    const hooks = new Hooks(profileHandlers, model);
    this.#filter = filter;
    this.handler = {
      readsMalformed: true,
      anyApi: (exchange) => {
        if (this.#admit(exchange.request.client)) hooks.exchange(exchange);
      },
      requestFinished: (...args) => {
        if (!this.#isStopped) for (const hook of hooks.requestFinished) hook(...args);
      },
      gap(...args) {
        for (const handler of profileHandlers) handler.gap?.(...args);
      },
    };
  }

  /** Whether the profiles that it read cover the whole capture. */
  get isComplete(): boolean {
    return !this.#isStopped;
  }

  /** Returns whether to read an exchange of this client, and stops the handler at a second client if no option selects one. */
  #admit(client: Client): boolean {
    const matchesClientId = this.#filter?.head.clientId;
    if (matchesClientId) return matchesClientId(client.id);

    // The addresses of `--client` aren't compared here, so with that option all clients are read.
    const hasAddressFilter = Boolean(this.#filter?.head.client);
    if (hasAddressFilter) return true;

    this.#firstClient ??= client;
    if (client !== this.#firstClient) this.#isStopped = true;
    return !this.#isStopped;
  }
}
