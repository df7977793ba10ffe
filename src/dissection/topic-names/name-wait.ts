import { type DecodedExchange, ownedCopyOf } from '../../pipeline/kafka/decoded-exchange.ts';

/**
 * Holds exchanges back from the first one with an unnamed topic id until the end of that packet, because the captures can be read ahead for
 * names only between packets. If the capture has each name before the first use of its id, nothing is held.
 */
export class NameWait {
  readonly #held: (() => void)[] = [];
  readonly #exchanges: DecodedExchange[] = [];
  readonly #deliver: (decoded: DecodedExchange) => void;
  readonly #lacksName: (decoded: DecodedExchange) => boolean;

  /** `needsNames` is false for an exchange that is dropped whatever its names are. No other exchange then waits for them. */
  constructor(deliver: (decoded: DecodedExchange) => void, needsNames: (decoded: DecodedExchange) => boolean) {
    this.#deliver = deliver;
    this.#lacksName = (decoded) => lacksName(decoded) && needsNames(decoded);
  }

  get isWaiting(): boolean {
    return this.#held.length > 0;
  }

  get lacksNames(): boolean {
    return this.#exchanges.some(this.#lacksName);
  }

  exchange(decoded: DecodedExchange): void {
    if (this.isWaiting || this.#lacksName(decoded)) {
      const kept = ownedCopyOf(decoded);
      this.#exchanges.push(kept);
      this.#held.push(() => this.#deliver(kept));
    } else this.#deliver(decoded);
  }

  /** Runs a task after the exchanges that are held. */
  defer(task: () => void): void {
    this.#held.push(task);
  }

  release(): void {
    this.#exchanges.length = 0;
    for (const task of this.#held.splice(0)) task();
  }
}

function lacksName({ request, response, context }: DecodedExchange): boolean {
  return Boolean(context?.topics.lacksNameIn(request) || context?.topics.lacksNameIn(response));
}
