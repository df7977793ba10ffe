// A client that may not read configs, and asks for one topic at a time, gets the same error for each. A server that is
// stuck, or that refuses a version, answers none of them. Only the first exchange is printed in full.

import { pluralize } from '../../base/text/quantities.ts';
import { MAX_MERGED_BYTES } from '../../limits.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { wasLeftWaiting } from '../../pipeline/kafka/exchange.ts';
import { DESCRIBE_CONFIGS } from '../../protocol/schema/api-keys.ts';
import { missingResponseText } from '../../wording/reasons.ts';
import { askedKeys, shownResources } from '../shown-configs.ts';
import { ExchangeSpan } from './exchange-span.ts';
import { MANY_RESOURCES, namesText } from './name-lists.ts';
import { clientKeyOf } from './repeats.ts';
import { errorSignature, hasOnlyResults } from './result-lines.ts';
import { type ExchangeView, INDENT, textLines } from './view.ts';

/** The estimated memory of an entry in a set, without its text. */
const ENTRY_BYTES = 40;

/** The error that a response has for all of its resources, or the lack of a response. */
export interface SoleError {
  readonly exchangeNumber: number;
  readonly name: string;
  readonly isUnanswered: boolean;
  readonly resources: readonly string[];
  /**
   * Equal if the same client got the same error and message in one cluster, or if requests of one version got no response for the same
   * reason, whatever the resources and the server.
   */
  readonly signature: string;
}

/** Null if the exchange has no error, or has anything else to show. */
export function soleErrorOf(decoded: DecodedExchange): SoleError | null {
  if (decoded.status === 'unanswered') return missingResponseOf(decoded);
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
    isUnanswered: false,
    resources,
    signature: JSON.stringify([decoded.cluster?.number ?? 0, clientKeyOf(decoded), ...signatures]),
  };
}

/** If the capture merely lacks the responses, the requests are all that there is to show, so they are not merged. */
function missingResponseOf(decoded: DecodedExchange): SoleError | null {
  const { number, exchange, cluster, overdueMillis } = decoded;
  if (exchange.apiKey !== DESCRIBE_CONFIGS || !wasLeftWaiting(exchange.responseState) || cluster?.isFirstAtAddress === false) return null;

  // Each overdue request has waited for another time.
  const name = overdueMillis === undefined ? missingResponseText(decoded) : 'no response: overdue when the capture ended';
  const resources = [...askedKeys(decoded).keys()];
  return { exchangeNumber: number, name, isUnanswered: true, resources, signature: JSON.stringify([exchange.apiVersion, name]) };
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
    const span = this.#span;
    const { name, exchangeNumber, isUnanswered } = this.#original;
    const heading = span.text(isUnanswered ? span.requestsText : span.responsesText, 'asked by');
    const error = `${name}, as in #${exchangeNumber}${this.#resourcesText()}`;

    return [...textLines(heading, view.theme.heading, view, 0, INDENT), ...textLines(error, view.theme.bad, view, INDENT)];
  }

  /** Empty for requests of an unknown version, whose resources can't be read. */
  #resourcesText(): string {
    const resources = [...this.#resources];
    if (resources.length === 0) return '';

    const count = resources.length > 1 ? `${pluralize(resources.length, 'resource')}: ` : '';
    const hint = resources.length > MANY_RESOURCES && !this.#view.full ? '; --full names all' : '';
    return `, for ${count}${namesText(resources, this.#view)}${hint}`;
  }
}
