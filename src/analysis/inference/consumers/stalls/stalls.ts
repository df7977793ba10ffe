import type { NonEmpty } from '../../../../base/collections.ts';
import { groupBy, groupByFields, isNonEmpty, maxBy, maxOf } from '../../../../base/collections.ts';
import { lengthOf, type Period } from '../../../../base/period.ts';
import type { CommittedOffset } from '../../../entities/consumers/offsets.ts';
import { POLL_INTERVAL_MILLIS } from '../../../model/groups/members.ts';
import type { Model } from '../../../model/model.ts';
import { showsAllRequests } from '../../capture/capture-point.ts';
import { isGone, membersAt } from '../../groups/presence.ts';
import { fixedDelay, movedAt, STALL_FACTOR, workedOnBacklog } from '../commit-rhythm.ts';
import { pollSecondsOf } from '../consumers.ts';
import { isConnectTask } from '../frameworks.ts';
import { historyOf } from '../group-partitions.ts';
import { positionsOfGroup } from '../partition-consumers.ts';
import { waitsForOrdinaryTransaction } from '../transactions/awaited-transactions.ts';
import { abandonedFetchOf, type ConsumerWait } from './abandoned-fetches.ts';
import type { ConsumerKind } from './batch-jobs.ts';
import { isBetweenRuns, kindOfConsumer } from './batch-jobs.ts';
import type { Consumer } from './consumer.ts';
import { downtimeIn } from './downtime.ts';
import { isGroupFetching } from './fetch-activity.ts';
import { stuckWaits } from './stuck-waits.ts';
import type { UsualWait } from './usual-wait.ts';
import { usualWaitOf } from './usual-wait.ts';
import type { Wait } from './waits.ts';
import { MIN_OVERTAKEN_SECONDS, pastWaits, repeatsCommit, unresolvedWaits } from './waits.ts';

// Finds the stalls of a consumer, for both the state of its group and the rule `consumer-stopped`. Times are seconds since 1970.
//
// A "wait" is a period in which a committed offset did not advance although there were records to commit. A "stall" is a wait that is far
// longer than usual. These are the cases:
//
//   situation                                                      result
//   -------------------------------------------------------------  ---------------------------------------
//   nothing to read                                                no wait
//   the consumer works on the older records of another partition   no wait
//   a long batch or rare commits, as seen before                   a wait, but no stall
//   rare commits or a hang, with too few commits to tell which     a stall with the doubt `too-short`, for 2 minutes
//   a job read everything and exited                               a stall with the doubt `job`
//   each record is committed after a fixed delay                   a stall with the doubt `fixed-delay`
//   an ordinary transaction holds back the records                 a stall with the doubt `transaction`
//   a hang, a paused partition, a consumer that exited or died     a stall, also after an earlier one
//   all consumers of a service are gone                            a stall, whatever the usual wait
//   they are back, and their first commit is not yet overdue       a stall with the doubt `restarted`
//   a record that is retried, or fetched and never committed       a stall, whatever the usual wait
//   retries or stale commits, without a Fetch to tell which        a stall with the doubt `stale-commits`
//   a hang, or an idle partition whose leader is not captured      a stall with the doubt `other-leader`
//   any of these, but the capture would miss later commits         a stall with `hiddenSince`

/** If a member's commit interval is unknown, a wait this long counts as a stall. It is twice the longest default, that of Kafka Connect. */
const MAX_WAIT_SECONDS = 120;
const DEFAULT_POLL_SECONDS = POLL_INTERVAL_MILLIS / 1000;

export interface Stall extends Wait {
  readonly consumer: Consumer;
  /** The consumer's offsets in all its partitions of the topic, stalled or not. */
  readonly topicOffsets: readonly CommittedOffset[];
  readonly usualWait: UsualWait;
  /** The group still got records of the partition. False for a stall that is over. */
  readonly isFetching: boolean;
  /** The part of the stall in which all of the group's consumers were gone. */
  readonly downtime: Period | null;
  /** A harmless explanation that the capture doesn't rule out. */
  readonly doubt: 'job' | 'fixed-delay' | 'transaction' | 'restarted' | 'too-short' | 'stale-commits' | 'other-leader' | null;
}

/** The stalls that no commit had ended by the time `end`. */
export function unresolvedStalls(model: Model, consumer: Consumer, end: number): Stall[] {
  return stallsAmong(model, consumer, [...unresolvedWaits(model, consumer, end), ...stuckWaits(model, consumer, end)]);
}

/** The stalls after which the offset advanced again. */
export function pastStalls(model: Model, consumer: Consumer): Stall[] {
  return stallsAmong(
    model,
    consumer,
    consumer.offsets.flatMap((offset) => pastWaits(model, offset)),
  );
}

/** Whether a stall lasts to the end and has no harmless explanation, so that its group makes no progress. */
export function isCertainStall({ state, hiddenSince, doubt }: Stall): boolean {
  return state !== 'resumed' && hiddenSince === null && doubt === null;
}

/** Whether a wait is far longer than usual. */
export function isUnusuallyLong(wait: Period, usualWait: UsualWait): boolean {
  return lengthOf(wait) > STALL_FACTOR * usualWait.seconds;
}

function stallsAmong(model: Model, consumer: Consumer, waits: Wait[]): Stall[] {
  if (!isNonEmpty(waits)) return [];

  const offsetsByTopic = groupBy(consumer.offsets, ({ topic }) => topic);
  const stalls = groupByFields(waits, ({ consumed, state }) => [consumed.topic, state]).flatMap((similarWaits) =>
    stallsInTopic(model, consumer, similarWaits, offsetsByTopic.get(similarWaits[0].consumed.topic) ?? []),
  );

  const withLogEnd = consumer.offsets.filter(({ log }) => log !== undefined);
  const hadBacklog = workedOnBacklog(withLogEnd, maxBy(waits, lengthOf));
  return stalls.map((stall) => ({ ...stall, doubt: doubtOf(model, stall, hadBacklog) }));
}

