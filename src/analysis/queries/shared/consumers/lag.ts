// A partition's lag is its high watermark minus the group's committed offset. This file adds up the lags of partitions in three ways:
//
// - `firstLag` and `lag`: at the start and at the end of the time window.
// - `lastKnown`: at the cutoff, if there is one. That is the time after which the capture would not show the group's commits, for example
//   because its coordinator has moved to a broker that isn't captured. `lag` is then that of the cutoff too.
// - `measuredLag`: at the group's first and last commit, which shows the trend.
//
// `withoutCommit` has a lower bound for the lag of the partitions without a commit. Of the three sums, only `lag` includes it.
//
// All times are in seconds since 1970.

import { maxOf, sumOf } from '../../../../base/collections.ts';
import type { Period } from '../../../../base/period.ts';
import { isoTime } from '../../../../contract/time.ts';
import { type LagMembers, type LagWithoutCommit, type MeasuredLag, TIME_PARTS } from '../../../../contract/traffic-rows.ts';
import { spanOf } from '../../../../request/instants.ts';
import { isTrouble } from '../../../../wording/progress.ts';
import { type CommittedOffset, firstUncommittedOffset } from '../../../entities/consumers/offsets.ts';
import { type ShareOffset, shareOffsetsIn } from '../../../entities/consumers/shares.ts';
import type { Group } from '../../../entities/groups/groups.ts';
import type { PartitionLog, Topic } from '../../../entities/topics/topics.ts';
import { plus } from '../../../entities/traffic.ts';
import { lacksPackets } from '../../../inference/capture/coverage.ts';
import { MAX_UNSEEN_MARKERS } from '../../../inference/consumers/consumers.ts';
import { isWithoutCommit, type PartitionWithoutCommit, uncommittedCount } from '../../../inference/consumers/group-partitions.ts';
import { isLogEndOld } from '../../../inference/consumers/lag/log-end-age.ts';
import { maxLostCommit } from '../../../inference/consumers/lag/lost-commits.ts';
import { GroupProgress, type ProgressResult, progressAtEnd } from '../../../inference/consumers/progress/progress.ts';
import type { Model } from '../../../model/model.ts';
import { instantAt, secondsOf } from '../../../model/statistics/series.ts';
import type { Scope } from '../../../scope/scope.ts';
import { type KnownLag, LagTrend } from './lag-trend.ts';
import { firstLagOf, lagKnownUntil, lagsAt } from './lag-window.ts';
import { hasLag, isCommittedOffset, isShareOffset, lagOf, lagSum, type Offset } from './offset-lag.ts';

const UNKNOWN_LAG: LagMembers = {
  lag: null,
  isLagLowerBound: false,
  markers: null,
  firstLag: null,
  lagSeconds: null,
  lagSecondsAtLeast: null,
  lastKnown: null,
  isShareGroup: false,
  measuredLag: null,
  withoutCommit: null,
};

/** The lag of groups in a time window, for all rows, tables and pages. */
export class LagQuery {
  /** The partitions of all groups, as they were at the end of the time window. */
  readonly offsets: readonly Offset[];
  readonly #model: Model;
  /** Null if the capture has no timestamps. */
  readonly #window: Period | null;
  readonly #counts: Scope['filteredCounts']['offsets'];
  #trend: LagTrend | null = null;
  readonly #progress: GroupProgress;

