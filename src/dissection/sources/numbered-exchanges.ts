import { groupBy } from '../../base/collections.ts';
import { MAX_PROVISIONAL_EXCHANGES } from '../../limits.ts';
import type { Exchange, Frame } from '../../pipeline/kafka/exchange.ts';

/**
 * Keeps the numbers of exchanges the same if the captures are read twice.
 *
 * The first pass (reading) of a large file or a pipe prints before it is known whether the packets are stored in order. If they aren't, a
 * second pass reads them in the right order. An exchange keeps the number that the first pass gave it, and new exchanges get the next free
 * numbers. The command `show N` reads in the same way, and so finds the exchange that was printed with that number.
 *
 * Say the first pass over `cat 2.pcap 1.pcap` has printed the 4 exchanges of file 2 as #1 to #4. The second pass begins with the 5
 * exchanges of file 1, and prints them as #5 to #9. It then meets #1 to #4, and leaves them out.
 */
export class NumberedExchanges {
  /** How many exchanges the first pass has printed. */
  printedCount = 0;
  /** Called once, when the second pass is about to print an exchange that belongs before an exchange that the first pass printed. */
  onOutOfOrder = () => {};
  readonly #onFull: () => void;
  /** True in the first pass, until it is known whether a second one follows. */
  #isRemembering = true;
  readonly #numbered = new ExchangeList();
  /** The config writes, such as AlterConfigs, that the first pass gave the printer. They are shown between the exchanges, unnumbered. */
  readonly #writes = new ExchangeList();
  /** Whether the first pass printed each exchange, which a filter may prevent. The index is the exchange's number minus 1. */
  readonly #isPrinted: boolean[] = [];
  /** How many of the printed exchanges the second pass has yet to meet. */
  #unmetCount = 0;
  #count = 0;

  /** `onFull` is called when {@link MAX_PROVISIONAL_EXCHANGES} exchanges or config writes have been remembered. */
  constructor(onFull: () => void) {
    this.#onFull = onFull;
  }

  /** Gives an exchange its number. Call it exactly once for each exchange in a pass. */
  numberOf(exchange: Exchange): number {
    if (!this.#isRemembering) return this.#numbered.take(exchange) ?? ++this.#count;

    this.#remember(exchange, this.#numbered);
    this.#isPrinted.push(false);
    return ++this.#count;
  }

  /** Returns whether to print an exchange, which is false if the first pass has printed it. Call it at most once for each in a pass. */
  claimPrinting(number: number): boolean {
    if (this.#isRemembering) {
      this.#isPrinted[number - 1] = true;
      this.printedCount++;
      return true;
    }

    if (this.#isPrinted[number - 1]) {
      this.#unmetCount--;
      return false;
    }

    if (this.#unmetCount > 0) this.onOutOfOrder();
    // One warning is enough.
    this.#unmetCount = 0;
    return true;
  }

  /** Like {@link claimPrinting}, for a config write. */
  claimWrite(exchange: Exchange): boolean {
    if (!this.#isRemembering) return this.#writes.take(exchange) === null;

    this.#remember(exchange, this.#writes);
    return true;
  }

  /**
   * Whether an exchange with a lower number has the same client, TCP sequence number and correlation id. `number` must rise with each call.
   */
  isRepeat(exchange: Exchange, number: number): boolean {
    return this.#numbered.hasBefore(number, exchange);
  }

  /** Lets the second pass print all exchanges again, under the same numbers. */
  forgetPrinted(): void {
    this.printedCount = 0;
    this.#unmetCount = 0;
    this.#isPrinted.length = 0;
    this.#writes.clear();
  }

  /** Frees what was remembered, once it is certain that no second pass follows. */
  stopRemembering(): void {
    this.#isRemembering = false;
    this.#numbered.clear();
    this.forgetPrinted();
  }

  /** Ends the first pass, and indexes its exchanges so that the second can look them up. */
  prepareSecondPass(): void {
    this.#isRemembering = false;
    this.#unmetCount = this.printedCount;
    this.#numbered.index();
    this.#writes.index();
  }

  #remember(exchange: Exchange, list: ExchangeList): void {
    if (list.add(exchange) >= MAX_PROVISIONAL_EXCHANGES) this.#onFull();
  }
}

/**
 * Identifies exchanges by client, TCP sequence number and correlation id. Packet numbers won't do, since another pass may use another
 * host's copy of the packets. The three values are joined into a string key only when an exchange is looked up. That never happens for an
 * ordinary file, so no string is allocated for its exchanges.
 */
class ExchangeList {
  readonly #clients: string[] = [];
  readonly #seqs: number[] = [];
  readonly #correlationIds: number[] = [];
  #numbersByKey: ReadonlyMap<string, number[]> | null = null;
  /** The keys of the first `#keyedCount` exchanges. */
  readonly #keys = new Set<string>();
  #keyedCount = 0;

  /** Returns the exchange's number in the list, from 1. */
  add({ connection, request, response, correlationId }: Exchange): number {
    this.#seqs.push((request ?? response)?.seq ?? 0);
    this.#correlationIds.push(correlationId);
    return this.#clients.push(connection.client);
  }

  hasBefore(number: number, exchange: Exchange): boolean {
    while (this.#keyedCount < number - 1) this.#keys.add(this.#keyAt(++this.#keyedCount));
    return this.#keys.has(keyOf(exchange, exchange.request));
  }

  /** Moves the exchanges into the map in which {@link take} looks them up. */
  index(): void {
    const numbers = this.#clients.map((_, index) => index + 1);
    const numbersByKey = groupBy(numbers, (number) => this.#keyAt(number));
    this.clear();
    this.#numbersByKey = numbersByKey;
  }

  /** Removes an exchange, and returns its number, or null. The response is a key too, since the first pass may have lacked the request. */
  take(exchange: Exchange): number | null {
    const numbersByKey = this.#numbersByKey;
    if (numbersByKey === null) return null;

    const takeBy = (frame: Frame | null) => (frame === null ? undefined : numbersByKey.get(keyOf(exchange, frame))?.shift());
    return takeBy(exchange.request) ?? takeBy(exchange.response) ?? null;
  }

  clear(): void {
    for (const list of [this.#clients, this.#seqs, this.#correlationIds]) list.length = 0;
    this.#keys.clear();
    this.#numbersByKey = null;
  }

  #keyAt(number: number): string {
    return exchangeKey(this.#clients[number - 1], this.#seqs[number - 1], this.#correlationIds[number - 1]);
  }
}

function keyOf({ connection, correlationId }: Exchange, frame: Frame | null): string {
  return exchangeKey(connection.client, frame?.seq ?? 0, correlationId);
}

function exchangeKey(client: string | undefined, seq: number | undefined, correlationId: number | undefined): string {
  return `${client} ${seq} ${correlationId}`;
}
