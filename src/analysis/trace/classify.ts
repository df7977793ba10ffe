import { latencyMillis } from '../../contract/exchange-members.ts';
import { LATE_MILLIS, serverDelayMillis } from '../../contract/exchange-timing.ts';
import type { Describer } from '../../phrases/describer.ts';
import { type ExchangePhrases, phraseText } from '../../phrases/description.ts';
import { isMarked, type Transfer } from '../../phrases/transfer.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { isClosed, wasLeftWaiting } from '../../pipeline/kafka/exchange.ts';
import { firstError } from '../../protocol/decode/first-error.ts';
import { auxAt, NO_ENTRY } from '../../protocol/decode/walk.ts';
import { apiKeysOf, apiNames, METADATA, SASL_AUTHENTICATE, SASL_HANDSHAKE } from '../../protocol/schema/api-keys.ts';
import { isProtocolStep } from '../../protocol/schema/error-table.ts';
import { type MergeRule, mergeRules, type TraceEntry } from './step.ts';

// `trace` merges similar exchanges into one step, which is one line of output. Exchanges can merge if they have the same key, and their
// merge rule (see step.ts) says which other steps they end. A transfer is the summary of a Produce, Fetch, commit or acknowledgement.

const apisNamed = (pattern: RegExp) => new Set([...apiNames].flatMap(([key, name]) => (pattern.test(name) ? key : [])));
export const heartbeatApis = apisNamed(/Heartbeat$/);
const lookupApis = apisNamed(/^(Describe|List|Read)|Describe$|^Offset(Fetch|ForLeaderEpoch)$|^FetchSnapshot$/);
/** APIs that a working client sends continually. */
const steadyWorkApis = apisNamed(
  /Heartbeat$|OffsetCommit$|^(EndTxn|WriteTxnMarkers|ShareAcknowledge|WriteShareGroupState|BeginQuorumEpoch)$|ToTxn$/,
);
const setupApis = apiKeysOf('ApiVersions', 'FindCoordinator', 'DescribeCluster', 'GetTelemetrySubscriptions', 'PushTelemetry');
/**
 * In these APIs, a routine error only makes the client retry in another way: MEMBER_ID_REQUIRED (KIP-394), an unsupported ApiVersions
 * version (KIP-511), or a group that turns out to be classic (KIP-848).
 */
const negotiatedApis = apiKeysOf('JoinGroup', 'ApiVersions', 'ConsumerGroupDescribe');
/** APIs whose responses stay the same until the cluster's state changes, unlike responses with offsets and sizes. */
export const stateApis = apisNamed(
  /^Describe(Configs|Groups|Acls|ClientQuotas|Cluster)$|GroupDescribe$|^(FindCoordinator|BrokerHeartbeat)$/,
);

/**
 * Classifies an exchange: which other exchanges it can be merged with into one step, and which steps it ends. `describer` puts exchanges
 * into words. It remembers earlier exchanges under `clientKey`, so call this once for each exchange, in order.
 */
