import { unique } from '../../base/collections.ts';
import { visibleText } from '../../base/text/config-values.ts';
import { type ConfigDifference, hasNewValue } from '../../configs/recent/differences.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { firstError } from '../../protocol/decode/first-error.ts';
import { NO_ENTRY } from '../../protocol/decode/walk.ts';
import { ClientList, clientOf, type NamedClient } from './client-list.ts';
import { originText } from './config-rows.ts';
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
  readonly client: NamedClient;
  readonly differences: readonly ConfigDifference[];
  /** Equal for changes in one cluster with the same old and new values, whatever the resource and the server. */
  readonly signature: string;
}

/** Null if the exchange has no change, or more than that to show: an error or its end, several resources, or another difference. */
export function changeOf(
  decoded: DecodedExchange,
  { differences, endedErrors, unconfirmed }: News,
  view: ExchangeView,
): ResourceChange | null {
  const { number, exchange, response, cluster } = decoded;
  const resource = differences[0]?.resource;
  if (resource === undefined || response === null || firstError(response) !== NO_ENTRY || endedErrors.size > 0) return null;
  if (unconfirmed.size > 0 || differences.some((each) => each.resource !== resource || each.kind !== 'change')) return null;

  const signature = JSON.stringify([cluster?.number ?? 0, differences.map(({ key, before, after }) => [key, before, after])]);
  return { number, resource, server: exchange.connection.server, client: clientOf(decoded, view), differences, signature };
}

/** `retention.ms, the source of segment.ms`. Synonyms are named only for a config that kept its value and its source. */
function changedText(differences: readonly ConfigDifference[]): string {
  const changedKeys = new Set(differences.flatMap(({ key, isSynonym }) => (isSynonym ? [] : key)));
  const others = differences.filter((each) => !hasNewValue(each) && !(each.isSynonym && changedKeys.has(each.key)));
  return unique([...differences.filter(hasNewValue), ...others], differenceText).join(', ');
}

function differenceText(difference: ConfigDifference): string {
  const synonym = difference.isSynonym ? (difference.after ?? difference.before) : null;
  if (synonym !== null) return `the overridden ${visibleText(synonym.key)} (${originText(synonym)})`;
  return hasNewValue(difference) ? visibleText(difference.key) : `the source of ${visibleText(difference.key)}`;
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
      const askedBy = clients === original.client.name ? '' : `; asked by ${clients}`;
      const text = `${numbers}  ${subject}: ${changedText(original.differences)} changed as in #${original.number}${askedBy}`;
      return textLines(text, view.theme.code, view, 0, INDENT);
    };

    if (this.#count <= MANY_RESOURCES)
      return this.#first.flatMap((change) => line(`#${change.number}`, subjectOf(change), change.client.name));
    const subjects = namesText(this.#first.map(subjectOf), view, this.#count);
    return line(`#${this.#first[0]?.number} to #${this.#lastNumber}`, subjects, this.#clients.text);
  }
}