  constructor({ model, span: { start, end }, filteredCounts }: Scope) {
    this.#model = model;
    this.#counts = filteredCounts.offsets;
    this.#window = start === null || end === null ? null : { from: secondsOf(start), to: secondsOf(end) };

    const isWholeCapture = this.#counts === model && start === model.capture.start && end === model.capture.end;
    this.#progress = isWholeCapture ? progressAtEnd(model) : new GroupProgress(model, this.#counts, this.#window);
    this.offsets = [...this.#progress.partitions.all(), ...shareOffsetsIn(model, this.#counts.shares)];
  }

  /** The lag as fields of a row: the sum over some offsets of a group. The row is about `partitionCount` partitions. */
  rowMembers(offsets: readonly Offset[], partitionCount = offsets.length): LagMembers {
    const offsetsWithLag = offsets.filter(hasLag);
    const partitionsWithoutCommit = offsets.filter(isWithoutCommit);
    const lacksPartitions = offsetsWithLag.length + partitionsWithoutCommit.length < partitionCount;
    if (offsets.some(isShareOffset)) return shareGroupLag(offsetsWithLag.filter(isShareOffset), lacksPartitions);

    const committedOffsets = offsetsWithLag.filter(isCommittedOffset);
    const committed = this.#lagSinceCommits(committedOffsets);
    const withoutCommit = this.#lagWithoutCommit(partitionsWithoutCommit);
    const total = withoutCommit === null ? committed : addLagWithoutCommit(committed, withoutCommit);
    const mayBeTooLow = total.lag !== null && (total.isLagLowerBound || lacksPartitions);
    if (!mayBeTooLow) return total;

    // A lag that unseen commits may have lowered is no lower bound.
    return { ...total, isLagLowerBound: total.lastKnown === null };
  }

  /** The member `lag` of {@link rowMembers} alone. */
  lagAtEnd(offsets: readonly Offset[]): number | null {
    return offsets.map((offset) => this.#partitionLagAtEnd(offset)).reduce(plus, null);
  }

  /** Whether a group keeps up, in all its topics. */
  progressOf(group: Group): ProgressResult {
    return this.#progress.of(group);
  }

  /** Whether a group falls behind or makes no progress. With a `topic`, the group must also still subscribe to it. */
  isInTrouble(group: Group, topic?: Topic): boolean {
    if (!isTrouble(this.progressOf(group).state)) return false;
    return topic === undefined || this.subscribesTo(group, topic);
  }

  /** False if the group is known to keep only its old offsets in the topic. */
  subscribesTo(group: Group, topic: Topic): boolean {
    return !this.#progress.partitions.unsubscribedTopicsOf(group).has(topic);
  }

  /** Whether a group is in trouble, or has a consumer that may have stalled. */
  mayBeInTrouble(group: Group): boolean {
    const progress = this.progressOf(group);
    if (progress.state !== 'unknown') return isTrouble(progress.state);
    return progress.obstacle !== 'no-members' && progress.stalls.length > 0;
  }

  /** The lag at the end of each of the `TIME_PARTS` equal parts of the time window. */
  overTime(offsets: readonly Offset[]): (number | null)[] | null {
    const offsetsWithLag = offsets.filter(hasLag).filter(isCommittedOffset);
    const withoutCommit = offsets.filter(isWithoutCommit);
    if (this.#window === null || offsetsWithLag.length + withoutCommit.length === 0) return null;

    const { from: start, to: end } = this.#window;
    const partEnds = Array.from({ length: TIME_PARTS }, (_, part) => {
      const laterParts = TIME_PARTS - 1 - part;
      const secondsBeforeEnd = ((end - start) * laterParts) / TIME_PARTS;
      return end - secondsBeforeEnd;
    });
    return lagsAt(this.#model, offsetsWithLag, withoutCommit, partEnds);
  }

  #partitionLagAtEnd(offset: Offset): number | null {
    if (isWithoutCommit(offset)) return uncommittedCount(offset);

    const lag = lagOf(offset);
    if (lag === null || isShareOffset(offset)) return lag;
    return this.#knownLagOf(offset).lag;
  }

  #knownLagOf(offset: CommittedOffset): KnownLag {
    if (this.#window === null) return { lag: lagOf(offset) ?? 0, knownUntil: null, writtenSince: 0 };
    return this.#trendIn(this.#window).knownLagOf(offset);
  }

  #trendIn(window: Period): LagTrend {
    this.#trend ??= new LagTrend(this.#model, this.offsets.filter(isCommittedOffset), window);
    return this.#trend;
  }

  /** The lag in the partitions whose committed offset is known. */
  #lagSinceCommits(offsets: readonly CommittedOffset[]): LagMembers {
    if (offsets.length === 0) return UNKNOWN_LAG;

    const knownLags = offsets.map((offset) => ({ log: offset.log, ...this.#knownLagOf(offset) }));
    const lag = sumOf(knownLags, (each) => each.lag);
    const markers = sumOf(knownLags, (each) => markersIn(each.log, each));
    const window = this.#window;
    if (window === null) return { ...UNKNOWN_LAG, lag, markers, measuredLag: measuredWithoutCommits({ first: null, latest: lag }) };

    const measuredLag = this.#trendIn(window).measure(offsets);
    const hasOldLogEnd = offsets.some(({ log, committed }) => log && isLogEndOld(this.#model, log, window.to, committed));
    return {
      lag,
      isLagLowerBound: measuredLag.isLowerBound || hasOldLogEnd,
      markers,
      firstLag: firstLagOf(offsets, window.from),
      ...this.#lagInSeconds(offsets, window),
      lastKnown: lastKnownOf(knownLags),
      isShareGroup: false,
      measuredLag,
      withoutCommit: null,
    };
  }

  #lagWithoutCommit(partitions: readonly PartitionWithoutCommit[]): LagWithoutCommit | null {
    const window = this.#window;
    if (partitions.length === 0 || window === null) return null;

    const waitingSince = ({ log, uncommittedFrom }: PartitionWithoutCommit) => firstRecordAt(log, uncommittedFrom.value) ?? window.to;
    return {
      partitions: partitions.length,
      lagAtLeast: sumOf(partitions, (partition) => uncommittedCount(partition)),
      lagSecondsAtLeast: rounded(maxOf(partitions, (partition) => window.to - waitingSince(partition))),
    };
  }

  /**
   * How long the oldest uncommitted record has waited. Only a lower bound is known if the capture lacks the arrival of such a record, or if
   * a cutoff or lost packets hide whether it was committed later.
   */
  #lagInSeconds(offsets: readonly CommittedOffset[], window: Period): Pick<LagMembers, 'lagSeconds' | 'lagSecondsAtLeast'> {
    const waits = offsets.filter(hasUncommittedRecords).map((offset) => {
      const cutoff = lagKnownUntil(this.#model, offset, window);
      const until = cutoff ?? window.to;

      const lostCommit = maxLostCommit(this.#model, offset, until);
      if (lostCommit !== null && lostCommit > firstUncommittedOffset(offset))
        return { seconds: Math.max(0, until - (firstRecordAt(offset.log, lostCommit) ?? until)), isExact: false };

      // Only a Fetch response shows that an offset is a transaction marker, and the capture may have lost it.
      const mayBeMarkers =
        lacksPackets(this.#model) && (lagSum([offset]) ?? 0) <= MAX_UNSEEN_MARKERS && arrivalOfOldestRecord(offset) === null;
      if (mayBeMarkers) return { seconds: 0, isExact: false };

      const isExact = cutoff === null && arrivalOfOldestRecord(offset) !== null;
      return { seconds: secondsWaited(offset, until), isExact };
    });
    const longest = rounded(maxOf(waits, ({ seconds }) => seconds));
    return { lagSeconds: waits.every(({ isExact }) => isExact) ? longest : null, lagSecondsAtLeast: longest };
  }
}

/** The sum of each partition's last known lag, dated at the earliest cutoff. Null if no partition has a cutoff. */
function lastKnownOf(lags: readonly KnownLag[]): LagMembers['lastKnown'] {
  const cutoffTimes = lags.flatMap(({ knownUntil }) => knownUntil ?? []);
  if (cutoffTimes.length === 0) return null;

  const earliestCutoff = cutoffTimes.reduce((one, other) => Math.min(one, other));
  const time = isoTime(instantAt(earliestCutoff));
  if (time === null) return null;

  return { time, lag: sumOf(lags, ({ lag }) => lag), writtenSince: sumOf(lags, ({ writtenSince }) => writtenSince) };
}

/** A partition without a commit may have had any lag before the capture, so the lag and the time lag are only lower bounds. */
function addLagWithoutCommit(members: LagMembers, withoutCommit: LagWithoutCommit): LagMembers {
  return {
    ...members,
    lag: (members.lag ?? 0) + withoutCommit.lagAtLeast,
    isLagLowerBound: true,
    lagSeconds: null,
    lagSecondsAtLeast: Math.max(members.lagSecondsAtLeast ?? 0, withoutCommit.lagSecondsAtLeast),
    withoutCommit,
  };
}

/** When a log certainly had a record beyond an offset. The first offsets may be transaction markers, which no consumer waits for. */
function firstRecordAt(log: PartitionLog | undefined, offset: number): number | null {
  return log?.highWatermark.roseAboveAt(offset + MAX_UNSEEN_MARKERS) ?? null;
}

function hasUncommittedRecords(offset: CommittedOffset): boolean {
  return firstUncommittedOffset(offset) < (offset.log?.highWatermark.value ?? 0);
}

/** When the high watermark passed the oldest uncommitted record; null if the capture doesn't show it. */
function arrivalOfOldestRecord(offset: CommittedOffset): number | null {
  return offset.log?.highWatermark.roseAboveAt(firstUncommittedOffset(offset)) ?? null;
}

/** If the arrival of the oldest uncommitted record wasn't seen, its wait counts from the first high watermark in the capture. */
function secondsWaited(offset: CommittedOffset, until: number): number {
  const since = arrivalOfOldestRecord(offset) ?? offset.log?.highWatermark.first?.time ?? until;
  return Math.max(0, until - since);
}

function measuredWithoutCommits({ first, latest }: Pick<MeasuredLag, 'first' | 'latest'>): MeasuredLag {
  return { first, latest, isAtCommits: false, isLowerBound: false };
}

/** How many offsets of a lag are transaction markers, and not records. */
function markersIn(log: PartitionLog | undefined, { lag, writtenSince }: KnownLag): number {
  if (!log?.markers) return 0;

  const logEnd = (log.highWatermark.value ?? 0) - writtenSince;
  return log.markers.filter((offset) => offset >= logEnd - lag && offset < logEnd).length;
}

/** The broker reports a share group's lag for each partition. The sum gets the time of the least recent of these reports. */
function shareGroupLag(offsets: readonly ShareOffset[], lacksPartitions: boolean): LagMembers {
  const lag = lagSum(offsets);
  if (lag === null) return { ...UNKNOWN_LAG, isShareGroup: true };

  const reportTimes = offsets.map(({ latest }) => latest.request.answeredAt);
  const time = isoTime(spanOf(reportTimes).first);
  const lastKnown = time === null ? null : { time, lag, writtenSince: null };

  const firstLag = offsets.every(({ first }) => first.lag !== null) ? sumOf(offsets, ({ first }) => first.lag ?? 0) : null;
  const measuredLag = measuredWithoutCommits({ first: firstLag, latest: lag });
  return { ...UNKNOWN_LAG, lag, isLagLowerBound: lacksPartitions, firstLag, lastKnown, isShareGroup: true, measuredLag };
}

/** Rounds to three decimals. */
export function rounded(value: number): number {
  return Math.round(value * 1000) / 1000;
}
