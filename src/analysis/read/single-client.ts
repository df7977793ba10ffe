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

/**
 * The handlers that a profile needs, in the order of `allHandlers`. Life cycles, groups and transactions are left out, because a trace
 * reads them anyway.
 */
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
 * Reads the profile that `trace` shows above the steps of a single client, without the cost of reading all clients. It reads the clients
 * that `--client-id` or `--client` may match. Without these options it stops at the second client.
 */
export class SingleClientHandler {
  readonly handler: Handler;
  readonly #filter: Filter | null;
  #first: Client | null = null;
  #isStopped = false;

  constructor({ filter, model }: Scope) {
    const hooks = new Hooks(profileHandlers, model);
    this.#filter = filter;
    this.handler = {
      readsMalformed: true,
      anyApi: (exchange) => {
        if (this.#wants(exchange.request.client)) hooks.exchange(exchange);
      },
      requestFinished: (...given) => {
        if (!this.#isStopped) for (const hook of hooks.requestFinished) hook(...given);
      },
      gap(...given) {
        for (const handler of profileHandlers) handler.gap?.(...given);
      },
    };
  }

  /** Whether the profiles that it read cover the whole capture. */
  get isComplete(): boolean {
    return !this.#isStopped;
  }

  #wants(client: Client): boolean {
    const { clientId = null, client: address = null } = this.#filter?.head ?? {};
    if (clientId !== null) return clientId(client.id);
    this.#first ??= client;
    this.#isStopped ||= address === null && client !== this.#first;
    return !this.#isStopped;
  }
}
