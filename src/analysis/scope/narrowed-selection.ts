// A command such as `--status unanswered` may list more exchanges than a finding counted: those of other clients or servers that had the
// same outcome at the same time. This file finds further options that exclude them.

import { countWhile, unique } from '../../base/collections.ts';
import { filterWords, type OptionWords } from '../../base/text/filter-words.ts';
import { asCaptured, epochMillis } from '../../pipeline/capture/packet.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import { exactPattern } from '../../wording/exact-pattern.ts';
import type { Evidence } from '../findings/evidence.ts';
import { type ResponseWait, requestsByOutcome } from '../inference/brokers/waits.ts';
import { type Model, maxShiftMillis } from '../model/model.ts';
import { rangeOfRequests } from './suggested-times.ts';

/** A longer list of client ids, APIs or addresses would make a command hard to read. */
export const MAX_OPTION_VALUES = 6;
const ALL_APIS: readonly number[] = [];

export interface NarrowedSelection {
  /** The keys of the APIs to list; empty for all. */
  readonly apis: readonly number[];
  readonly options: readonly OptionWords[];
  /** False if uncounted exchanges remain, because they differ from the counted ones only in their cause. */
  readonly isExact: boolean;
}

/** Tries the server, the API, the client id and the client's host in turn, and keeps each option that excludes an uncounted request. */
export function narrowSelection(evidence: Evidence & { readonly view: 'lines' }, model: Model): NarrowedSelection {
  const { outcome, counted, server } = evidence;
  const givenApis = [...new Set(evidence.apis)];
  if (outcome === undefined || counted === undefined) return { apis: givenApis, options: [], isExact: true };

  let uncounted = uncountedRequests(model, outcome, counted);
  if (server !== undefined) uncounted = uncounted.filter((request) => request.server.address === server.address);

  const narrower = new Narrower(counted, uncounted);
  const servers = narrower.narrowBy((request) => request.server.address);

  // Whether a request is overdue depends on the previous request of its connection, which may be of any API.
  const needsAllApis = outcome === 'overdue';
  const apis = needsAllApis ? ALL_APIS : [...givenApis, ...narrower.narrowBy((request) => request.apiKey)];

  const canSelectIds = clientIdPattern(unique(counted, (request) => request.client.id)) !== undefined;
  const clientIds = canSelectIds ? narrower.narrowBy((request) => request.client.id) : [];
  const hosts = narrower.narrowBy((request) => request.client.host);

  return {
    apis: [...new Set(apis)],
    options: filterWords({ server: commaList(servers), clientId: clientIdPattern(clientIds), client: commaList(hosts) }),
    isExact: narrower.remainingUncounted.length === 0,
  };
}

/** Excludes uncounted requests with one option after another, while keeping all counted ones. */
class Narrower {
  readonly #counted: readonly RequestInfo[];
  remainingUncounted: readonly RequestInfo[];

  constructor(counted: readonly RequestInfo[], uncounted: readonly RequestInfo[]) {
    this.#counted = counted;
    this.remainingUncounted = uncounted;
  }

  /** Applies an option and returns its values. Returns none if the option would be too long or exclude nothing. */
  narrowBy<Value>(optionValueOf: (request: RequestInfo) => Value): Value[] {
    const values = unique(this.#counted, optionValueOf);
    if (values.length > MAX_OPTION_VALUES) return [];

    const stillListed = this.remainingUncounted.filter((request) => values.includes(optionValueOf(request)));
    if (stillListed.length === this.remainingUncounted.length) return [];

    this.remainingUncounted = stillListed;
    return values;
  }
}

/** The other requests with this outcome that were sent between the first and the last counted one. */
function uncountedRequests(model: Model, outcome: ResponseWait['outcome'], counted: readonly RequestInfo[]): RequestInfo[] {
  const { since, until } = rangeOfRequests(counted);
  const countedSet = new Set(counted);
  return sentBetween(model, requestsByOutcome(model)[outcome], since, until).filter((request) => !countedSet.has(request));
}

/** `since` and `until` are times as the capture files have them, but `requests` are sorted by their times after clock alignment. */
function sentBetween(model: Model, requests: readonly RequestInfo[], since: number, until: number): RequestInfo[] {
  // Alignment moves requests back in time: from 12 s to 10 s, if their file's clock is 2 s ahead.
  const earliestAligned = since - maxShiftMillis(model.capture);
  const start = countWhile(requests, ({ sentAt }) => epochMillis(sentAt) < earliestAligned);
  const end = countWhile(requests, ({ sentAt }) => epochMillis(sentAt) < until);

  return requests.slice(start, end).filter(({ sentAt }) => {
    const timeInFile = epochMillis(asCaptured(sentAt));
    return timeInFile >= since && timeInFile < until;
  });
}

/** The value of `--client-id` that selects exactly these ids, if there is one. */
export function clientIdPattern(ids: readonly (string | null)[]): string | undefined {
  const patterns: string[] = [];
  for (const id of ids) {
    if (!id) return undefined;

    // An id with special characters needs a regular expression, which can't be part of a list.
    const pattern = exactPattern(id);
    if (pattern !== id && ids.length > 1) return undefined;
    patterns.push(pattern);
  }
  return commaList(patterns);
}

function commaList(values: readonly string[]): string | undefined {
  return values.length === 0 ? undefined : values.join();
}
