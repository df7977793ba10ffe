// Even a healthy group's lag rises between commits and drops at each one, so a trend shows only in lags that were both taken at a commit.
// A "cutoff" is a time after which the capture would not show a group's commits. All times are in seconds since 1970.

import { groupBy, maxOf, sumOf } from '../../../../base/collections.ts';
import type { Period } from '../../../../base/period.ts';
import type { MeasuredLag } from '../../../../contract/traffic-rows.ts';
import { type CommittedOffset, commitTimes, lagAt } from '../../../entities/consumers/offsets.ts';
import type { Group } from '../../../entities/groups/groups.ts';
import { memberships } from '../../../entities/groups/memberships.ts';
import { isLogEndTooLate } from '../../../inference/consumers/lag/lag-coverage.ts';
import { isLogEndOld } from '../../../inference/consumers/lag/log-end-age.ts';
import { maxLostCommit } from '../../../inference/consumers/lag/lost-commits.ts';
import { isGone } from '../../../inference/groups/presence.ts';
import { MIN_STALL_SECONDS } from '../../../model/consumers/group-offset.ts';
import type { Model } from '../../../model/model.ts';
import { allKnownSince, firstLagOf, lagKnownUntil } from './lag-window.ts';
import { hasLag, lagOf } from './offset-lag.ts';

interface PartitionMeasurement extends MeasuredLag {
  readonly first: number;
  /** The time of `latest`. */
  readonly measuredAt: number;
  readonly hasCutoff: boolean;
  /** The offsets that `latest` leaves out, because a commit in lost packets may have covered them. */
  readonly possiblyCommitted: number;
}

/** A partition's lag at the end of the window, or at the last time at which it is known. */
export interface KnownLag {
  readonly lag: number;
  /** Null if the lag is that at the end of the window. */
  readonly knownUntil: number | null;
  /** The offsets that were written after `knownUntil`. */
  readonly writtenSince: number;
}

/** Measures a group's lag at its first and at its last commit in a time window. */
export class LagTrend {
  readonly #model: Model;
  readonly #window: Period;
  /** The time from the first to the last commit, by {@link groupAndTopic}. */
  readonly #commitPeriods: ReadonlyMap<string, Period | null>;

  constructor(model: Model, allOffsets: readonly CommittedOffset[], window: Period) {
    this.#model = model;
    this.#window = window;
    this.#commitPeriods = findCommitPeriods(model, allOffsets, window);
  }

