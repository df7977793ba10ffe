// A client that may not read configs, and asks for one topic at a time, gets the same error for each. Only the first exchange is printed
// in full.

import { pluralize } from '../../base/text/quantities.ts';
import { MAX_MERGED_BYTES } from '../../limits.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { shownResources } from '../shown-configs.ts';
import { ExchangeSpan } from './exchange-span.ts';
import { MANY_RESOURCES, namesText } from './name-lists.ts';
import { clientKeyOf } from './repeats.ts';
import { errorSignature, hasOnlyResults } from './result-lines.ts';
import { type ExchangeView, INDENT, textLines } from './view.ts';

/** The estimated memory of an entry in a set, without its text. */
const ENTRY_BYTES = 40;

/** The error that a response has for all of its resources. */
export interface SoleError {
  readonly exchangeNumber: number;
  readonly name: string;
  readonly resources: readonly string[];
  /** Equal if the same client got the same error and message in one cluster, whatever the resources and the server. */
  readonly signature: string;
}

/** Null if the exchange has no error, or has anything else to show. */
export function soleErrorOf(decoded: DecodedExchange): SoleError | null {
  if (!decoded.response?.hasErrorCode || !hasOnlyResults(decoded)) return null;

  const resources: string[] = [];
  const signatures = new Set<string>();
  let name: string | null = null;
  for (const resource of shownResources(decoded, false)) {
    if (resource.error === null) return null;
    resources.push(resource.title);
    name = resource.error;
    signatures.add(errorSignature(resource));
  }
  if (name === null || signatures.size > 1) return null;

  return {
    exchangeNumber: decoded.number,
    name,
    resources,
    signature: JSON.stringify([decoded.cluster?.number ?? 0, clientKeyOf(decoded), ...signatures]),
  };
}

/** Consecutive exchanges that have the error of an earlier one. */
export class SameErrorRun {
  readonly #original: SoleError;
  readonly #view: ExchangeView;
  readonly #span: ExchangeSpan;
  readonly #resources = new Set<string>();
  #bytes = 0;

  constructor(original: SoleError, view: ExchangeView) {
    this.#original = original;
    this.#view = view;
    this.#span = new ExchangeSpan(view);
  }

  get hasRoom(): boolean {
    return this.#bytes < MAX_MERGED_BYTES;
  }

  add(decoded: DecodedExchange, { resources }: SoleError): void {
    this.#span.add(decoded);
    for (const title of resources) {
      this.#resources.add(title);
      this.#bytes += ENTRY_BYTES + 2 * title.length;
    }
  }

  lines(): string[] {
    const view = this.#view;
    const resources = [...this.#resources];
    const heading = this.#span.text(this.#span.responsesText, 'asked by');
    const count = resources.length > 1 ? `${pluralize(resources.length, 'resource')}: ` : '';
    const hint = resources.length > MANY_RESOURCES && !view.full ? '; --full names all' : '';
    const error = `${this.#original.name}, as in #${this.#original.exchangeNumber}, for ${count}${namesText(resources, view)}${hint}`;

    return [...textLines(heading, view.theme.heading, view, 0, INDENT), ...textLines(error, view.theme.bad, view, INDENT)];
  }
}
