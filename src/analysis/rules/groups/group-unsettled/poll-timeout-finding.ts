import { groupByFields, isNonEmpty, maxOf, type NonEmpty, unique } from '../../../../base/collections.ts';
import type { Instant } from '../../../../contract/time.ts';
import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { elapsed, isKnownBefore, spanOf } from '../../../../request/instants.ts';
import type { Client } from '../../../../request/request-info.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import type { Membership } from '../../../entities/groups/memberships.ts';
import type { Finding } from '../../../findings/rule.ts';
import { failuresDueToMember, type PendingOffsetsFailure } from '../../../inference/consumers/transactions/pending-offsets.ts';
import { POLL_KEY } from '../../../inference/groups/member-libraries.ts';
import type { PollGap } from '../../../inference/groups/poll-intervals.ts';
import type { PollTimeout } from '../../../inference/groups/poll-timeouts.ts';
import { finalRequestOf } from '../../../inference/groups/rejoin-chains.ts';
import { kindOfMember, sessionTimeoutOf, WORKER_POLL_KEY } from '../../../inference/groups/timeouts.ts';
import { AUTO_COMMIT_MILLIS, steadySince } from '../../../model/groups/members.ts';
import type { Model } from '../../../model/model.ts';
import { instantAt, secondsAt } from '../../../model/statistics/series.ts';
import * as say from '../../../names/say.ts';
import { clientSetting, commonLibrary } from '../../../wording/client-settings.ts';
import { offsetsInPartitions } from '../../../wording/consumers/partition-offsets.ts';
import { pollSoonerAdvice } from '../../../wording/groups/group-findings.ts';
import { sameTransactionalIdAdvice } from '../../../wording/requests/hints/pending-offsets-hint.ts';
import { joinSentences } from '../../../wording/sentences.ts';
import { type MissingMember, missingMembers, unpassedOffsets } from './missing-members.ts';
import { howOften, type LoopRebalances, timeoutFields } from './timeout-findings.ts';

// The finding of `group-unsettled` about members that left their group or stopped their heartbeats, because the application did not poll
// in time.

const WORKER_ADVICE =
  "Find in the worker's log what blocked its herder thread, such as a connector that is slow to start or stop. Otherwise raise rebalance.timeout.ms.";

/** Durations within this factor of each other are given as one value instead of a range. */
const SAME_DURATION_FACTOR = 1.05;

/**
 * A capture doesn't show polls. A gap is the time from the last event that suggests a poll until the member withdrew. These words
 * name that event, and complete the sentence `the consumer left 15 s after ...`.
 */
const LAST_POLL_SIGNS: Record<PollGap['since'], string> = {
  fetch: 'its last Fetch that returned records',
  commit: 'its last commit that advanced an offset',
  assignment: 'it got its partitions',
};

/**
 * The finding is a problem, unless there was only one timeout, the capture doesn't prove it, and the consumer soon came back.
 * `loopRebalances` are those of the consumers that timed out and rejoined repeatedly, if there were any.
 */
