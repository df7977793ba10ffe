import { countWhile, maxOf, type NonEmpty, unique } from '../../../../base/collections.ts';
import { isAfter, isBefore, type Span, spanOf } from '../../../../request/instants.ts';
import type { Server } from '../../../../request/server.ts';
import { type Message, message } from '../../../../wording/message.ts';
import { recurrences } from '../../../findings/repetitions.ts';
import { type DelayedResponse, type ResponseWait, withQueued } from '../../../inference/brokers/waits.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { describeWaits } from '../../../wording/brokers/wait-finding.ts';
import { joinSentences } from '../../../wording/sentences.ts';

// A response is "late" if it took at least 1 s longer than its request allowed. That excess is its `delayMillis`.
// A late response is also "slow" if 1 s or more remains without the time queued behind earlier requests. That rest is its `overdueMillis`.

/** A shorter time in the queue of a connection is not mentioned. */
const MIN_QUEUED_MILLIS = 1000;

/** The responses that one finding counts. All of them were late for their clients. */
export interface CountedResponses {
  /** Those on which the server itself spent too long. */
  readonly slow: NonEmpty<ResponseWait>;
  /** The slow ones, and those that queued behind them on their connections. */
  readonly slowAndQueued: readonly DelayedResponse[];
  /** Other late responses of the same servers in the same period. */
  readonly simultaneous: readonly DelayedResponse[];
}

/** `ungroupedByServer` has the late responses that belong to no finding yet, in the order of their requests. */
export function collectResponses(
  model: Model,
  slow: NonEmpty<ResponseWait>,
  ungroupedByServer: ReadonlyMap<Server, readonly DelayedResponse[]>,
): CountedResponses {
  const slowAndQueued = withQueued(model, slow);
  const period = spanOf(slowAndQueued.map(({ request }) => request.sentAt));
  const servers = unique(slow, ({ request }) => request.server);
  const candidates = servers.flatMap((server) => sentWithin(period, ungroupedByServer.get(server) ?? []));

  // The title names the longest delay of all counted responses. A candidate that was delayed for longer than this finding's own responses
  // has another cause, such as a quota or an outage, so it is left out.
  const longestMillis = maxOf(slowAndQueued, ({ delayMillis }) => delayMillis);
  return { slow, slowAndQueued, simultaneous: candidates.filter(({ delayMillis }) => delayMillis <= longestMillis) };
}

/** The responses whose requests were sent from `first` to `last`, inclusive. `responses` must be sorted by the time of the request. */
function sentWithin({ first, last }: Span, responses: readonly DelayedResponse[]): DelayedResponse[] {
  const start = countWhile(responses, ({ request }) => isBefore(request.sentAt, first));
  const end = countWhile(responses, ({ request }) => !isAfter(request.sentAt, last));
  return responses.slice(start, end);
}

/** The phrases and fields that all findings about slow responses share. */
export function describeLate(model: Model, responses: CountedResponses) {
  const allResponses = [...responses.slowAndQueued, ...responses.simultaneous];
  const { words, fields } = describeWaits(model, responses.slow, allResponses);
  // `fields.last` is when the last slow request was sent. This finding lasts until the last slow response instead.
  const { last } = spanOf(responses.slow.map(({ request }) => request.answeredAt));
  const delayedAt = responses.slowAndQueued.map(({ request }) => request.answeredAt);

  return {
    fields: { ...fields, last, course: [...fields.course, ...recurrences(delayedAt, null)] },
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
  // A slow response may also have queued behind another. That is mentioned only if there are no other kinds of responses to report.
  const areAllSlow = queuedCount + otherCount === 0;
  return joinSentences(
    queuedCount > 0 ? message`${wereSlow}, and ${moreQueued}` : wereSlow,
    otherCount > 0 && message`${say.pluralize(otherCount, 'other response')} ${say.be(otherCount, 'past')} late in the same period`,
    areAllSlow && includesQueueTime(slow) && message`the delay includes a wait behind earlier requests`,
  );
}

/** Whether the longest delay includes a notable wait behind earlier requests. */
function includesQueueTime(waits: readonly ResponseWait[]): boolean {
  const millisWithQueue = maxOf(waits, (wait) => wait.delayMillis);
  const millisWithoutQueue = maxOf(waits, (wait) => wait.overdueMillis);
  return millisWithQueue >= millisWithoutQueue + MIN_QUEUED_MILLIS;
}
