import { pluralize } from '../../base/text/quantities.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { TOPIC } from '../../protocol/schema/enums.ts';
import { shownResources } from '../shown-configs.ts';
import { ExchangeSpan } from './exchange-span.ts';
import type { News, Repeat } from './repeats.ts';
import { type ExchangeView, INDENT, textLines } from './view.ts';

/** A run of consecutive exchanges that say nothing new. It is printed as one line. */
export class RepeatRun {
  /** The server, if it is the first time that it gives these responses. Else null. */
  readonly newServer: string | null;
  readonly #view: ExchangeView;
  readonly #span: ExchangeSpan;
  /** The number of the exchange that the last one repeats; null once an exchange has repeated only values, not a whole response. */
  #original: number | null = null;
  /** What the first exchange describes, if it repeats only values. */
  #resources = '';
  #hasOnlyErrors = true;

  constructor(newServer: string | null, view: ExchangeView) {
    this.newServer = newServer;
    this.#view = view;
    this.#span = new ExchangeSpan(view);
  }

  get count(): number {
    return this.#span.count;
  }

  add(decoded: DecodedExchange, { firstNumber, hasError, known }: Repeat & News): void {
    this.#hasOnlyErrors &&= hasError && known.size === 0;
    if (this.count === 0 && firstNumber === null) this.#resources = resourcesText(decoded);
    if (this.count === 0 || this.#original !== null) this.#original = firstNumber;
    this.#span.add(decoded, hasError);
  }

  /** `#41 to #480  440 repeats until 18:14:40, same responses; from "kafka-ui"` */
  lines(): string[] {
    const { theme } = this.#view;
    const text = this.#span.text(this.#subject(), this.newServer === null ? 'from' : 'asked by');
    return textLines(text, this.#span.hasError ? theme.code : theme.about, this.#view, 0, INDENT);
  }

  #subject(): string {
    const server = this.newServer;
    const { count, time } = this.#span;
    if (server !== null && count > 1) return `${pluralize(count, 'response')} from ${server}${time}, the same as another server's`;
    if (this.#original === null) {
      if (server !== null) return `${server}${time} gave the same values as another server for ${this.#resources}`;
      const results = this.#hasOnlyErrors ? 'errors' : 'values';
      return `${count === 1 ? this.#resources : pluralize(count, 'exchange')}${time}, same ${results} as before`;
    }
    if (server !== null) return `${server}${time} gave the same response as another server in #${this.#original}`;
    return count === 1 ? `repeat of #${this.#original}${time}, same response` : `${pluralize(count, 'repeat')}${time}, same responses`;
  }
}

/** `topic orders`, `200 topics` */
function resourcesText(decoded: DecodedExchange): string {
  const resources = Array.from(shownResources(decoded, false), ({ type, title }) => ({ type, title }));
  const noun = resources.every(({ type }) => type === TOPIC) ? 'topic' : 'resource';
  return (resources.length === 1 && resources[0]?.title) || pluralize(resources.length, noun);
}