export function findingOfPollTimeouts(
  model: Model,
  membership: Membership,
  timeouts: NonEmpty<PollTimeout>,
  loopRebalances: LoopRebalances | null,
): Finding {
  const span = spanOf(timeouts.map((timeout) => ({ first: lastSignOfPoll(timeout), last: finalRequestOf(timeout.state).answeredAt })));
  const first = timeouts.map(lastPollAt).reduce((earliest, at) => (isKnownBefore(at, earliest) ? at : earliest));
  const fields = timeoutFields(model, membership, timeouts, span, loopRebalances);
  const { clients } = fields.about;

  const isCertain = timeouts.some((timeout) => timeout.isCertain);
  const mayBeUnreachable = timeouts.every((timeout) => timeout.mayBeUnreachable);
  const isWorker = kindOfMember(model, timeouts[0].member) === 'connect';
  const knownIntervals = unique(timeouts, ({ intervalMillis }) => intervalMillis).filter((millis) => millis !== null);
  const missing = isWorker ? [] : missingMembers(model, membership.group, timeouts);
  const hung = missing.filter(({ fate }) => fate === 'hung');
  const pendingOffsets = hung.flatMap(({ timeout }) => failuresDueToMember(model, timeout.member));
  const wasRemoved = timeouts.some(({ state }) => state.end?.how === 'removed');
  const isProblem = isCertain || timeouts.length > 1 || missing.some(({ hasStayedAway }) => hasStayedAway) || wasRemoved;

  const who = oneOrCount(clients.length, isWorker ? 'Connect worker' : 'consumer');
  const verb = isCertain ? 'exceeded' : 'may have exceeded';
  const key = literal(isWorker ? WORKER_POLL_KEY : POLL_KEY);
  const keyAndValue = knownIntervals.length > 0 ? message`${key} (${say.list(knownIntervals.map(say.duration))})` : key;
  const what = mayBeUnreachable ? message`stopped making progress, and then stopped sending heartbeats` : message`${verb} ${keyAndValue}`;
  const title = message`${who} of ${say.group(membership.group)} ${what}${howOften(timeouts.length)}`;

  return {
    title,
    seen: [
      leaveSentence(timeouts, clients),
      joinSentences(
        gapSentence(timeouts),
        knownIntervals.length === 0 && message`the capture does not show the value of ${key}`,
        mayBeUnreachable && message`the application may have exceeded ${keyAndValue}, or its host may have crashed or been cut off`,
      ),
    ],
    probableCause: !isCertain && !mayBeUnreachable && message`the application exceeded ${key}`,
    action: isWorker ? WORKER_ADVICE : consumerAdvice(model, membership, clients, missing, pendingOffsets),
    followUp: isNonEmpty(missing) ? hangAdvice(missing) : null,
    ...fields,
    subjects: [...fields.subjects, ...pendingOffsets.map(({ failure }) => failure)],
    impact: joinSentences(keptPartitionsSentence(model, timeouts), fields.impact),
    first,
    last: hung.reduce<Instant | null>(
      (latest, { connectedUntil }) => (isKnownBefore(latest, connectedUntil) ? connectedUntil : latest),
      fields.last,
    ),
    // A member that has left no longer holds up its group, however long it hangs.
    until: fields.until ?? fields.last,
    outcome: joinSentences(fields.outcome, isNonEmpty(hung) && absenceSentence(hung)),
    course: [...fields.course, ...hung.map(({ connectedUntil }) => ({ confirmedAt: connectedUntil, isOver: false }))],
    proof: timeouts[0].request.sentAt,
    harm: isProblem ? { kind: 'blocked', clients: clients.length, millis: elapsed(first, span.last), effect: title } : null,
  };
}

/** The packet that is closest to a member's last poll. Without one, it is the member's latest rebalance or reconnection. */
function lastSignOfPoll({ state, gap }: PollTimeout): PacketPosition {
  return gap?.from ?? steadySince(state);
}

/** A consumer withdraws one poll interval after its last poll, which may be long after the last packet that suggests one. */
function lastPollAt(timeout: PollTimeout): PacketPosition | Instant {
  const { request, intervalMillis } = timeout;
  const sign = lastSignOfPoll(timeout);
  const isSignTooOld = intervalMillis !== null && elapsed(sign, request.sentAt) > intervalMillis + AUTO_COMMIT_MILLIS;
  return isSignTooOld ? instantAt(secondsAt(request.sentAt) - intervalMillis / 1000) : sign;
}

function absenceSentence(hung: NonEmpty<MissingMember>): Message {
  const [
    {
      timeout: { request },
      connectedUntil,
    },
  ] = hung;
  const sentence = message`a consumer of ${say.client(request.client)} did not join again in the next ${say.duration(elapsed(request.sentAt, connectedUntil))}, although its connection from ${say.endpoint(request.endpoint)} stayed open`;
  return joinSentences(sentence, hung.length > 1 && message`${say.pluralize(hung.length - 1, 'other consumer')} did not join again either`);
}

/** A member that is static, or only stopped its heartbeats, is still in its group. */
function keptPartitionsSentence(model: Model, timeouts: readonly PollTimeout[]): Message | null {
  const staying = timeouts.find(({ how, state }) => how === 'silent' || state.instanceId !== null);
  if (staying === undefined) return null;

  const session = sessionTimeoutOf(model, staying.state);
  const duration = session?.isOwn ? message` (${say.duration(session.millis)})` : '';
  return message`such a member keeps its partitions, unread, until it joins again or its session${duration} expires`;
}

