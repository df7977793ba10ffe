// A partition's lag is its high watermark minus the group's committed offset. This file adds up the lags of partitions in three ways:
//
// - `firstLag` and `lag`: at the start and at the end of the time window.
// - `lastKnown`: at the cutoff, if there is one. That is the time after which the capture would not show the group's commits, for example
//   because its coordinator has moved to a broker that isn't captured.
// - `measuredLag`: at the group's first and last commit. Even a healthy group's lag rises between commits and drops at each one, so a
//   trend shows only in lags that were both taken at a commit.
//
// All times are in seconds since 1970.

import { groupBy, maxOf, sumOf } from '../../base/collections.ts';
import { isoTime } from '../../contract/time.ts';
import { type LagMembers, type MeasuredLag, TIME_PARTS } from '../../contract/traffic-rows.ts';
import { spanOf } from '../../request/instants.ts';
import type { Group } from '../entities/groups.ts';
import { isGone, memberships } from '../entities/memberships.ts';
import { type CommittedOffset, commitTimes, committedOffsetsOf, firstUncommittedOffset, knownSince, lagAt } from '../entities/offsets.ts';
import type { ShareOffset } from '../entities/shares.ts';
import { commitsSeenUntil, isLogEndOld, knownLagSums } from '../inference/consumers/lag-coverage.ts';
import { GroupProgress, type ProgressResult } from '../inference/progress/progress.ts';
import type { Member } from '../model/members.ts';
import type { Model } from '../model/model.ts';
import { MIN_STALL_SECONDS } from '../model/offsets.ts';
import { instantAt, secondsOf } from '../model/series.ts';
import type { Scope } from '../scope/scope.ts';
import { hasLag, isCommitted, isShareOffset, lagOf, lagSum, type Offset } from './offset-lag.ts';

const AFTER_ALL_EVENTS = Number.POSITIVE_INFINITY;

const UNKNOWN_LAG: LagMembers = {
  lag: null,
  markers: null,
  firstLag: null,
  lagSeconds: null,
  lagSecondsAtLeast: null,
  lastKnown: null,
  isShareGroup: false,
  measuredLag: null,
};

interface TimeWindow {
  readonly start: number;
  readonly end: number;
}

/** The lag of groups in a time window, for all rows, tables and pages. */
export class LagQuery {
  readonly #model: Model;
  /** Null if the capture has no timestamps. */
  readonly #window: TimeWindow | null;
  readonly #counts: Scope['filteredCounts']['offsets'];
  /** The time from the first to the last commit, by {@link groupAndTopic}. The map is computed at its first use. */
  #commitPeriods: Map<string, TimeWindow | null> | null = null;
  #progress: GroupProgress | null = null;

  constructor({ model, span: { start, end }, filteredCounts }: Scope) {
    this.#model = model;
    this.#counts = filteredCounts.offsets;
    this.#window = start === null || end === null ? null : { start: secondsOf(start), end: secondsOf(end) };
  }

  /** The lag as members of a row: the sum over those of a group's offsets whose lag is known. */
  rowMembers(offsets: readonly Offset[]): LagMembers {
    const offsetsWithLag = offsets.filter(hasLag);
    if (offsets.every(isCommitted)) return this.#consumerGroupLag(offsetsWithLag.filter(isCommitted));
    return shareGroupLag(offsetsWithLag.filter(isShareOffset));
  }

  /** Whether a group keeps up, in all its topics. */
  progressOf(group: Group): ProgressResult {
    this.#progress ??= new GroupProgress(this.#model, this.#counts, this.#window && { from: this.#window.start, to: this.#window.end });
    return this.#progress.of(group);
  }

