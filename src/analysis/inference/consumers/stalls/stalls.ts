import type { NonEmpty } from '../../../../base/collections.ts';
import { groupBy, groupByFields, isNonEmpty, maxBy, maxOf } from '../../../../base/collections.ts';
import { lengthOf, type Period } from '../../../../base/period.ts';
import type { CommittedOffset } from '../../../entities/consumers/offsets.ts';
import type { Model } from '../../../model/model.ts';
import { mayBeAtBroker } from '../../capture/capture-point.ts';
import { isGone } from '../../groups/presence.ts';
import { fixedDelay, movedAt, STALL_FACTOR, workedOnBacklog } from '../commit-rhythm.ts';
import { pollSecondsOf } from '../consumers.ts';
import { historyOf } from '../group-partitions.ts';
import { positionsOfGroup } from '../partition-consumers.ts';
import { waitsForOrdinaryTransaction } from '../transactions/awaited-transactions.ts';
import { abandonedFetchOf } from './abandoned-fetches.ts';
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
//   the same or a hang, with too few commits to tell which         a stall with the doubt `too-short`
//   a job read everything and exited                               a stall with the doubt `job`
//   each record is committed after a fixed delay                   a stall with the doubt `fixed-delay`
//   an ordinary transaction holds back the records                 a stall with the doubt `transaction`
//   a hang, a paused partition, a consumer that exited or died     a stall, also after an earlier one
//   all consumers of a service are gone                            a stall, whatever the usual wait
//   they are back, and their first commit is not yet overdue       a stall with the doubt `restarted`
//   a record that is retried, or fetched and never committed       a stall, whatever the usual wait
//   the same or stale commits, without a Fetch to tell which       a stall with the doubt `stale-commits`
//   a hang, or an idle partition whose leader is not captured      a stall with the doubt `other-leader`
//   any of these, but the capture would miss later commits         a stall with `hiddenSince`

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
  const usualWait = usualWaitOf(model, comparableOffsets, longest, consumer);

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

  const isSlowCommitRuledOut = rulesOutSlowCommit(model, stall, hadBacklog);
  if (stall.downtime !== null && !(isSlowCommitRuledOut && isUnusuallyLong(stall, stall.usualWait))) return 'restarted';
  if (!isSlowCommitRuledOut) return 'too-short';

  // Without a log end, the only sign of waiting records is that the consumer doesn't fetch.
  return consumed.log === undefined && mayBeAtBroker(model) ? 'other-leader' : null;
}

/** Null if the consumer is still there, or never committed. */
export function stoppedConsumerKind(model: Model, { consumed, consumer: { member }, state }: Omit<Stall, 'doubt'>): ConsumerKind | null {
  const history = historyOf(consumed);
  if (history === null || (state !== 'left' && state !== 'silent')) return null;
  return kindOfConsumer(model, history, { member, lastCommit: history.lastCommit });
}

/** Whether the capture rules out both harmless reasons for a late commit: a long batch, and a long commit interval. */
function rulesOutSlowCommit(model: Model, stall: Omit<Stall, 'doubt'>, hadBacklog: boolean): boolean {
  const { consumed, consumer, state, usualWait, isFetching } = stall;
  if (state === 'overtaken' && lengthOf(stall) < MIN_OVERTAKEN_SECONDS) return false;
  if (usualWait.isReliable || state === 'stuck') return true;
  if (consumer.member !== null && isGone(model, consumer.member, stall.to)) return true;

  // Commits show that the consumer is not in the middle of a batch.
  const isCommitting = state === 'overtaken' ? consumer.isKnown && !hadBacklog : repeatsCommit(consumed, stall.from);
  if (isCommitting || abandonedFetchOf(model, stall) !== null) return true;

  // A consumer that still gets records may be a sink connector that commits once an hour. A consumer that gets none may be processing a
  // batch, which must not take longer than `max.poll.interval.ms`.
  return !isFetching && lengthOf(stall) >= pollSecondsOf(consumer.member);
}
