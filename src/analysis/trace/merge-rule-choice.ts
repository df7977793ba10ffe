import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { isClosed, wasLeftWaiting } from '../../pipeline/kafka/exchange.ts';
import { firstError } from '../../protocol/decode/first-error.ts';
import { NO_ENTRY } from '../../protocol/decode/walk.ts';
import { METADATA, SASL_AUTHENTICATE, SASL_HANDSHAKE } from '../../protocol/schema/api-keys.ts';
import { isProtocolStep } from '../../protocol/schema/error-table.ts';
import type { ExchangePhrases } from '../../wording/exchanges/description.ts';
import { isUnusual, type Transfer } from '../../wording/exchanges/transfer.ts';
import { heartbeatApis, lookupApis, negotiatedApis, setupApis, steadyWorkApis } from './api-classes.ts';
import { type MergeRule, mergeRules } from './step.ts';

// `trace` merges a client's similar exchanges into one line of output. This file chooses each exchange's merge rule, which says how
// prominent that line is, and whether the client's later exchanges start new lines. From the least to the most prominent:
//
// - Preparation: `setup`.
// - Routine: `background` (housekeeping), `lookup` and `run` (steady work).
// - Notable: `anomaly`, `refetch`, `error` and `change`.
//
// A transfer is the summary of a Produce, Fetch, commit or acknowledgement, and a description is the wording of an exchange.

export function mergeRuleOf(
  decoded: DecodedExchange,
  errorCode: number,
  transfer: Transfer | null,
  description: ExchangePhrases | null,
): MergeRule {
  const { exchange, reason, forwarded } = decoded;
  const { apiKey } = forwarded ?? exchange;

  // An expected interruption is no error, and gets the least prominent rule. The line for the close mentions the request anyway.
  if (isInterrupted(decoded) && isUsuallyInFlight(apiKey, transfer)) return mergeRules.setup;

  if (exchange.responseState === 'unanswered' || exchange.responseState === 'cut-short' || reason === 'malformed') return mergeRules.error;
  if (errorCode !== 0 && hasRealError(decoded, apiKey)) return mergeRules.error;

  if (transfer !== null) return mergeRuleOfTransfer(transfer);
  // Only routine errors are left. In these APIs, they just make the client retry in another way, as MEMBER_ID_REQUIRED does.
  if (errorCode !== 0 && negotiatedApis.has(apiKey)) return mergeRules.setup;
  return description === null ? mergeRules.run : mergeRuleOfApi(apiKey, exchange.apiVersion, description);
}

/** Whether the end of the connection or of the capture interrupted an exchange. */
function isInterrupted({ exchange, reason }: DecodedExchange): boolean {
  const wasSkippedByServer = reason === 'not-answered-in-order';
  if (wasSkippedByServer) return false;

  return isClosed(reason) || reason === 'capture-ended' || wasLeftWaiting(exchange.responseState);
}

/** Whether the response has an error other than those that are a normal step of the protocol. */
function hasRealError({ forwarded, response }: DecodedExchange, apiKey: number): boolean {
  const body = forwarded?.response ?? response;
  return body !== null && firstError(body, (code) => !isProtocolStep(apiKey, code)) !== NO_ENTRY;
}

/** Clients nearly always have a Fetch, Metadata or heartbeat request in flight. */
function isUsuallyInFlight(apiKey: number, transfer: Transfer | null): boolean {
  const isOrdinaryFetch = transfer?.kind === 'fetch' && !isUnusual(transfer);
  return isOrdinaryFetch || apiKey === METADATA || heartbeatApis.has(apiKey);
}

function mergeRuleOfTransfer(transfer: Transfer): MergeRule {
  if (transfer.isRefetch) return mergeRules.refetch;

  return isUnusual(transfer) || transfer.throttleMillis > 0 ? mergeRules.anomaly : mergeRules.run;
}

function mergeRuleOfApi(apiKey: number, apiVersion: number, { request, response, isBad }: ExchangePhrases): MergeRule {
  // After a change in a heartbeat, such as a new assignment, all of the client's steady work starts new lines. Other changes, such as a new
  // leader in a Metadata response, get the weaker rule `anomaly`, which lets the lines of other APIs' steady work continue.
  if (request.isChange || response.isChange) return heartbeatApis.has(apiKey) ? mergeRules.change : mergeRules.anomaly;
  if (steadyWorkApis.has(apiKey)) return mergeRules.run;

  // `isBad` can only be a minor failure here, such as a routine error code. Serious failures already got the rule `error`.
  if (setupApis.has(apiKey)) return isBad ? mergeRules.background : mergeRules.setup;
  if (lookupApis.has(apiKey)) return mergeRules.lookup;

  // `isSetup` marks a message that only prepares work, such as a Metadata request for no topics or the first round of a SCRAM login.
  switch (apiKey) {
    case METADATA:
      return request.isSetup && !isBad ? mergeRules.setup : mergeRules.background;
    case SASL_AUTHENTICATE:
      return response.isSetup && !isBad ? mergeRules.setup : mergeRules.background;
    case SASL_HANDSHAKE:
      // Version 0 is more prominent, because it is the only visible part of its login: the SASL tokens after it have no Kafka header.
      return apiVersion > 0 && !isBad ? mergeRules.setup : mergeRules.background;
    default:
      return request.isSetup ? mergeRules.setup : mergeRules.change;
  }
}
