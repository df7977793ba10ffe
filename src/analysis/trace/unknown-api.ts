import { pluralize } from '../../base/text/quantities.ts';
import type { Call, ResponseState } from '../../pipeline/kafka/exchange.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import { connectionEventEntry, mergeRules, type TraceEntry } from './step.ts';

const unknownApiOutcomes: Readonly<Record<ResponseState, string>> = {
  answered: 'not decoded',
  'cut-short': 'not decoded',
  'not-expected': 'no response expected',
  'in-flight': 'in flight when the capture ended',
  unanswered: 'no response',
  'not-captured': 'response not found',
};

/** The entry of `trace` for a request of an API that Apache Kafka doesn't have. It can't be decoded, so it is shown like an event. */
export function unknownApiEntry({ connection, responseState }: Call, { apiKey, sentAt, answeredAt }: RequestInfo): TraceEntry {
  const text = (count: number) => `${pluralize(count, 'request')} of the unknown API ${apiKey} → ${unknownApiOutcomes[responseState]}`;
  const mergeKey = responseState;
  const entry = connectionEventEntry(mergeKey, mergeRules.lookup, { ...connection, first: sentAt, last: answeredAt }, { text, notes: [] });
  return { ...entry, apiKey };
}
