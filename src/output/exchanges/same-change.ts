import { unique } from '../../base/collections.ts';
import { visibleText } from '../../base/text/config-values.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { firstError } from '../../protocol/decode/first-error.ts';
import { NO_ENTRY } from '../../protocol/decode/walk.ts';
import { ClientList, clientName } from './client-list.ts';
import { MANY_RESOURCES, namesText } from './name-lists.ts';
import type { News } from './repeats.ts';
import { type ExchangeView, INDENT, textLines } from './view.ts';

// A change of a broker default affects every topic, so a client that polls topics one by one sees it once per topic. This file detects such
// identical changes, so that each after the first takes one line.

/** The configs of one resource that changed since it was last described. */
export interface ResourceChange {
  readonly number: number;
  readonly resource: string;
  readonly server: string;
  readonly client: string;
  readonly keys: readonly string[];
  /** Equal for changes in one cluster with the same old and new values, whatever the resource and the server. */
  readonly signature: string;
}

/** Null if the exchange has no change, or more than that to show: an error or its end, several resources, or another difference. */
export function changeOf(
  { number, exchange, response, cluster }: DecodedExchange,
  { differences, endedErrors }: News,
  view: ExchangeView,
): ResourceChange | null {
  const resource = differences[0]?.resource;
  if (resource === undefined || response === null || firstError(response) !== NO_ENTRY || endedErrors.size > 0) return null;
  if (differences.some((each) => each.resource !== resource || each.kind !== 'change')) return null;
  const signature = JSON.stringify([cluster?.number ?? 0, differences.map(({ before, after }) => [before, after])]);
  const keys = unique(differences, ({ key }) => visibleText(key));
  return { number, resource, server: exchange.connection.server, client: clientName(exchange, view), keys, signature };
}

/** Consecutive exchanges that show the change of an earlier one. Each has a line, unless they are many. */
export class SameChangeRun {
  readonly #original: ResourceChange;
  readonly #view: ExchangeView;
  readonly #first: ResourceChange[] = [];
  readonly #clients = new ClientList();
  #count = 0;
  #lastNumber = 0;

  constructor(original: ResourceChange, view: ExchangeView) {
    this.#original = original;
    this.#view = view;
  }

  add(change: ResourceChange): void {
    if (this.#count++ < MANY_RESOURCES) this.#first.push(change);
    this.#clients.add(change.client);
    this.#lastNumber = change.number;
  }

  /** `#170  topic clicks: max.message.bytes changed as in #169`. A server or client is named if the original has another. */
  lines(): string[] {
    const view = this.#view;
    const original = this.#original;
    const subjectOf = ({ resource, server }: ResourceChange) => (server === original.server ? resource : `${resource} at ${server}`);
    const line = (numbers: string, subject: string, clients: string) => {
      const askedBy = clients === original.client ? '' : `; asked by ${clients}`;
      const text = `${numbers}  ${subject}: ${original.keys.join(', ')} changed as in #${original.number}${askedBy}`;
      return textLines(text, view.theme.code, view, 0, INDENT);
    };

    if (this.#count <= MANY_RESOURCES) return this.#first.flatMap((change) => line(`#${change.number}`, subjectOf(change), change.client));
    const subjects = namesText(this.#first.map(subjectOf), view, this.#count);
    return line(`#${this.#first[0]?.number} to #${this.#lastNumber}`, subjects, this.#clients.text);
  }
}
