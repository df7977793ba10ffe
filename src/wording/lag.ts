import { durationText } from '../base/text/quantities.ts';
import type { LagMembers } from '../contract/traffic-rows.ts';

/**
 * Where a log ends for consumers: its high watermark, which `kafka-consumer-groups` prints as LOG-END-OFFSET. The leader may have later
 * records that are not replicated yet.
 */
export const LOG_END = 'log end';

/** How long the oldest uncommitted record has waited. */
export const TIME_LAG = 'time lag';

/** Explains a lag that is not the log end minus the committed offset. */
export const LAG_AT_COMMITS = 'While a group commits, its lag is measured at its commits';

/** Explains the lower bound for a partition whose committed offset is unknown. */
export const LAG_WITHOUT_COMMIT =
  'Where no commit was seen, the lag is at least what was written since the capture began or last lost packets';

/** `12 s`, `≥ 12 s` */
export function timeLagText(seconds: number, isLowerBound: boolean): string {
  return `${isLowerBound ? '≥ ' : ''}${durationText(seconds * 1000)}`;
}

/** A lag as all tables and pages show it. */
export interface ShownLag {
  readonly lag: number | null;
  readonly isLagLowerBound: boolean;
  /** Null if the capture shows no trend. */
  readonly firstLag: number | null;
  /** The time lag. */
  readonly seconds: number | null;
  readonly areSecondsLowerBound: boolean;
  /**
   * While a group commits, its lag is measured at its commits. If it last committed offset 90 when the log ended at 100, and the log now
   * ends at 130, then the lag is 10, and 30 offsets were written since.
   */
  readonly writtenSince: number;
}

export function shownLag({ lag, measuredLag, lagSeconds, lagSecondsAtLeast, lastKnown, withoutCommit }: LagMembers): ShownLag {
  const timeLag = { seconds: lagSecondsAtLeast, areSecondsLowerBound: lagSeconds === null };
  if (lag === null) return { lag, isLagLowerBound: false, firstLag: null, writtenSince: 0, ...timeLag };

  const measured = (measuredLag?.latest ?? 0) + (withoutCommit?.lagAtLeast ?? 0);
  const isLagLowerBound = withoutCommit !== null || Boolean(measuredLag?.isLowerBound);
  // A lower bound shows no trend.
  const firstLag = isLagLowerBound ? null : (measuredLag?.first ?? null);
  const writtenSince = lag - measured + (lastKnown?.writtenSince ?? 0);
  return { lag: measured, isLagLowerBound, firstLag, writtenSince, ...timeLag };
}
