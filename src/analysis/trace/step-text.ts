import { groupByFields } from '../../base/collections.ts';
import { countText, durationText, pluralize } from '../../base/text/quantities.ts';
import { apiKeysOf } from '../../protocol/schema/api-keys.ts';
import { apiNameOf } from '../../protocol/schema/enums.ts';
import { elapsed } from '../../request/instants.ts';
import { isPause } from '../../request/pause-detector.ts';
import { type ExchangePhrases, phraseText } from '../../wording/exchanges/description.ts';
import type { Transfer } from '../../wording/exchanges/transfer.ts';
import { transferPhrase, transferRequest } from '../../wording/exchanges/transfer-text.ts';
import { clauses, joined, shortList } from '../../wording/exchanges/words.ts';
import type { Member } from '../model/groups/members.ts';
import { abortsText } from './aborts.ts';
import { isSuccessfulTransfer, type TraceStep } from './step.ts';

const UNKNOWN_API_KEY = -1;
const SHOWN_RESPONSES = 2;
const SHOWN_REQUESTS_PER_RESPONSE = 2;
/** A trace shows times in whole seconds. */
const SAME_TIME_MILLIS = 1000;
/** If a run of fetches ends with no records for longer than this, the text says so. */
const NO_RECORDS_MILLIS = 30_000;

const classicGroupApis = apiKeysOf('JoinGroup', 'SyncGroup', 'Heartbeat');

/** Facts about a step that only the rest of the trace shows. */
export interface TraceFacts {
  /** A firewall or proxy reset connections of the client's host. */
  readonly hasForeignResets: boolean;
  /** For a close: a member that went away without leaving its group. */
  readonly departed: Member | undefined;
  /** For an OffsetFetch: an earlier step of the client found no committed offset either. */
  readonly lacksOffsetAgain: boolean;
  /** For a pause: if the capture has this client's requests to just one broker, the node id of that broker. */
  readonly onlyBroker: number | null;
}

/** The text of a step, which is one line of `trace` for a client's similar exchanges or events: `Fetch ×3 signups-0 → 5 records @0-4` */
export function stepText(step: TraceStep, facts: TraceFacts): string {
  const { entry, isRecurring } = step;
  return joined(
    '; ',
    mainText(step, facts),
    spreadText(step),
    step.aborts && abortsText(step.aborts),
    step.timing?.text(entry.transfer?.kind, isRecurring),
    slownessText(step),
    pauseText(step, facts),
    entry.remark,
    isRecurring && 'recurring',
  );
}

function mainText(step: TraceStep, { hasForeignResets, departed, lacksOffsetAgain }: TraceFacts): string {
  const { entry, count, notes, restarts } = step;
  if (entry.connectionEvent !== null) {
    const eventText = entry.connectionEvent.text(count, { notes: [...notes], restarts, hasForeignResets });
    return clauses(eventText, departed && departureText(departed));
  }

  const api = entry.description?.api ?? apiNameOf(entry.apiKey ?? UNKNOWN_API_KEY);
  const content = entry.transfer === null ? requestsText(step, lacksOffsetAgain) : transferText(step, entry.transfer);
  return count > 1 ? `${api} ×${countText(count)} ${content}` : `${api} ${content}`;
}

/** For several connects or closes, which would otherwise seem simultaneous. */
function spreadText({ entry, count, first, last }: TraceStep): string | null {
  const millis = elapsed(first, last);
  const isSpread = entry.mergeRule.kind === 'connection' && count > 1 && millis >= SAME_TIME_MILLIS;
  return isSpread ? `spread over ${durationText(millis)}` : null;
}

function slownessText({ entry, count, maxLatencyMillis }: TraceStep): string | null {
  if (!entry.isLate) return null;
  return `slow: ${count > 1 ? 'up to ' : ''}${durationText(maxLatencyMillis ?? 0)}`;
}

function pauseText({ pauseMillis }: TraceStep, { onlyBroker }: TraceFacts): string | null {
  if (pauseMillis === null) return null;
  return `after a pause of ${durationText(pauseMillis)}${onlyBroker === null ? '' : ` at broker ${onlyBroker}`}`;
}

/** Only the classic protocol has a LeaveGroup. The others leave with a heartbeat (KIP-848). */
function departureText({ request: firstRequest, lastRequest }: Member): string {
  return classicGroupApis.has(firstRequest.apiKey) || classicGroupApis.has(lastRequest.apiKey)
    ? 'without LeaveGroup'
    : 'without leaving its group';
}

function arrow(request: string, response: string): string {
  return joined(' ', request, '→', response);
}

/**
 * The requests of a step, grouped by response: `request A | request B → response; 3 other requests`. A response's detail is left out if it
 * repeats that of the first response. If a request got different responses over time, the latest is shown after `last:`.
 */
function requestsText({ descriptions, hasVaried }: TraceStep, lacksOffsetAgain: boolean): string {
  const byResponse = groupByFields(descriptions.values(), ({ response }) => phraseText(response));
  const firstDetail = byResponse[0]?.[0].response.detail;

  const texts = byResponse.slice(0, SHOWN_RESPONSES).map((exchanges, index) => {
    const requests = shortList(exchanges, ({ request }: ExchangePhrases) => phraseText(request), ' | ', SHOWN_REQUESTS_PER_RESPONSE);

    const [{ response }] = exchanges;
    const repeatsDetail = index > 0 && response.detail === firstDetail;
    const responseText = repeatsDetail ? response.text : phraseText(response);
    const prefix = hasVaried && 'last:';
    const suffix = lacksOffsetAgain && response.lacksOffset && 'again';
    return arrow(requests, joined(' ', prefix, responseText, suffix));
  });

  const otherCount = byResponse.slice(SHOWN_RESPONSES).flat().length;
  return joined('; ', ...texts, otherCount > 0 && pluralize(otherCount, 'other request'));
}

/** The text for a step of Produce, Fetch or commit requests, whose records and offsets are summed up in `transfer`. */
function transferText(step: TraceStep, transfer: Transfer): string {
  const hasSeveralRequests = step.count > 1;
  const noRecordsMillis = elapsed(step.lastRecordsAt, step.last);
  const endsWithoutRecords = transfer.kind === 'fetch' && noRecordsMillis > NO_RECORDS_MILLIS;

  const result = clauses(
    phraseText(transferPhrase(transfer, hasSeveralRequests)),
    step.entry.description?.shortfall,
    endsWithoutRecords && `none in the last ${durationText(noRecordsMillis)}`,
    hasNotableGap(step) && `up to ${durationText(step.longestGapMillis)} apart`,
  );
  return arrow(phraseText(transferRequest(transfer, hasSeveralRequests)), result);
}

/** Whether a routine run of successful requests has a gap that is much longer than their mean interval. */
function hasNotableGap({ entry, count, first, last, longestGapMillis, isRecurring }: TraceStep): boolean {
  if (isRecurring || entry.mergeRule.kind !== 'routine' || !isSuccessfulTransfer(entry)) return false;

  // For example, 20 requests in 100 s are about 5 s apart, so a gap of more than 15 s is notable.
  return isPause(longestGapMillis, elapsed(first, last) / count);
}
