import { MAX_MERGED_BYTES } from '../../limits.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { ExchangeSpan } from './exchange-span.ts';
import { GROUPED_RESOURCES, MANY_RESOURCES } from './name-lists.ts';
import type { ResourceFacts } from './resource-lines.ts';
import { TopicTable } from './topic-table.ts';
import { type ExchangeView, INDENT, textLines } from './view.ts';

/**
 * Consecutive exchanges that only describe topics, as when a tool asks for one topic or one batch at a time. If they have several topics
 * together, they share one table.
 */
export class TopicRun {
  readonly #view: ExchangeView;
  readonly #cluster: number | undefined;
  readonly #span: ExchangeSpan;
  readonly #table: TopicTable;
  /** The exchanges as they are printed on their own; null once they are merged. */
  #separate: string[] | null = [];

  constructor({ cluster }: DecodedExchange, view: ExchangeView) {
    this.#view = view;
    this.#cluster = cluster?.number;
    this.#span = new ExchangeSpan(view);
    this.#table = new TopicTable(view);
  }

  accepts({ cluster }: DecodedExchange): boolean {
    return (cluster?.number ?? 0) === (this.#cluster ?? 0) && this.#table.bytes < MAX_MERGED_BYTES;
  }

  add(decoded: DecodedExchange, topics: Iterable<ResourceFacts>, linesOnItsOwn: () => string[]): void {
    this.#span.add(decoded);
    for (const topic of topics) this.#table.add(topic);
    if (this.#span.count === 1) this.#separate = linesOnItsOwn();
    else if (this.#table.topicCount >= GROUPED_RESOURCES || this.#span.count >= MANY_RESOURCES) this.#separate = null;
    else this.#separate?.push('', ...linesOnItsOwn());
  }

  lines(): string[] {
    if (this.#separate !== null) return this.#separate;
    const heading = this.#span.text(this.#span.responsesText, 'asked by');
    return [...textLines(heading, this.#view.theme.heading, this.#view, 0, INDENT), ...this.#table.lines()];
  }
}