export function entryOf(decoded: DecodedExchange, describer: Describer, clientKey: string): TraceEntry {
  const { exchange } = decoded;
  const { apiKey, connection, request, response, responseState } = exchange;
  // `reason` says why an exchange is incomplete, such as a gap in the capture or a closed connection.
  const isComplete = decoded.reason === null;
  const errorCode = firstErrorCode(decoded);

  // Most exchanges are successful transfers. To save time, they are not described one by one, but only once for their whole step.
  const transfer = describer.transfer(decoded, clientKey);
  const isSuccessfulTransfer = transfer !== null && errorCode === 0 && isComplete;
  const description = isSuccessfulTransfer ? null : describer.describe(decoded, transfer, clientKey);

  const ruleByContent = mergeRuleOf(decoded, errorCode, transfer, description);
  const isLate = isComplete && isUneventful(ruleByContent) && serverDelayMillis(decoded) >= LATE_MILLIS;
  const mergeRule = isLate ? mergeRules.anomaly : ruleByContent;

  // Routine transfers merge if they have the same consumer group and settings, such as `acks=all`. Other exchanges must agree in more.
  const isRoutineTransfer = isSuccessfulTransfer && mergeRule === mergeRules.run;
  const key = isRoutineTransfer
    ? transfer.group + transfer.settings
    : `${mergeRule.kind} ${errorCode} ${outcomeKey(decoded)} ${contentKey(ruleByContent, transfer, description)}`;

  return {
    key,
    mergeRule,
    first: request.first,
    last: response?.last ?? request.last ?? request.first,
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

/** 0 if there is no response, or no error in it. For an Envelope, it is the error of the response inside. */
function firstErrorCode({ forwarded, response }: DecodedExchange): number {
  const body = forwarded?.response ?? response;
  if (body === null) return 0;

  const errorField = firstError(body);
  // The decoder stores the code of an error field in the field's `aux` word.
  return errorField === NO_ENTRY ? 0 : auxAt(body, errorField);
}

/** Whether the response has an error other than those that are a normal step of the protocol. */
function hasRealError({ forwarded, response }: DecodedExchange, apiKey: number): boolean {
  const body = forwarded?.response ?? response;
  return body !== null && firstError(body, (code) => !isProtocolStep(apiKey, code)) !== NO_ENTRY;
}

function isUneventful({ kind }: MergeRule): boolean {
  return kind === 'routine' || kind === 'setup';
}

/**
 * The part of the key that says how an exchange ended: normally the reason why it is incomplete, if any. Requests still pending at the end
 * of the capture have waited for different times, so they get their stream number, which keeps different connections apart.
 */
function outcomeKey({ exchange, reason }: DecodedExchange): number | string | null {
  return exchange.responseState === 'in-flight' ? exchange.connection.stream : reason;
}

/** Whether the end of the connection or of the capture interrupted an exchange. */
function isInterrupted({ exchange, reason }: DecodedExchange): boolean {
  return isClosed(reason) || reason === 'capture-ended' || (wasLeftWaiting(exchange.responseState) && reason !== 'not-answered-in-order');
}

/** The part of the key for what the messages say. Uneventful exchanges of one API merge whatever they say; others need equal texts. */
function contentKey(mergeRule: MergeRule, transfer: Transfer | null, description: ExchangePhrases | null): string {
  if (transfer !== null)
    return `${transfer.group} ${transfer.settings} ${transfer.mark} ${transfer.overlap} ${transfer.isRefetch} ${transfer.throttleMillis > 0} ${transfer.errors?.text}`;
  if (description === null) return '';
  if (isUneventful(mergeRule)) return description.api;
  return `${description.api} ${phraseText(description.request)} ${description.response.text}`;
}

function mergeRuleOf(
  decoded: DecodedExchange,
  errorCode: number,
  transfer: Transfer | null,
  description: ExchangePhrases | null,
): MergeRule {
  const { exchange, reason, forwarded } = decoded;
  const { apiKey } = forwarded ?? exchange;
  if (isInterrupted(decoded) && isUsuallyInFlight(apiKey, transfer)) return mergeRules.setup;

  if (exchange.responseState === 'unanswered' || exchange.responseState === 'cut-short' || reason === 'malformed') return mergeRules.error;
  if (errorCode !== 0 && hasRealError(decoded, apiKey)) return mergeRules.error;

  if (transfer !== null) return mergeRuleOfTransfer(transfer);
  if (errorCode !== 0 && negotiatedApis.has(apiKey)) return mergeRules.setup;
  return description === null ? mergeRules.run : mergeRuleOfApi(apiKey, exchange.apiVersion, description);
}

/**
 * Clients nearly always have a Fetch, Metadata or heartbeat request in flight, so it is no error if a close interrupts one. Such a request
 * gets the least prominent rule, `setup`. The line for the close mentions the request anyway.
 */
function isUsuallyInFlight(apiKey: number, transfer: Transfer | null): boolean {
  const isOrdinaryFetch = transfer?.kind === 'fetch' && !isMarked(transfer);
  return isOrdinaryFetch || apiKey === METADATA || heartbeatApis.has(apiKey);
}

function mergeRuleOfTransfer(transfer: Transfer): MergeRule {
  if (transfer.isRefetch) return mergeRules.refetch;

  // A transfer is marked if something about it is unusual, such as a batch that was sent again.
  return isMarked(transfer) || transfer.throttleMillis > 0 ? mergeRules.anomaly : mergeRules.run;
}

function mergeRuleOfApi(apiKey: number, apiVersion: number, { request, response, isBad }: ExchangePhrases): MergeRule {
  // A change in a heartbeat, such as a new assignment, ends the client's steps of steady work. Other changes, such as a new leader in a
  // Metadata response, get the weaker rule `anomaly`, which lets the steady work of other APIs continue.
  if (request.isChange || response.isChange) return heartbeatApis.has(apiKey) ? mergeRules.change : mergeRules.anomaly;
  if (steadyWorkApis.has(apiKey)) return mergeRules.run;

  // `isBad`: the response has an error, or is incomplete or missing. `background` is shown more prominently than `setup`.
  const setupUnlessBad = isBad ? mergeRules.background : mergeRules.setup;
  if (setupApis.has(apiKey)) return setupUnlessBad;
  if (lookupApis.has(apiKey)) return mergeRules.lookup;

  switch (apiKey) {
    case METADATA:
      return request.isSetup ? setupUnlessBad : mergeRules.background;
    case SASL_HANDSHAKE:
      // After SaslHandshake v0, the SASL tokens have no Kafka header, so the handshake is the only visible part of the login.
      return apiVersion > 0 ? setupUnlessBad : mergeRules.background;
    case SASL_AUTHENTICATE:
      return response.isSetup ? setupUnlessBad : mergeRules.background;
    default:
      return request.isSetup ? mergeRules.setup : mergeRules.change;
  }
}