  measure(offsets: readonly CommittedOffset[]): MeasuredLag {
    const measurements = offsets.map((offset) => this.#measurePartition(offset));
    const latest = sumOf(measurements, (each) => each.latest);
    const isAtCommits = measurements.some((each) => each.isAtCommits);
    const isLowerBound = measurements.some((each) => each.isLowerBound);

    // A lower bound shows no trend, so it gets no first value to be compared with.
    if (isLowerBound) return { first: null, latest, isAtCommits, isLowerBound };

    // Without commits to measure at, the first lag is taken as soon as it is known for all partitions, which may be after the window began.
    const first = isAtCommits ? sumOf(measurements, (each) => each.first) : firstLagOf(offsets, this.#window.from);
    return { first, latest, isAtCommits, isLowerBound };
  }

  /** A later log end is never compared with a commit after which others may have been missed: the group may well have kept up. */
  knownLagOf(offset: CommittedOffset): KnownLag {
    const { latest, measuredAt, hasCutoff, possiblyCommitted } = this.#measurePartition(offset);
    const lagAtEnd = Math.max(0, (lagOf(offset) ?? 0) - possiblyCommitted);
    if (!hasCutoff && !this.#mayLackLastCommit(offset, lagAtEnd)) return { lag: lagAtEnd, knownUntil: null, writtenSince: 0 };

    return { lag: latest, knownUntil: measuredAt, writtenSince: Math.max(0, lagAtEnd - latest) };
  }

  /** Whether a commit that would lower the lag may have been lost after the measurement, which allows only for earlier losses. */
  #mayLackLastCommit(offset: CommittedOffset, lagAtEnd: number): boolean {
    const lostCommit = maxLostCommit(this.#model, offset, this.#window.to);
    if (lostCommit === null) return false;

    const certainLag = Math.max(0, (offset.log?.highWatermark.value ?? 0) - lostCommit);
    return lagAtEnd > certainLag;
  }

  /**
   * The lag of one partition at the group's first and last commit. Without a commit period, it is measured at the start of the window, and
   * at the cutoff or else the end of the window.
   */
  #measurePartition(offset: CommittedOffset): PartitionMeasurement {
    const window = this.#window;
    const commitPeriod = this.#commitPeriods.get(groupAndTopic(offset)) ?? null;
    const { from: start, to: end } = commitPeriod ?? window;
    const cutoff = lagKnownUntil(this.#model, offset, window);
    const measuredAt = cutoff ?? end;
    const isMeasuredAtWindowEnd = measuredAt === window.to;
    // `lagOf` uses the last offsets seen, and is null if they are in doubt. `lagAt` looks a time up in their history, without that check.
    const finalLag = lagOf(offset) ?? 0;

    const first = lagAt(offset, start);
    const latest = isMeasuredAtWindowEnd ? finalLag : lagAt(offset, measuredAt);
    const common = { first, measuredAt, hasCutoff: cutoff !== null, isAtCommits: commitPeriod !== null };
    if (cutoff !== null && isLogEndTooLate(offset, cutoff)) return { ...common, latest: 0, possiblyCommitted: latest, isLowerBound: true };

    const lostCommit = latest > 0 ? maxLostCommit(this.#model, offset, measuredAt) : null;
    if (lostCommit !== null) {
      const writtenSinceLoss = Math.max(0, (offset.log?.highWatermark.at(measuredAt) ?? 0) - lostCommit);
      const possiblyCommitted = latest - writtenSinceLoss;
      if (possiblyCommitted > 0) return { ...common, latest: writtenSinceLoss, possiblyCommitted, isLowerBound: true };
    }

    return {
      ...common,
      latest,
      possiblyCommitted: 0,
      // If the high watermark was last seen long before `measuredAt`, the log may have grown in between.
      isLowerBound: offset.log ? isLogEndOld(this.#model, offset.log, measuredAt, offset.committed) : false,
    };
  }
}

/** All partitions of a topic are measured at the same times, so that they add up to a lag that the group really had. */
function findCommitPeriods(model: Model, allOffsets: readonly CommittedOffset[], window: Period): Map<string, Period | null> {
  const emptyGroups = emptyGroupsAt(model, window.to);
  const isCommitting = (offset: CommittedOffset) => offset.commits > 0 && hasLag(offset) && !emptyGroups.has(offset.group);
  const byTopic = groupBy(allOffsets.filter(isCommitting), groupAndTopic);
  return new Map(Array.from(byTopic, ([key, offsets]) => [key, commitPeriodOf(model, offsets, window)]));
}

/**
 * The time from a group's first to its last commit in a topic, counting only the commits at which the whole lag is known. Null unless the
 * group is seen to commit up to the end of the window: the lag at an old commit would hide all that has piled up since.
 */
function commitPeriodOf(model: Model, offsets: readonly CommittedOffset[], window: Period): Period | null {
  if (offsets.some((offset) => lagKnownUntil(model, offset, window) !== null)) return null;

  const lastCommitTime = maxOf(offsets, ({ committed }) => committed.last?.time ?? 0);
  const hasStoppedCommitting = window.to - lastCommitTime >= MIN_STALL_SECONDS;
  if (hasStoppedCommitting) return null;

  const since = allKnownSince(offsets, window.from);
  const times = offsets.flatMap(commitTimes).filter((time) => time >= since);
  times.sort((one, other) => one - other);
  const first = times[0];
  const last = times.at(-1);
  return first === undefined || last === undefined ? null : { from: first, to: last };
}

function groupAndTopic({ group, topic }: CommittedOffset): string {
  return `${group.serial} ${topic.serial}`;
}

/** The groups whose members are all gone by a time. They commit no more, however recent their last commit is. */
function emptyGroupsAt(model: Model, time: number): Set<Group> {
  const emptyMemberships = [...memberships(model).values()].filter(({ members }) => members.every((member) => isGone(model, member, time)));
  return new Set(emptyMemberships.map(({ group }) => group));
}
