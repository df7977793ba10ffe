import { many, millisText } from '../../base/text/quantities.ts';
import { latencyMillis } from '../../contract/exchange-members.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { safeText } from '../safe-text.ts';
import { columnsOf } from '../text.ts';
import { clockTime } from '../time.ts';
import { clientIdText } from '../tree/headline.ts';
import { INDENT, textLines, type View } from './view.ts';

/** A repeat with at least this latency is mentioned, even though its response is not new. */
const SLOW_MILLIS = 1000;
const NAMED_CLIENTS = 3;

/** A run of consecutive exchanges that repeat earlier ones. It is printed as one line. */
export class RepeatRun {
  /** The server, if it is the first time that it gives these responses. Else null. */
  readonly newServer: string | null;
  readonly #view: View;
  readonly #first: number;
  /** The number of the exchange that the run's first exchange repeats. */
  readonly #original: number;
  /** Holds at most NAMED_CLIENTS + 1 clients. The extra one shows that there are others. */
  readonly #clients = new Set<string>();
  #count = 0;
  #errors = 0;
  #slowestMillis = 0;
  #last = 0;
  #lastTime: string | null = null;

  constructor(first: number, original: number, newServer: string | null, view: View) {
    this.newServer = newServer;
    this.#first = first;
    this.#original = original;
    this.#view = view;
  }

  get count(): number {
    return this.#count;
  }

  add({ number, exchange, start }: DecodedExchange, hasError: boolean): void {
    const { clientId, connection } = exchange;
    this.#count++;
    if (hasError) this.#errors++;
    this.#slowestMillis = Math.max(this.#slowestMillis, latencyMillis(exchange) ?? 0);
    this.#last = number;
    this.#lastTime = clockTime(this.#view.times ?? 'utc', exchange.request.first, start);
    if (this.#clients.size <= NAMED_CLIENTS)
      this.#clients.add(clientId?.length ? clientIdText(clientId, false) : safeText(connection.client));
  }

  /** `#41 to #480  440 repeats until 18:14:40, same responses; from "kafka-ui"`. Clients are named as far as the line has room. */
  lines(): string[] {
    const { theme, width } = this.#view;
    const isSingle = this.#count === 1;
    const numbers = isSingle ? `#${this.#first}` : `#${this.#first} to #${this.#last}`;
    const time = this.#lastTime === null ? '' : ` ${isSingle ? 'at' : 'until'} ${this.#lastTime}`;
    const facts = [
      `${numbers}  ${this.#subject(time)}`,
      this.#errors > 0 && (isSingle ? 'an error' : `including ${many(this.#errors, 'error')}`),
      this.#slowestMillis >= SLOW_MILLIS && `${isSingle ? 'took' : 'slowest'} ${millisText(this.#slowestMillis)}`,
    ];
    const text = facts.filter(Boolean).join(', ');
    const fits = (line: string) => columnsOf(line) <= (width ?? Number.POSITIVE_INFINITY);
    const line =
      this.#clientLists()
        .map((clients) => `${text}; ${this.newServer === null ? 'from' : 'asked by'} ${clients}`)
        .find(fits) ?? text;
    return textLines(line, this.#errors > 0 ? theme.code : theme.about, this.#view, 0, INDENT);
  }

  #subject(time: string): string {
    const [server, original] = [this.newServer, `#${this.#original}`];
    if (server === null)
      return this.#count === 1 ? `repeat of ${original}${time}, same response` : `${many(this.#count, 'repeat')}${time}, same responses`;
    if (this.#count === 1) return `${server}${time} gave the same response as another server in ${original}`;
    return `${many(this.#count, 'response')} from ${server}${time}, the same as another server's`;
  }

  /** Alternative texts for the list of clients, longest first. */
  #clientLists(): string[] {
    const clients = [...this.#clients];
    const lists: string[] = [];
    for (let named = Math.min(clients.length, NAMED_CLIENTS); named > 0; named--) {
      lists.push(clients.slice(0, named).join(', ') + (named < clients.length ? ' and others' : ''));
    }
    return lists;
  }
}