/** Until a consumer comes back, a hang and a very slow handler look the same. */
function consumerAdvice(
  model: Model,
  { group }: Membership,
  clients: readonly Client[],
  missing: MissingMember[],
  pendingOffsets: readonly PendingOffsetsFailure[],
): Message {
  // For an unknown library, name the Java key as the title does. `clientSetting` would add "(or your library's equivalent)".
  const limit = commonLibrary(model, clients) ? clientSetting(model, clients, POLL_KEY) : literal(POLL_KEY);
  const slowAdvice = message`${pollSoonerAdvice(model, clients)}. If that is not possible, raise ${limit} above the time that the records of one poll take`;
  if (!isNonEmpty(missing)) return slowAdvice;

  // Members that hang in turn may have taken over the record of the first, while their own partitions are fine.
  const offsets = unpassedOffsets(model, group, missing[0].timeout);
  const recordAdvice =
    offsets.length > 0 &&
    message`no member has committed past ${offsetsInPartitions(offsets)}. One of the next records there may cause the hang, and a restarted consumer reads them again`;
  return joinSentences(
    hangAdvice(missing),
    sameTransactionalIdAdvice(pendingOffsets),
    recordAdvice,
    message`if the consumer is only slow: ${slowAdvice}`,
  );
}

function hangAdvice(missing: NonEmpty<MissingMember>): Message {
  const { timeout, fate } = missing.find((each) => each.fate === 'hung') ?? missing.find((each) => each.fate === 'unknown') ?? missing[0];
  const who = say.clientOnHost(timeout.request.client);
  const dumpAdvice =
    fate === 'replaced'
      ? message`if ${who} stops polling again, take a thread dump before you restart it`
      : message`take a thread dump of ${who} to see where it waits, and restart each consumer that hangs`;
  if (!timeout.mayBeUnreachable) return dumpAdvice;
  return message`check whether ${say.host(timeout.request.client.host)} went down or lost its network. If it did not: ${dumpAdvice}`;
}

/** `a consumer`, `3 consumers` */
function oneOrCount(count: number, noun: string): Message {
  return count === 1 ? literal(`a ${noun}`) : say.pluralize(count, noun);
}

function leaveSentence(timeouts: readonly PollTimeout[], clients: readonly Client[]): Message {
  const reason = timeouts.map(({ state }) => state.end?.reason).find(Boolean);
  if (reason) return message`${say.clients(clients)} left the group with the reason ${say.quoted(reason)}`;
  if (haveAllLeft(timeouts)) return message`${say.clients(clients)} left the group, but kept running`;
  return message`${say.clients(clients)} stopped sending heartbeats, but did not close the connection`;
}

function haveAllLeft(timeouts: readonly PollTimeout[]): boolean {
  return timeouts.every(({ how }) => how === 'left');
}

/** `the consumer left 15.1 s after its last Fetch that returned records`. It describes the kind of gap that most of the timeouts have. */
function gapSentence(timeouts: readonly PollTimeout[]): Message | null {
  const knownGaps = timeouts.flatMap(({ gap }) => gap ?? []);
  const [typicalGaps] = groupByFields(knownGaps, ({ since }) => since).sort((one, other) => other.length - one.length);
  if (typicalGaps === undefined) return null;

  // The sentence must say so if it covers only some timeouts: the others have a gap of another kind, or no known gap.
  const count = typicalGaps.length;
  const clause = message`${haveAllLeft(timeouts) ? 'the consumer left' : 'its last heartbeat came'} ${durationRange(typicalGaps)} after ${literal(LAST_POLL_SIGNS[typicalGaps[0].since])}`;
  if (count < knownGaps.length) return message`on ${say.number(count)} of those occasions, ${clause}`;
  if (count < timeouts.length) return message`in the ${say.pluralize(count, 'case')} that the capture shows in full, ${clause}`;
  return count > 1 ? message`each time ${clause}` : clause;
}

function durationRange(gaps: readonly PollGap[]): Message {
  const minMillis = gaps.reduce((least, { millis }) => Math.min(least, millis), Number.POSITIVE_INFINITY);
  const maxMillis = maxOf(gaps, ({ millis }) => millis);

  if (maxMillis > SAME_DURATION_FACTOR * minMillis) return message`${say.duration(minMillis)} to ${say.duration(maxMillis)}`;
  return say.duration(maxMillis);
}
