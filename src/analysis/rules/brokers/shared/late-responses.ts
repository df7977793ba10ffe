import { countWhile, maxOf, type NonEmpty, unique } from '../../../../base/collections.ts';
import { isAfter, type Span, spanOf } from '../../../../request/instants.ts';
import type { Server } from '../../../../request/server.ts';
import { type Message, message } from '../../../../wording/message.ts';
import { joinSentences } from '../../../findings/wording/sentences.ts';
import { type DelayedResponse, type ResponseWait, withQueued } from '../../../inference/brokers/waits.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../wording/say.ts';
import { describeWaits } from './wait-finding.ts';

/** A shorter time in the queue of a connection is not mentioned. */
const MIN_QUEUED_MILLIS = 1000;

/** The responses that one finding counts. All of them were late for their clients. */
export interface CountedResponses {
  /** Those that were slow themselves. */
  readonly slow: NonEmpty<ResponseWait>;
  /** The slow ones, and those that queued behind them on their connections. */
  readonly slowAndQueued: readonly DelayedResponse[];
  /** Other late responses of the same servers in the same period. */
  readonly simultaneous: readonly DelayedResponse[];
}

/** `candidatesAt` returns the late responses of a server that belong to no finding, in the order of their requests. */
export function collectResponses(
  model: Model,
  slow: NonEmpty<ResponseWait>,
  candidatesAt: (server: Server) => readonly DelayedResponse[],
): CountedResponses {
  const slowAndQueued = withQueued(model, slow);
  const period = spanOf(slowAndQueued.map(({ request }) => request.sentAt));
  const candidates = unique(slow, ({ request }) => request.server).flatMap((server) => sentWithin(period, candidatesAt(server)));

  // The title names the longest delay of all counted responses. A candidate that was delayed for longer than this finding's own responses
  // has another cause, such as a quota or an outage, so it is left out.
  const longestMillis = maxOf(slowAndQueued, ({ delayMillis }) => delayMillis);
  return { slow, slowAndQueued, simultaneous: candidates.filter(({ delayMillis }) => delayMillis <= longestMillis) };
}

/** The responses whose requests were sent from `first` to `last`, inclusive. `responses` must be sorted by the time of the request. */
function sentWithin({ first, last }: Span, responses: readonly DelayedResponse[]): DelayedResponse[] {
  const start = countWhile(responses, ({ request }) => isAfter(first, request.sentAt));
  const end = countWhile(responses, ({ request }) => !isAfter(request.sentAt, last));
  return responses.slice(start, end);
}

/** The phrases and fields that all findings about slow responses share. */
export function describeLate(model: Model, responses: CountedResponses) {
  const allResponses = [...responses.slowAndQueued, ...responses.simultaneous];
  const { words, fields } = describeWaits(model, responses.slow, allResponses);
  const { last } = spanOf(responses.slow.map(({ request }) => request.answeredAt));

  return {
    fields: { ...fields, last },
    words: {
      ...words,
      responses: say.pluralize(allResponses.length, 'response'),
      wereDelayed: message`${say.be(allResponses.length, 'past')} delayed by ${words.duration}`,
    },
  };
}

/** Says how many responses there were of each kind. `description` follows the word "responses": `to Produce from broker 1`. */
export function breakdownOf({ slow, slowAndQueued, simultaneous }: CountedResponses, description: Message) {
  const queuedCount = slowAndQueued.length - slow.length;
  const wereSlow = message`${say.pluralize(slow.length, 'response')} ${description} ${say.be(slow.length, 'past')} slow`;
  const moreQueued = message`${say.number(queuedCount)} more queued behind ${slow.length === 1 ? 'it' : 'them'}`;

  const otherCount = simultaneous.length;
  const areAllSlow = queuedCount + otherCount === 0;
  return joinSentences(
    queuedCount > 0 ? message`${wereSlow}, and ${moreQueued}` : wereSlow,
    otherCount > 0 && message`${say.pluralize(otherCount, 'other response')} ${say.be(otherCount, 'past')} late in the same period`,
    areAllSlow && includesQueueTime(slow) && message`the delay includes a wait behind earlier requests`,
  );
}

/**
 * Whether the longest delay includes a notable wait behind earlier requests. `delayMillis` is a client's whole delay, and `millis` only the
 * server's part: a request that queued for 2 s and then took 3 s has 5000 and 3000.
 */
function includesQueueTime(waits: readonly ResponseWait[]): boolean {
  return maxOf(waits, ({ delayMillis }) => delayMillis) >= maxOf(waits, ({ millis }) => millis) + MIN_QUEUED_MILLIS;
}