/** `waits` have the same `state`. */
function stallsInTopic(
  model: Model,
  consumer: Consumer,
  waits: NonEmpty<Wait>,
  topicOffsets: readonly CommittedOffset[],
): Omit<Stall, 'doubt'>[] {
  const longest = maxBy(waits, lengthOf);
  const isOver = longest.state === 'resumed';
  const hasExited = downtimeIn(model, longest, consumer)?.to === longest.to;
  const isFetching = !isOver && !hasExited && isGroupFetching(model, longest.consumed, idlePartOf(longest, consumer));

  // A consumer that still fetches may commit each partition at its own pace, as a sink does when that partition's output file is full. Its
  // other partitions then say nothing about the usual wait.
  const comparableOffsets = isFetching ? waits.flatMap(({ consumed }) => historyOf(consumed) ?? []) : topicOffsets;
  const usualWait = usualWaitOf(
    model,
    comparableOffsets,
    longest,
    consumer,
    maxHarmlessSeconds(model, { ...longest, consumer, isFetching }),
  );

  // A wait that has ended may have been the normal commit interval, or time spent on another partition.
  const mayBeNormal = isOver && (!usualWait.isReliable || workedOnBacklog(topicOffsets, longest));

  return waits
    .map((wait) => ({ ...wait, consumer, topicOffsets, usualWait, isFetching, downtime: downtimeIn(model, wait, consumer) }))
    .filter((wait) => wait.state === 'stuck' || wait.downtime !== null || (!mayBeNormal && isUnusuallyLong(wait, usualWait)));
}

/** The part of a wait after the consumer stopped advancing its other partitions; all of it if the consumer has not stopped. */
function idlePartOf(wait: Wait, { advancedOffsets }: Consumer): Period {
  if (wait.state === 'overtaken' || wait.state === 'stuck') return wait;
  return { from: Math.max(wait.from, maxOf(advancedOffsets, movedAt)), to: wait.to };
}

function doubtOf(model: Model, stall: Omit<Stall, 'doubt'>, hadBacklog: boolean): Stall['doubt'] {
  const { consumed, pause } = stall;
  const history = historyOf(consumed);
  if (history !== null && pause !== null) {
    if (fixedDelay(history, stall) !== null) return 'fixed-delay';
    return isBetweenRuns(model, history, pause) ? 'job' : null;
  }

  if (stall.state === 'stuck' && positionsOfGroup(model, consumed).length === 0) return 'stale-commits';
  if (stoppedConsumerKind(model, stall) === 'job') return 'job';
  if (waitsForOrdinaryTransaction(model, stall)) return 'transaction';
  if (stall.downtime?.to === stall.to) return null;

  if (!rulesOutSlowCommit(model, stall, hadBacklog)) return stall.downtime === null ? 'too-short' : 'restarted';

  // Without a log end, the only sign of waiting records is that the consumer doesn't fetch.
  return consumed.log === undefined && !showsAllRequests(model) ? 'other-leader' : null;
}

/** Null if the consumer is still there, or never committed. */
export function stoppedConsumerKind(model: Model, { consumed, consumer: { member }, state }: Omit<Stall, 'doubt'>): ConsumerKind | null {
  const history = historyOf(consumed);
  if (history === null || (state !== 'left' && state !== 'silent')) return null;
  return kindOfConsumer(model, history, { member, lastCommit: history.lastCommit });
}

/** Whether the capture rules out both harmless reasons for a late commit: a long batch, and a long commit interval. */
function rulesOutSlowCommit(model: Model, stall: Omit<Stall, 'doubt'>, hadBacklog: boolean): boolean {
  const { consumed, consumer, state, usualWait } = stall;
  if (state === 'overtaken' && lengthOf(stall) < MIN_OVERTAKEN_SECONDS) return false;
  if (state === 'stuck') return true;
  if (!isUnusuallyLong(stall, usualWait)) return false;
  if (usualWait.isReliable) return true;
  if (consumer.member !== null && isGone(model, consumer.member, stall.to)) return true;

  // Commits show that the consumer is not in the middle of a batch.
  const isCommitting = state === 'overtaken' ? consumer.isKnown && !hadBacklog : repeatsCommit(consumed, stall.from);
  if (isCommitting || abandonedFetchOf(model, stall) !== null) return true;

  return lengthOf(stall) >= maxHarmlessSeconds(model, stall);
}

/** How long records may wait for a consumer whose commit interval is unknown. Infinite if any wait may be normal. */
export function maxHarmlessSeconds(model: Model, { consumer, consumed, isFetching, to }: ConsumerWait): number {
  const members = consumer.isKnown ? [consumer.member].filter((member) => member !== null) : membersAt(model, consumed.group, to);

  // A job that doesn't join its group commits at its checkpoints, and a sink connector when a file is full. Both go on fetching meanwhile.
  const commitsOnSchedule = members.length === 0 || members.every(({ lastRequest }) => isConnectTask(lastRequest.client));
  if (isFetching) return commitsOnSchedule ? Number.POSITIVE_INFINITY : MAX_WAIT_SECONDS;
  if (members.length === 0) return DEFAULT_POLL_SECONDS;

  // A consumer that gets no records may be processing a batch. A raised `max.poll.interval.ms` shows that long batches are intended.
  const pollSeconds = maxOf(members, pollSecondsOf);
  return pollSeconds > DEFAULT_POLL_SECONDS ? pollSeconds : Math.min(pollSeconds, MAX_WAIT_SECONDS);
}
