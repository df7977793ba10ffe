import { unique } from '../../../base/collections.ts';
import { SASL_AUTHENTICATE } from '../../../protocol/schema/api-keys.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import * as say from '../../names/say.ts';
import { joinSentences } from '../sentences.ts';
import type { ErrorSummary } from './error-summary.ts';

/** The duration of errors is mentioned only if they lasted at least this long. */
const MIN_MENTIONED_MILLIS = 1000;

/** What the title of a finding says besides the API, so that the impact need not repeat it. */
interface TitleContent {
  readonly hasError?: boolean;
  readonly hasCount?: boolean;
}

/** Who was affected and for how long, and how many records were refused. */
export function impactSentence(summary: ErrorSummary, title: TitleContent): Message {
  const { apis, codes, records, responses, isResent } = summary;
  const isSimpleError = apis.length === 1 && codes.length === 1 && !isResent;
  return joinSentences(
    isSimpleError ? shortEffectSentence(summary, title) : effectSentence(summary),
    records > 0 && message`the cluster refused ${recordsMessage(records, responses)}`,
  );
}

function shortEffectSentence(summary: ErrorSummary, title: TitleContent): Message {
  const clients = brokersAsSenders(summary) ?? say.clients(summary.clients);
  const error = title.hasError ? 'this error' : say.list(summary.codes.map(say.error));
  const gotError = message`${clients} got ${error}`;

  if (!title.hasCount) return message`${gotError} ${frequencyMessage(summary)}`;
  if (isDurationWorthMentioning(summary)) return message`${gotError} over a period of ${say.duration(summary.millis)}`;
  return gotError;
}

/** A sentence on who was affected, how, and how often. */
export function effectSentence(summary: ErrorSummary): Message {
  const { apis, codes } = summary;
  const clients = brokersAsSenders(summary) ?? say.clients(summary.clients);
  const errors = say.list(codes.map(say.error));
  const frequency = frequencyMessage(summary);

  if (summary.isOnlyThrottled)
    return message`a quota throttled ${clients} for up to ${say.duration(summary.longestThrottleMillis)}, ${frequency}`;
  if (summary.isResent)
    return message`after ${errors}, ${clients} split ${say.pluralize(summary.count, 'batch')} and sent all the records again`;

  const requests = apis.every((apiKey) => apiKey === SASL_AUTHENTICATE) ? literal('the login') : say.list(apis.map(say.api));
  return message`${requests} from ${clients} failed ${frequency} with ${errors}`;
}

/**
 * `broker 2`, if nodes of the cluster sent all the failed requests; otherwise null. If the requests went to a controller, the senders may
 * be controllers too, so the result is `node 2`.
 */
export function brokersAsSenders({ clients, failure }: ErrorSummary): Message | null {
  const nodeIds = unique(clients, ({ nodeId }) => nodeId);
  const areAllNodes = nodeIds.every((nodeId) => nodeId !== null);
  if (!areAllNodes) return null;

  const noun = say.plural(nodeIds.length, failure.broker.isController ? 'node' : 'broker');
  const numbers = nodeIds.map((nodeId) => message`${nodeId}`);
  return message`${noun} ${say.list(numbers)}`;
}

/** `once`, `24 times in 11 s` */
export function frequencyMessage(summary: ErrorSummary): Message {
  const duration = isDurationWorthMentioning(summary) ? message` in ${say.duration(summary.millis)}` : '';
  return message`${say.times(summary.responses)}${duration}`;
}

function isDurationWorthMentioning({ millis }: ErrorSummary): boolean {
  return millis >= MIN_MENTIONED_MILLIS;
}

/** The records in some error responses. Several responses may be about the same records, so their sum is an upper bound. */
function recordsMessage(records: number, responses: number): Message {
  const counted = say.pluralize(records, 'record');
  return records === 1 || responses === 1 ? counted : message`up to ${counted} (some may be retries of the same record)`;
}