  /** The lag at the end of each of the `TIME_PARTS` equal parts of the time window. */
  overTime(offsets: readonly Offset[]): (number | null)[] | null {
    const offsetsWithLag = offsets.filter(hasLag).filter(isCommitted);
    if (this.#window === null || offsetsWithLag.length === 0) return null;

    const { start, end } = this.#window;
    const partEnds = Array.from({ length: TIME_PARTS }, (_, part) => {
      const laterParts = TIME_PARTS - 1 - part;
      return end - ((end - start) * laterParts) / TIME_PARTS;
    });
    return knownLagSums(this.#model, offsetsWithLag, partEnds);
  }

  #consumerGroupLag(offsets: readonly CommittedOffset[]): LagMembers {
    const lag = lagSum(offsets);
    if (lag === null) return UNKNOWN_LAG;

    const markers = sumOf(offsets, markersIn);
    const window = this.#window;
    if (window === null) return { ...UNKNOWN_LAG, lag, markers, measuredLag: measuredWithoutCommits({ first: null, latest: lag }) };

    return {
      lag,
      markers,
      firstLag: firstLagOf(offsets, window.start),
      ...this.#lagInSeconds(offsets, window),
      lastKnown: this.#lastKnown(offsets),
      isShareGroup: false,
      measuredLag: this.#measuredLag(offsets, window),
    };
  }

  /**
   * How long the oldest uncommitted record has waited. Only a lower bound is known if the capture lacks the arrival of such a record, or if
   * a cutoff hides whether it was committed later.
   */
  #lagInSeconds(offsets: readonly CommittedOffset[], { end }: TimeWindow): Pick<LagMembers, 'lagSeconds' | 'lagSecondsAtLeast'> {
    const laggingOffsets = offsets.filter(hasUncommittedRecords);
    const seconds = rounded(maxOf(laggingOffsets, (offset) => secondsWaited(offset, this.#cutoffOf(offset) ?? end)));
    const isExact = laggingOffsets.every((offset) => arrivalOfOldestRecord(offset) !== null && this.#cutoffOf(offset) === null);
    return { lagSeconds: isExact ? seconds : null, lagSecondsAtLeast: seconds };
  }

  /** The sum of each partition's last known lag, dated at the earliest cutoff. Null if no partition has a cutoff. */
  #lastKnown(offsets: readonly CommittedOffset[]): LagMembers['lastKnown'] {
    const cutoffTimes = offsets.flatMap((offset) => this.#cutoffOf(offset) ?? []);
    if (cutoffTimes.length === 0) return null;

    const earliestCutoff = cutoffTimes.reduce((one, other) => Math.min(one, other));
    const time = isoTime(instantAt(earliestCutoff));
    if (time === null) return null;

    const lag = sumOf(offsets, (offset) => lagAt(offset, this.#cutoffOf(offset) ?? AFTER_ALL_EVENTS));
    return { time, lag };
  }

  /**
   * The time after which the capture would not show a commit of this offset; null if it would show one up to the end of the window. A final
   * lag of 0 has no cutoff, since an unseen commit could not have lowered it.
   */
  #cutoffOf(offset: CommittedOffset): number | null {
    if (this.#window === null || lagOf(offset) === 0) return null;
    return commitsSeenUntil(this.#model, offset, this.#window.end);
  }

  #measuredLag(offsets: readonly CommittedOffset[], window: TimeWindow): MeasuredLag {
    const measurements = offsets.map((offset) => this.#measurePartition(offset, window));
    const latest = sumOf(measurements, (each) => each.latest);
    const isAtCommits = measurements.some((each) => each.isAtCommits);
    const isLowerBound = measurements.some((each) => each.isLowerBound);

    // A lower bound shows no trend, so it gets no first value to be compared with.
    if (isLowerBound) return { first: null, latest, isAtCommits, isLowerBound };

    const first = isAtCommits ? sumOf(measurements, (each) => each.first) : firstLagOf(offsets, window.start);
    return { first, latest, isAtCommits, isLowerBound };
  }

  /** The lag of one partition at the group's first and last commit, or at the ends of the window if it has stopped committing. */
  #measurePartition(offset: CommittedOffset, window: TimeWindow): MeasuredLag & { readonly first: number } {
    this.#commitPeriods ??= this.#findCommitPeriods(window);
    const commitPeriod = this.#commitPeriods.get(groupAndTopic(offset)) ?? null;
    const { start, end } = commitPeriod ?? window;
    const measuredAt = this.#cutoffOf(offset) ?? end;
    const finalLag = lagOf(offset) ?? 0;

    return {
      first: lagAt(offset, start),
      latest: measuredAt === window.end ? finalLag : lagAt(offset, measuredAt),
      isAtCommits: commitPeriod !== null,
      // If the high watermark was last seen long before `measuredAt`, the log may have grown in between.
      isLowerBound: offset.log ? isLogEndOld(this.#model, offset.log, measuredAt, offset.committed) : false,
    };
  }

  /** All partitions of a topic are measured at the same times, so that they add up to a lag that the group really had. */
  #findCommitPeriods(window: TimeWindow): Map<string, TimeWindow | null> {
    const emptyGroups = emptyGroupsAt(this.#model, window.end);
    const isCommitting = (offset: CommittedOffset) => offset.commits > 0 && hasLag(offset) && !emptyGroups.has(offset.group);
    const byTopic = groupBy(committedOffsetsOf(this.#model, this.#counts).filter(isCommitting), groupAndTopic);
    return new Map(Array.from(byTopic, ([key, offsets]) => [key, this.#commitPeriod(offsets, window)]));
  }

  /**
   * The time from a group's first to its last commit in a topic, counting only the commits at which the whole lag is known. Null unless the
   * group is seen to commit up to the end of the window: the lag at an old commit would hide all that has piled up since.
   */
  #commitPeriod(offsets: readonly CommittedOffset[], { start, end }: TimeWindow): TimeWindow | null {
    if (offsets.some((offset) => this.#cutoffOf(offset) !== null)) return null;

    const lastCommit = maxOf(offsets, ({ committed }) => committed.last?.time ?? 0);
    if (end - lastCommit >= MIN_STALL_SECONDS) return null;

    const since = allKnownSince(offsets, start);
    const times = offsets.flatMap(commitTimes).filter((time) => time >= since);
    times.sort((one, other) => one - other);
    const first = times[0];
    const last = times.at(-1);
    return first === undefined || last === undefined ? null : { start: first, end: last };
  }
}

function groupAndTopic({ group, topic }: CommittedOffset): string {
  return `${group.serial} ${topic.serial}`;
}

/** The groups whose members are all gone by a time. They commit no more, however recent their last commit is. */
function emptyGroupsAt(model: Model, time: number): Set<Group> {
  const hasLeft = (member: Member) => isGone(model, member) && secondsOf(member.lastRequest.sentAt) <= time;
  const emptyMemberships = [...memberships(model).values()].filter(({ members }) => members.every(hasLeft));
  return new Set(emptyMemberships.map(({ group }) => group));
}

/**
 * The first time from `start` on at which the lags of all partitions are known. If one lag is known from second 2 and another from second
 * 5, both are taken at second 5, because the group never had the sum of lags from different times.
 *
 * A partition whose first known lag is 0 adds nothing, and is not waited for. (`lagAt` returns the first known lag for any earlier time.)
 */
function allKnownSince(offsets: readonly CommittedOffset[], start: number): number {
  const laggingOffsets = offsets.filter((offset) => lagAt(offset, start) > 0);
  const since = maxOf(laggingOffsets, (offset) => knownSince(offset) ?? 0);
  return Math.max(start, since);
}

function firstLagOf(offsets: readonly CommittedOffset[], start: number): number {
  const since = allKnownSince(offsets, start);
  return sumOf(offsets, (offset) => lagAt(offset, since));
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

/** How many offsets of the lag are transaction markers, and not records. */
function markersIn({ committed, log }: CommittedOffset): number {
  if (!log?.markers) return 0;

  const committedOffset = committed.value ?? 0;
  const highWatermark = log.highWatermark.value ?? 0;
  return log.markers.filter((offset) => offset >= committedOffset && offset < highWatermark).length;
}

/** The broker reports a share group's lag for each partition. The sum gets the time of the least recent of these reports. */
function shareGroupLag(offsets: readonly ShareOffset[]): LagMembers {
  const lag = lagSum(offsets);
  if (lag === null) return { ...UNKNOWN_LAG, isShareGroup: true };

  const time = isoTime(spanOf(offsets.map(({ latest }) => latest.request.answeredAt)).first);
  const firstLag = offsets.every(({ first }) => first.lag !== null) ? sumOf(offsets, ({ first }) => first.lag ?? 0) : null;
  const measuredLag = measuredWithoutCommits({ first: firstLag, latest: lag });
  return { ...UNKNOWN_LAG, lag, firstLag, lastKnown: time === null ? null : { time, lag }, isShareGroup: true, measuredLag };
}

/** Rounds to three decimals. */
export function rounded(value: number): number {
  return Math.round(value * 1000) / 1000;
}
