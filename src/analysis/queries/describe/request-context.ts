import { maxOf, type NonEmpty, sumOf, unique } from '../../../base/collections.ts';
import { FETCH, PRODUCE } from '../../../protocol/schema/api-keys.ts';
import { type Message, message } from '../../../wording/message.ts';
import type { Sentences } from '../../findings/rule.ts';
import { range } from '../../findings/wording/range.ts';
import type { SentRequest } from '../../model/details/request-log.ts';
import type { Model } from '../../model/model.ts';
import { SparseTimeHistogram } from '../../model/percentiles.ts';
import * as say from '../../wording/say.ts';

// Compares the requests that came just before an error or a close with the client's other requests, and with the limits that it declared.

/** Sizes and silences are worth a sentence if they are this many times the usual ones. */
const UNUSUAL_FACTOR = 2;
const MIN_LARGE_BYTES = 1000;
const MIN_SILENCE_MILLIS = 5000;
/** Worth a sentence even if the client has no usual interval: firewalls drop idle connections from about this long. */
const LONG_SILENCE_MILLIS = 60_000;

/** The size of a message is compared with limits, so it has their binary units, as in findings. */
export const amount = (bytes: number) => say.bytes(Math.round(bytes));

/** `Produce v9 with acks=0` */
export function requestName({ call, declared }: SentRequest): Message {
  return message`${say.api(call.apiKey)} v${call.apiVersion}${call.apiKey === PRODUCE && declared?.acks === 0 ? ' with acks=0' : ''}`;
}

/** `requests` are of one API. */
export function contextOf(model: Model, requests: NonEmpty<SentRequest>, before: 'errors' | 'closes'): Sentences {
  return [sizeSentence(requests, before), silenceSentence(requests), versionSentence(model, requests[0])];
}

/** Before errors, `requests` are only the first of each episode, so they are compared with the requests that got no error. */
function sizeSentence(requests: NonEmpty<SentRequest>, before: 'errors' | 'closes'): Message | false {
  const usages = unique(requests, ({ usage }) => usage);
  const sizes = requests.map(({ bytes }) => bytes);
  const [count, bytes] =
    before === 'errors'
      ? [sumOf(usages, ({ failed }) => failed), sumOf(usages, ({ failedBytes }) => failedBytes)]
      : [sizes.length, sumOf(sizes, (size) => size)];
  const others = sumOf(usages, (usage) => usage.requests) - count;
  const mean = (sumOf(usages, ({ requestBytes }) => requestBytes) - bytes) / others;
  const largest = maxOf(sizes, (size) => size);
  if (largest < MIN_LARGE_BYTES || largest < mean * UNUSUAL_FACTOR) return false;
  const which = whichRequests(sizes.length, count);
  const ofApi = message`${say.number(others)} ${say.api(requests[0].call.apiKey)} ${say.plural(others, 'request')}`;
  const rest = before === 'errors' ? message`the ${ofApi} without an error` : message`the other ${ofApi}`;
  return say.joined('; ', message`${which} had ${range(sizes, amount)}`, others > 0 && message`${rest} averaged ${amount(mean)}`);
}

function whichRequests(known: number, total: number) {
  if (total === 1) return 'that request';
  return known < total ? 'the first request' : 'each of these requests';
}

function silenceSentence(requests: NonEmpty<SentRequest>): Message | false {
  const silences = requests.map(({ silenceMillis }) => silenceMillis).filter((millis) => millis >= MIN_SILENCE_MILLIS);
  if (silences.length < requests.length) return false;
  const { usage } = requests[0];
  const interval = usage.requests > requests.length + 1 ? SparseTimeHistogram.percentilesOf([usage.intervals])?.p50 : undefined;
  const isUnusual = (millis: number) => millis >= (interval === undefined ? LONG_SILENCE_MILLIS : interval * UNUSUAL_FACTOR);
  if (!silences.every(isUnusual)) return false;
  const usual = interval !== undefined && message`that request usually comes every ${say.duration(interval)}`;
  return say.joined('; ', message`the connection had been silent for ${range(silences, say.duration)} before`, usual);
}

function versionSentence({ servers }: Model, { call: { apiKey, apiVersion }, usage }: SentRequest): Message | false {
  const { offer } = servers.of(usage.request.server);
  const offered = offer?.versions.get(apiKey);
  if (offer === null || (offered && apiVersion >= offered.min && apiVersion <= offered.max)) return false;
  return offered ? message`the server offers only v${offered.min} to v${offered.max}` : message`the server does not offer that API`;
}

/** What a Fetch asked for, beside what became of it. */
export function fetchLimitSentence({ call: { apiKey }, declared }: SentRequest, isWaiting: boolean): Message | false {
  if (apiKey !== FETCH || declared === null) return false;
  if (isWaiting) return message`that Fetch allowed the broker to wait ${say.duration(declared.maxWaitMs)}`;
  return declared.maxBytes !== null && message`that Fetch asked for at most ${amount(declared.maxBytes)}`;
}
