import type { Exchange } from '../../pipeline/kafka/exchange.ts';
import { safeText } from '../safe-text.ts';
import { clientIdText } from '../tree/headline.ts';
import type { ExchangeView } from './view.ts';

/** A tool that is started again and again may have a new client id each time. */
const MAX_NAMED_CLIENTS = 20;

/** The quoted client id, or else the client's address. */
export function clientName({ clientId, connection }: Exchange, { full }: ExchangeView): string {
  return clientId?.length ? clientIdText(clientId, full) : safeText(connection.client);
}

/** The clients of the exchanges that share a line. */
export class ClientList {
  readonly #names = new Set<string>();
  #hasOthers = false;

  add(name: string): void {
    if (this.#names.size < MAX_NAMED_CLIENTS) this.#names.add(name);
    else if (!this.#names.has(name)) this.#hasOthers = true;
  }

  get text(): string {
    return [...this.#names].join(', ') + (this.#hasOthers ? ' and others (-f line lists all)' : '');
  }
}
