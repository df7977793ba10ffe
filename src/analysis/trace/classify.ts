import { latencyMillis } from '../../contract/exchange-members.ts';
import { LATE_MILLIS, serverDelayMillis } from '../../contract/exchange-timing.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { firstErrorCode } from '../../protocol/decode/first-error.ts';
import type { Describer } from '../../wording/exchanges/describer.ts';
import { type ExchangePhrases, phraseText } from '../../wording/exchanges/description.ts';
import type { Transfer } from '../../wording/exchanges/transfer.ts';
import { mergeRuleOf } from './merge-rule-choice.ts';
import { mergeRules, type TraceEntry } from './step.ts';

// `trace` merges similar exchanges into one step, which is one line of output. Exchanges can merge if they have the same key, and their
// merge rule (see step.ts) says which other steps they end. A transfer is the summary of a Produce, Fetch, commit or acknowledgement.

/**
 * Classifies an exchange: which other exchanges it can be merged with into one step, and which steps it ends. `describer` puts exchanges
 * into words. It remembers earlier exchanges under `clientKey`, so call this once for each exchange, in order.
 */
export function entryOf(decoded: DecodedExchange, describer: Describer, clientKey: string): TraceEntry {
  const { exchange } = decoded;
  const { apiKey, connection, first, request, response, responseState } = exchange;
  // `reason` says why an exchange is incomplete, such as a gap in the capture or a closed connection.
  const isComplete = decoded.reason === null;
  const body = decoded.forwarded?.response ?? decoded.response;
  const errorCode = (body && firstErrorCode(body)) ?? 0;

  // Most exchanges are successful transfers. To save time, they are not described one by one, but only once for their whole step.
  const transfer = describer.transfer(decoded, clientKey);
  const isSuccessfulTransfer = transfer !== null && errorCode === 0 && isComplete;
  const description = isSuccessfulTransfer ? null : describer.describe(decoded, transfer, clientKey);

  const ruleByContent = mergeRuleOf(decoded, errorCode, transfer, description);
  const isUneventful = ruleByContent.kind === 'routine' || ruleByContent.kind === 'setup';
  const isLate = isComplete && isUneventful && serverDelayMillis(decoded) >= LATE_MILLIS;
  const mergeRule = isLate ? mergeRules.anomaly : ruleByContent;

  // Routine transfers merge if they have the same consumer group and settings, such as `acks=all`.
  const isRoutineTransfer = isSuccessfulTransfer && mergeRule === mergeRules.run;
  const key = isRoutineTransfer
    ? transfer.group + transfer.settings
    : `${mergeRule.kind} ${errorCode} ${outcomeKey(decoded)} ${contentKey(transfer, description, isUneventful)}`;

  return {
    key,
    mergeRule,
    first,
    last: response?.last ?? request?.last ?? first,
    client: connection.client,
    server: connection.server,
    apiKey,
    errorCode,
    latencyMillis: latencyMillis(exchange),
    isLate,
    remark: '',
    isPending: responseState === 'in-flight',
    isOverdue: decoded.overdueMillis !== undefined,
    transfer,
    description,
    connectionEvent: null,
  };
}

/** The part of the key for how an exchange ended. */
function outcomeKey({ exchange, reason: whyIncomplete }: DecodedExchange): number | string | null {
  // Pending requests merge only within one connection, because those of other connections have waited for different times.
  if (exchange.responseState === 'in-flight') return exchange.connection.stream;
  return whyIncomplete;
}

/** The part of the key for what the messages say. Uneventful exchanges of one API merge whatever they say; others need equal texts. */
function contentKey(transfer: Transfer | null, description: ExchangePhrases | null, isUneventful: boolean): string {
  if (transfer !== null) {
    // `mark` is a remark such as "batch sent again". `overlap` says whether all or some of the records had been fetched before.
    const { group, settings, mark, overlap, isRefetch, throttleMillis, errors } = transfer;
    return `${group} ${settings} ${mark} ${overlap} ${isRefetch} ${throttleMillis > 0} ${errors?.text}`;
  }
  if (description === null) return '';
  if (isUneventful) return description.api;
  return `${description.api} ${phraseText(description.request)} ${description.response.text}`;
}
