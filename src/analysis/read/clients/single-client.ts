import type { Filter } from '../../../filters/filter.ts';
import type { Client } from '../../../request/request-info.ts';
import type { Scope } from '../../scope/scope.ts';
import { connections } from '../connections/connections.ts';
import { commits } from '../consumers/commits.ts';
import { fetches } from '../consumers/fetch.ts';
import { shareDeliveries } from '../consumers/share-groups/shares.ts';
import type { Handler } from '../handler.ts';
import { Hooks } from '../hooks.ts';
import { pathUses } from '../network.ts';
import { producerBatches, produces } from '../producers/produce.ts';
import { errors } from '../requests/errors.ts';
import { profileDetails } from './profiles.ts';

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
 * Runs the profile handlers. To save time, it reads only the clients that may need a profile:
 * - With `--client-id`: the matching clients.
 * - With only `--client`: all clients, because addresses aren't compared here.
 * - With neither: the first client. A second client stops the handler, because the trace then shows no profile.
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
        if (this.#isStopped) return;
        for (const hook of hooks.requestFinished) hook(...args);
      },
      gap: (...args) => {
        for (const handler of profileHandlers) handler.gap?.(...args);
      },
    };
  }

  /** Whether the profiles that it read cover the whole capture. */
  get isComplete(): boolean {
    return !this.#isStopped;
  }

  /** Returns whether to read an exchange of this client. */
  #admit(client: Client): boolean {
    const matchesClientId = this.#filter?.head.clientId;
    if (matchesClientId) return matchesClientId(client.id);

    const hasAddressFilter = Boolean(this.#filter?.head.client);
    if (hasAddressFilter) return true;

    this.#stopIfSecondClient(client);
    return !this.#isStopped;
  }

  #stopIfSecondClient(client: Client): void {
    this.#firstClient ??= client;
    if (client !== this.#firstClient) this.#isStopped = true;
  }
}
