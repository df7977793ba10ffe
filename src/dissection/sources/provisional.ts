// A large file is dissected before all its timestamps are known, so it may turn out to be joined, and be read again (`sources.ts`). These
// classes see to it that the second pass repeats nothing that the first has shown.

import { groupBy } from '../../base/collections.ts';
import type { Diagnostic, DiagnosticSink } from '../../diagnostics.ts';
import { MAX_PROVISIONAL_DIAGNOSTICS, MAX_PROVISIONAL_EXCHANGES } from '../../limits.ts';
import type { Exchange } from '../../pipeline/kafka/exchange.ts';

/** What a pass has given out while the order of its packets was not certain. */
export class Provisional {
  readonly diagnostics: ProvisionalDiagnostics;
  /** Null if the pass shows nothing before its end. */
  readonly exchanges: ProvisionalExchanges | null;
  /** The order is not certain yet. */
  isOpen = true;
  /** The order must be checked before the next packet. */
  needsCheck = false;
  /** What waits for that check, in order. */
  readonly #postponed: (() => void)[] = [];

  /** `isHeld` selects the diagnostics that wait until the order is certain. */
  constructor(sink: DiagnosticSink, isHeld: (diagnostic: Diagnostic) => boolean, showsExchanges: boolean) {
    this.diagnostics = new ProvisionalDiagnostics(this, sink, isHeld);
    this.exchanges = showsExchanges ? new ProvisionalExchanges(this) : null;
  }

  /** Later exchanges and diagnostics must be postponed too, to keep their order. */
  get isHalted(): boolean {
    return this.#postponed.length > 0;
  }

  /**
   * Whether an exchange must wait for the check. The packets that it lacks may be in another part of the file, and it would then be printed a
   * second time, with them.
   */
  doubts({ reason }: Exchange): boolean {
    return this.isOpen && this.exchanges !== null && (reason === 'request-missing' || reason === 'gap');
  }

  /** Runs a task once the order is confirmed, which is decided before the next packet. */
  postpone(task: () => void): void {
    this.#postponed.push(task);
    this.needsCheck = true;
  }

  /** The pass goes on, or has ended. */
  confirm(): void {
    if (!this.isOpen) return;

    this.#close();
    this.exchanges?.confirm();
    this.diagnostics.confirm();
    for (const task of this.#postponed.splice(0)) task();
  }

  /** The captures are read again. */
  abandon(): void {
    this.#close();
    this.exchanges?.abandon();
    this.diagnostics.abandon();
    this.#postponed.length = 0;
  }

  #close(): void {
    this.isOpen = false;
    this.needsCheck = false;
  }
}

class ProvisionalDiagnostics implements DiagnosticSink {
  readonly #pass: Provisional;
  readonly #sink: DiagnosticSink;
  readonly #isHeld: (diagnostic: Diagnostic) => boolean;
  readonly #held: Diagnostic[] = [];
  readonly #passedOn: Diagnostic[] = [];
  /** Those that the abandoned pass has passed on, by {@link diagnosticKey}. */
  #earlier: ReadonlyMap<string, Diagnostic[]> | null = null;

  constructor(pass: Provisional, sink: DiagnosticSink, isHeld: (diagnostic: Diagnostic) => boolean) {
    this.#pass = pass;
    this.#sink = sink;
    this.#isHeld = isHeld;
  }

