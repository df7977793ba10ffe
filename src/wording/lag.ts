import { durationText } from '../base/text/quantities.ts';

/**
 * Where a log ends for consumers: its high watermark, which `kafka-consumer-groups` prints as LOG-END-OFFSET. The leader may have later
 * records that are not replicated yet.
 */
export const LOG_END = 'log end';

/** How long the oldest uncommitted record has waited. */
export const TIME_LAG = 'time lag';

/** Explains a lag that is not the log end minus the committed offset. */
export const LAG_AT_COMMITS = 'While a group commits, its lag is measured at its commits';

/** `12 s`, `≥ 12 s` */
export function timeLagText(seconds: number, isLowerBound: boolean): string {
  return `${isLowerBound ? '≥ ' : ''}${durationText(seconds * 1000)}`;
}
