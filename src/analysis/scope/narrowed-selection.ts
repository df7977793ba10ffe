// A command such as `--status unanswered` may list more exchanges than a finding counted: those of other clients or servers that had the
// same outcome at the same time. This file finds further options that exclude them.

import { countWhile, unique } from '../../base/collections.ts';
import { filterWords, type OptionWords } from '../../base/text/filter-words.ts';
import { asCaptured } from '../../pipeline/capture/packet.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import { exactPattern } from '../../wording/exact-pattern.ts';
import type { Evidence } from '../findings/evidence.ts';
import type { ResponseWait } from '../inference/brokers/waits.ts';
import { requestsByOutcome } from '../inference/brokers/waits.ts';
import { type Model, maxShiftMillis } from '../model/model.ts';
import { epochMillis, rangeOfRequests } from './suggested-times.ts';

/** A longer list of client ids, APIs or addresses would make a command hard to read. */
export const MAX_OPTION_VALUES = 6;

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

  /** Returns the values for an option, and removes from `uncounted` what they exclude. Empty if the option is too long or of no use. */
  const narrowBy = <Value>(pick: (request: RequestInfo) => Value): Value[] => {
    const values = unique(counted, pick);
    if (values.length > MAX_OPTION_VALUES) return [];

    const remaining = uncounted.filter((request) => values.includes(pick(request)));
    if (remaining.length === uncounted.length) return [];

    uncounted = remaining;
    return values;
  };

  const canSelectIds = clientIdPattern(unique(counted, (request) => request.client.id)) !== undefined;
  const servers = narrowBy((request) => request.server.address);
  // Whether a request is overdue depends on the request before it on its connection, which may be of any API. So the command must read all
  // APIs, which the empty list stands for.
  const apis = outcome === 'overdue' ? [] : [...givenApis, ...narrowBy((request) => request.apiKey)];
  const clientIds = canSelectIds ? narrowBy((request) => request.client.id) : [];
  const hosts = narrowBy((request) => request.client.host);

  return {
    apis: [...new Set(apis)],
    options: filterWords({ server: commaList(servers), clientId: clientIdPattern(clientIds), client: commaList(hosts) }),
    isExact: uncounted.length === 0,
  };
}

/** The other requests with this outcome that were sent between the first and the last counted one. */
function uncountedRequests(model: Model, outcome: ResponseWait['outcome'], counted: readonly RequestInfo[]): RequestInfo[] {
  const { since, until } = rangeOfRequests(counted);

  // The requests are sorted by aligned time: if one file's clock is 2 s ahead of the others, its request at 12 s is sorted in at 10 s. But
  // `since` and `until` refer to the times in the files. So the binary search begins earlier by the largest such shift, and the filter
  // below tests the time in the file.
  const requests = requestsByOutcome(model)[outcome];
  const indexAt = (millis: number) => countWhile(requests, ({ sentAt }) => epochMillis(sentAt) < millis);
  const candidates = requests.slice(indexAt(since - maxShiftMillis(model.capture)), indexAt(until));

  const countedSet = new Set(counted);
  return candidates.filter((request) => {
    const sentMillis = epochMillis(asCaptured(request.sentAt));
    return sentMillis >= since && sentMillis < until && !countedSet.has(request);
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