  report(diagnostic: Diagnostic): void {
    const pass = this.#pass;
    if (this.#earlier?.get(diagnosticKey(diagnostic))?.pop() !== undefined) return;
    if (pass.isHalted) {
      pass.postpone(() => this.#sink.report(diagnostic));
      return;
    }

    const isHeld = pass.isOpen && this.#isHeld(diagnostic);
    if (pass.isOpen) (isHeld ? this.#held : this.#passedOn).push(diagnostic);
    if (this.#held.length + this.#passedOn.length >= MAX_PROVISIONAL_DIAGNOSTICS) pass.needsCheck = true;
    if (!isHeld) this.#sink.report(diagnostic);
  }

  confirm(): void {
    this.#passedOn.length = 0;
    for (const diagnostic of this.#held.splice(0)) this.#sink.report(diagnostic);
  }

  abandon(): void {
    this.#held.length = 0;
    this.#earlier = groupBy(this.#passedOn.splice(0), diagnosticKey);
  }
}

/** It has no stream number, since that depends on the order of the packets. */
function diagnosticKey({ code, capture, packet, message }: Diagnostic): string {
  return `${code} ${capture} ${packet} ${message}`;
}

/**
 * An exchange keeps the number that the first pass gave it, and the others get the following ones. `show N` reads in the same way, and so
 * finds the exchange that was printed with that number.
 */
class ProvisionalExchanges {
  /** How many exchanges the first pass has printed. */
  printedCount = 0;
  readonly #pass: Provisional;
  readonly #numbered = new ExchangeList();
  /** The config writes that were passed on without a number. */
  readonly #writes = new ExchangeList();
  /** By the number of the exchange, less one. */
  readonly #isPrinted: boolean[] = [];
  #count = 0;

  constructor(pass: Provisional) {
    this.#pass = pass;
  }

  numberOf(exchange: Exchange): number {
    if (!this.#pass.isOpen) return this.#numbered.take(exchange) ?? ++this.#count;

    this.#remember(exchange, this.#numbered);
    this.#isPrinted.push(false);
    return ++this.#count;
  }

  /** Whether to print the exchange with this number. */
  admits(number: number): boolean {
    if (!this.#pass.isOpen) return this.#isPrinted[number - 1] !== true;

    this.#isPrinted[number - 1] = true;
    this.printedCount++;
    return true;
  }

  admitsWrite(exchange: Exchange): boolean {
    if (!this.#pass.isOpen) return this.#writes.take(exchange) === null;

    this.#remember(exchange, this.#writes);
    return true;
  }

  confirm(): void {
    this.#numbered.clear();
    this.#writes.clear();
    this.#isPrinted.length = 0;
  }

  abandon(): void {
    this.#numbered.index();
    this.#writes.index();
  }

  #remember(exchange: Exchange, list: ExchangeList): void {
    if (list.add(exchange) >= MAX_PROVISIONAL_EXCHANGES) this.#pass.needsCheck = true;
  }
}

/**
 * Identifies exchanges by what was on the wire, since another pass may use another host's copy of their packets. Keys are made only for a
 * second pass, so that an ordinary file costs no allocation for each exchange.
 */
class ExchangeList {
  readonly #clients: string[] = [];
  readonly #seqs: number[] = [];
  readonly #correlationIds: number[] = [];
  #numbersByKey: ReadonlyMap<string, number[]> | null = null;

  /** Returns the exchange's number in the list, from 1. */
  add(exchange: Exchange): number {
    this.#seqs.push(seqOf(exchange));
    this.#correlationIds.push(exchange.correlationId);
    return this.#clients.push(exchange.connection.client);
  }

  /** Prepares {@link take}. */
  index(): void {
    const numbers = this.#clients.map((_, index) => index + 1);
    this.#numbersByKey = groupBy(numbers, (number) =>
      exchangeKey(this.#clients[number - 1], this.#seqs[number - 1], this.#correlationIds[number - 1]),
    );
    this.clear();
  }

  /** Removes an exchange, and returns its number; null if the list doesn't have it. */
  take(exchange: Exchange): number | null {
    return this.#numbersByKey?.get(exchangeKey(exchange.connection.client, seqOf(exchange), exchange.correlationId))?.shift() ?? null;
  }

  clear(): void {
    for (const list of [this.#clients, this.#seqs, this.#correlationIds]) list.length = 0;
  }
}

function seqOf({ request, response }: Exchange): number {
  return (request ?? response)?.seq ?? 0;
}

function exchangeKey(client: string | undefined, seq: number | undefined, correlationId: number | undefined): string {
  return `${client} ${seq} ${correlationId}`;
}
