import type { OptionWords } from '../../base/text/filter-words.ts';
import { isoTime } from '../../contract/time.ts';
import { asCaptured, epochMillis, type PacketTime } from '../../pipeline/capture/packet.ts';
import { elapsed, isKnownBefore, spanOf } from '../../request/instants.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import { RECOVERY_MILLIS } from '../../request/timings.ts';
import type { Evidence } from '../findings/evidence.ts';
import type { Finding } from '../findings/rule.ts';
import { QUICK_MILLIS } from '../model/connections/connections.ts';
import { type Model, maxShiftMillis } from '../model/model.ts';
import type { Scope } from './scope.ts';

/** A time without a date, such as `--since 18:15`, is unambiguous in a capture of at most this length. */
const UNAMBIGUOUS_MILLIS = 22 * 3_600_000;
const SINCE_ROUNDING_MILLIS = 100;
const UNTIL_ROUNDING_MILLIS = 1000;

/** In milliseconds since 1970; `until` is exclusive. */
type TimeRange = Record<'since' | 'until', number>;

/** The `--since` and `--until` options that select a finding's evidence. A bound that lies outside the capture is left out. */
export function timeOptions(finding: Finding, evidence: Evidence, scope: Scope): OptionWords[] {
  const { start, end } = scope.model.capture;
  const provenAt = finding.proof ?? finding.first;
  if (provenAt === null || start === null || end === null) return [];
  const hasValidTimestamp = isoTime(provenAt) !== null;
  if (!hasValidTimestamp) return [];

  const countedRequests = evidence.counted;
  let { since, until } = countedRequests ? rangeOfRequests(countedRequests) : contextRange(finding, evidence, provenAt, scope.model);

  // Stay within the user's own time window, unless that would cut off the packet that proves the finding.
  const userWindow = scope.span;
  if (userWindow.start !== null && scope.selectsPacket(provenAt)) since = Math.max(since, Math.floor(epochMillis(userWindow.start)));
  if (userWindow.end !== null && scope.isBeforeWindowEnd(provenAt)) until = Math.min(until, Math.ceil(epochMillis(userWindow.end)));

  const options: OptionWords[] = [];
  if (since > epochMillis(start)) options.push(['--since', timeText(since, scope)]);
  const endsWithinCapture = until > epochMillis(start) && until < epochMillis(end);
  if (endsWithinCapture) options.push(['--until', timeText(until, scope)]);
  return options;
}

/**
 * From the first request to the last, each by the time in its own file. Requests at 10.2 ms and 15.0 ms give 10 to 16 ms, because `until`
 * is exclusive.
 */
export function rangeOfRequests(requests: readonly RequestInfo[]): TimeRange {
  const { first, last } = spanOf(requests.map(({ sentAt }) => asCaptured(sentAt)));
  return { since: Math.floor(epochMillis(first)), until: Math.floor(epochMillis(last)) + 1 };
}

/**
 * From shortly before the request that proves the finding until clients have had time to recover, widened to round times. For example, a
 * finding from 5.27 s to 8.4 s gets 5.1 s (100 ms earlier, rounded down) to 19 s (10 s later, rounded up).
 */
function contextRange(finding: Finding, evidence: Evidence, provenAt: PacketTime, model: Model): TimeRange {
  // `--since` selects exchanges by their requests, so a response is included only if the range begins before its request.
  const sinceMillis = millisBeforeRequestOf(contextStart(finding, evidence, provenAt), model);

  // If one file's clock is ahead of the others, its times were shifted back in the model. `--until` tests the time in the file, so the
  // largest shift is added again.
  const end = finding.last ?? model.capture.end ?? provenAt;
  const untilMillis = Math.max(epochMillis(end), epochMillis(provenAt)) + maxShiftMillis(model.capture) + RECOVERY_MILLIS;

  return {
    since: Math.floor(sinceMillis / SINCE_ROUNDING_MILLIS) * SINCE_ROUNDING_MILLIS,
    until: Math.ceil(untilMillis / UNTIL_ROUNDING_MILLIS) * UNTIL_ROUNDING_MILLIS,
  };
}

/** A time just before the request that `packet` answers. Only slow exchanges are stored; any other took at most `QUICK_MILLIS`. */
function millisBeforeRequestOf(packet: PacketTime, { connections }: Model): number {
  const slowRequestAt = connections.requestOfSlowResponse.get(packet);
  return epochMillis(slowRequestAt ?? packet) - QUICK_MILLIS;
}

function contextStart({ first }: Finding, evidence: Evidence, provenAt: PacketTime): PacketTime {
  if (evidence.since) return evidence.since;

  // A trace also shows the steps that led up to the proof.
  const beganBeforeProof = first !== null && isKnownBefore(first, provenAt);
  return evidence.view === 'trace' && beganBeforeProof ? first : provenAt;
}

/** Formats a time for `--since` or `--until`, without trailing zeros. The date is left out if the time is unambiguous without it. */
export function timeText(millis: number, { model, filter }: Scope): string {
  const iso = new Date(millis).toISOString().replace(/\.?0{1,3}Z$/, 'Z');
  if (elapsed(model.capture.start, model.capture.end) > UNAMBIGUOUS_MILLIS) return iso;

  // With `--local`, a time without its `Z` would be read as local time.
  const utcTime = iso.slice(iso.indexOf('T') + 1);
  return filter?.options.localTime ? utcTime : utcTime.replace('Z', '');
}
