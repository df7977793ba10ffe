// A partition's lag is its high watermark minus the group's committed offset. This file adds up the lags of partitions in three ways:
//
// - `firstLag` and `lag`: at the start and at the end of the time window.
// - `lastKnown`: at an earlier time, if the capture would not show the group's later commits, as when its coordinator has moved.
// - `measuredLag`: at the group's first and last commit. Any lag rises between two commits, so only these two show a trend.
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
import { isInDoubt, plus } from '../entities/traffic.ts';
import { commitsSeenUntil, isLogEndOld, knownLagSums } from '../inference/consumers/lag-coverage.ts';
import { GroupProgress, type Progress } from '../inference/progress/progress.ts';
import type { Member } from '../model/members.ts';
import type { Model } from '../model/model.ts';
import { MIN_STALL_SECONDS } from '../model/offsets.ts';
import { instantAt, secondsOf } from '../model/series.ts';
import type { Scope } from '../scope/scope.ts';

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

/** How far a consumer group or a share group has got in a partition. */
export type Offset = CommittedOffset | ShareOffset;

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
  /** By {@link groupAndTopic}; computed at the first use. */
  #commitPeriods: Map<string, TimeWindow | null> | null = null;
  #progress: GroupProgress | null = null;

  constructor({ model, span: { start, end }, filteredCounts }: Scope) {
    this.#model = model;
    this.#counts = filteredCounts.offsets;
    this.#window = start === null || end === null ? null : { start: secondsOf(start), end: secondsOf(end) };
  }

  /** The lag as members of a row: the sum over those of a group's offsets whose lag is known. */
  members(offsets: readonly Offset[]): LagMembers {
    const known = offsets.filter(hasLag);
    return offsets.every(isCommitted) ? this.#consumerGroupLag(known.filter(isCommitted)) : shareGroupLag(known.filter(isReported));
  }

  /** Whether a group keeps up, in all its topics. */
  progressOf(group: Group): Progress {
    this.#progress ??= new GroupProgress(this.#model, this.#counts, this.#window && { from: this.#window.start, to: this.#window.end });
    return this.#progress.of(group);
  }

  /** The lag at the end of each of the `TIME_PARTS` equal parts of the time window. */
  overTime(offsets: readonly Offset[]): (number | null)[] | null {
    const known = offsets.filter(hasLag).filter(isCommitted);
    if (this.#window === null || known.length === 0) return null;
    const { start, end } = this.#window;
    const times = Array.from({ length: TIME_PARTS }, (_, part) => end - ((end - start) * (TIME_PARTS - 1 - part)) / TIME_PARTS);
    return knownLagSums(this.#model, known, times);
  }

  #consumerGroupLag(offsets: readonly CommittedOffset[]): LagMembers {
    const lag = lagSum(offsets);
    if (lag === null) return UNKNOWN_LAG;
    const markers = sumOf(offsets, markersIn);
    const window = this.#window;
    if (window === null) return { ...UNKNOWN_LAG, lag, markers, measuredLag: plainMeasurement(null, lag) };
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

  /** How long the oldest uncommitted record has waited. */
  #lagInSeconds(offsets: readonly CommittedOffset[], { end }: TimeWindow): Pick<LagMembers, 'lagSeconds' | 'lagSecondsAtLeast'> {
    const behind = offsets.filter(hasUncommittedRecords);
    const seconds = rounded(maxOf(behind, (offset) => secondsWaited(offset, this.#unknownAfter(offset) ?? end)));
    const isExact = behind.every((offset) => arrivalOfOldestRecord(offset) !== null && this.#unknownAfter(offset) === null);
    return { lagSeconds: isExact ? seconds : null, lagSecondsAtLeast: seconds };
  }

  #lastKnown(offsets: readonly CommittedOffset[]): LagMembers['lastKnown'] {
    const knownUntil = (offset: CommittedOffset) => this.#unknownAfter(offset) ?? Number.POSITIVE_INFINITY;
    const earliest = offsets.reduce((time, offset) => Math.min(time, knownUntil(offset)), Number.POSITIVE_INFINITY);
    const time = Number.isFinite(earliest) ? isoTime(instantAt(earliest)) : null;
    return time === null ? null : { time, lag: sumOf(offsets, (offset) => lagAt(offset, knownUntil(offset))) };
  }

  /** The last time at which the lag is known; null if it is known at the end. A lag of 0 counts as known without any later commit. */
  #unknownAfter(offset: CommittedOffset): number | null {
    if (this.#window === null || lagOf(offset) === 0) return null;
    return commitsSeenUntil(this.#model, offset, this.#window.end);
  }

  #measuredLag(offsets: readonly CommittedOffset[], window: TimeWindow): MeasuredLag {
    this.#commitPeriods ??= this.#findCommitPeriods(window);
    let atFirstCommit = 0;
    let latest = 0;
    let isAtCommits = false;
    let isLowerBound = false;
    for (const offset of offsets) {
      const commits = this.#commitPeriods.get(groupAndTopic(offset)) ?? null;
      const { start, end } = commits ?? window;
      const measuredAt = this.#unknownAfter(offset) ?? end;
      atFirstCommit += lagAt(offset, start);
      latest += measuredAt === window.end ? (lagOf(offset) ?? 0) : lagAt(offset, measuredAt);
      isAtCommits ||= commits !== null;
      if (offset.log) isLowerBound ||= isLogEndOld(this.#model, offset.log, measuredAt, offset.committed);
    }
    const first = isAtCommits ? atFirstCommit : firstLagOf(offsets, window.start);
    return { first: isLowerBound ? null : first, latest, isAtCommits, isLowerBound };
  }

  /** All partitions of a topic are measured at the same times, so that they add up to a lag that the group really had. */
  #findCommitPeriods(window: TimeWindow): Map<string, TimeWindow | null> {
    const empty = emptyGroupsAt(this.#model, window.end);
    const isCommitting = (offset: CommittedOffset) => offset.commits > 0 && hasLag(offset) && !empty.has(offset.group);
    const byTopic = groupBy(committedOffsetsOf(this.#model, this.#counts).filter(isCommitting), groupAndTopic);
    return new Map(Array.from(byTopic, ([key, offsets]) => [key, this.#commitPeriod(offsets, window)]));
  }

  /** From a group's first to its last commit in a topic at which its lag is known. Null unless it is still committing at the end. */
  #commitPeriod(offsets: readonly CommittedOffset[], { start, end }: TimeWindow): TimeWindow | null {
    if (offsets.some((offset) => this.#unknownAfter(offset) !== null)) return null;
    const lastCommit = maxOf(offsets, ({ committed }) => committed.last?.time ?? 0);
    if (end - lastCommit >= MIN_STALL_SECONDS) return null;
    const since = allKnownSince(offsets, start);
    const [first, ...later] = offsets
      .flatMap(commitTimes)
      .filter((time) => time >= since)
      .sort((one, other) => one - other);
    return first === undefined ? null : { start: first, end: later.at(-1) ?? first };
  }
}

function groupAndTopic({ group, topic }: CommittedOffset): string {
  return `${group.serial} ${topic.serial}`;
}

/** The groups whose members are all gone by a time. They commit no more, however recent their last commit is. */
function emptyGroupsAt(model: Model, time: number): Set<Group> {
  const hasLeft = (member: Member) => isGone(model, member) && secondsOf(member.lastRequest.sentAt) <= time;
  const empty = [...memberships(model).values()].filter(({ members }) => members.every(hasLeft));
  return new Set(empty.map(({ group }) => group));
}

/**
 * The first moment from `start` on at which a lag is known. Partitions may become known one by one, and lags of different moments
 * add up to one that the group never had. A partition whose first lag is 0 adds nothing, so it need not be known yet.
 */
function allKnownSince(offsets: readonly CommittedOffset[], start: number): number {
  const behind = offsets.filter((offset) => lagAt(offset, start) > 0);
  const since = maxOf(behind, (offset) => knownSince(offset) ?? 0);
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

function plainMeasurement(first: number | null, latest: number): MeasuredLag {
  return { first, latest, isAtCommits: false, isLowerBound: false };
}

function markersIn({ committed, log }: CommittedOffset): number {
  return log?.markers?.filter((offset) => offset >= (committed.value ?? 0) && offset < (log.highWatermark.value ?? 0)).length ?? 0;
}

export function isCommitted(offset: Offset): offset is CommittedOffset {
  return 'committed' in offset;
}

function isReported(offset: Offset): offset is ShareOffset {
  return !isCommitted(offset);
}

/** The broker reports a share group's lag for each partition. The sum gets the time of the least recent of these reports. */
function shareGroupLag(offsets: readonly ShareOffset[]): LagMembers {
  const lag = lagSum(offsets);
  if (lag === null) return { ...UNKNOWN_LAG, isShareGroup: true };
  const time = isoTime(spanOf(offsets.map(({ latest }) => latest.request.answeredAt)).first);
  const firstLag = offsets.every(({ first }) => first.lag !== null) ? sumOf(offsets, ({ first }) => first.lag ?? 0) : null;
  const measuredLag = plainMeasurement(firstLag, lag);
  return { ...UNKNOWN_LAG, lag, firstLag, lastKnown: time === null ? null : { time, lag }, isShareGroup: true, measuredLag };
}

/** The last lag of one partition; null if it is unknown. */
export function lagOf(offset: Offset): number | null {
  if (!isCommitted(offset)) return offset.latest.lag;
  const committed = offset.committed.value;
  const highWatermark = offset.log?.highWatermark.value ?? null;
  if (committed === null || highWatermark === null || highWatermark < committed || isInDoubt(offset)) return null;
  return highWatermark - committed;
}

export function hasLag(offset: Offset): boolean {
  return lagOf(offset) !== null;
}

export function lagSum(offsets: readonly Offset[]): number | null {
  return offsets.map(lagOf).reduce(plus, null);
}

export function rounded(value: number): number {
  return Math.round(value * 1000) / 1000;
}
