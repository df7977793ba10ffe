import { groupBy } from '../../../../base/collections.ts';
import { LAG_AT_COMMITS, shownLag, TIME_LAG, timeLagText } from '../../../../wording/lag.ts';
import { literal, type Message } from '../../../../wording/message.ts';
import type { Topic } from '../../../entities/topics/topics.ts';
import type { ScopeFacts } from '../scope-facts.ts';
import { countOrLowerBound, type Quantity, quantityColumn } from '../tables/quantity.ts';
import type { Column } from '../tables/table-column.ts';
import { hasLag, type Offset } from './offset-lag.ts';

const MIN_TIME_LAG_SECONDS = 1;

/** A group's lag at the end of the time window. */
export interface Lag {
  readonly lag: Quantity | null;
  /** The lag when it was first measured; null if the capture shows no trend. */
  readonly firstLag: number | null;
  /** `lag` was measured at the group's last commit, and the log has grown since. */
  readonly isAtCommits: boolean;
  /** The offsets that were written after `lag` was measured. */
  readonly writtenSince: number;
  /** How long the oldest uncommitted record has waited. A lower bound under a second is left out. */
  readonly seconds: Quantity | null;
  /** The offsets in `lag` that are known to be transaction markers. */
  readonly markers: number;
}

const UNKNOWN_LAG: Lag = { lag: null, firstLag: null, isAtCommits: false, writtenSince: 0, seconds: null, markers: 0 };

/** The total lag of some offsets of one group, as in `traffic`. With `topics`, it also says how many of their partitions it covers. */
export function lagOver(facts: ScopeFacts, offsets: readonly Offset[], topics: readonly Topic[] = []): Lag {
  const row = facts.lag.rowMembers(offsets);
  const { lag, isLagLowerBound, firstLag, seconds, areSecondsLowerBound, writtenSince } = shownLag(row);
  if (lag === null) return UNKNOWN_LAG;

  const hasLogEndMoved = writtenSince !== 0;
  const isTimeLagUseful = !areSecondsLowerBound || (seconds ?? 0) >= MIN_TIME_LAG_SECONDS;
  const countedPartitions = offsets.filter(hasLag).length + (row.withoutCommit?.partitions ?? 0);

  return {
    lag: {
      value: lag,
      bound: isLagLowerBound ? 'lower' : undefined,
      partitions: { known: countedPartitions, all: totalPartitions(facts, topics, offsets) },
      asOf: row.lastKnown?.time,
    },
    firstLag,
    isAtCommits: Boolean(row.measuredLag?.isAtCommits) && hasLogEndMoved,
    writtenSince,
    seconds: isTimeLagUseful ? countOrLowerBound(seconds, areSecondsLowerBound) : null,
    // The markers were counted up to the current log end. If the log has grown, some of them may lie outside the measured lag.
    markers: hasLogEndMoved ? 0 : (row.markers ?? 0),
  };
}

/** Null if the partition count of any topic is unknown. A topic has at least as many partitions as a group has offsets in it. */
function totalPartitions(facts: ScopeFacts, topics: readonly Topic[], offsets: readonly Offset[]): number | null {
  const offsetsByTopic = groupBy(offsets, ({ topic }) => topic);
  let total = 0;
  for (const topic of topics) {
    const partitionCount = facts.partitionCountOf(topic);
    if (partitionCount === null) return null;
    total += Math.max(partitionCount.value, offsetsByTopic.get(topic)?.length ?? 0);
  }
  return total;
}

/**
 * Whether a group's oldest uncommitted records may have been written before the capture first showed the log end. The time of such a write
 * is unknown, so the time lag is only a lower bound.
 */
export function mayPredateCapture({ lag, seconds }: Lag): boolean {
  const isTimeLagLowerBound = seconds?.bound !== undefined;
  const isLagUpToDate = !lag?.asOf;
  return isTimeLagLowerBound && isLagUpToDate && lag?.value !== 0;
}

function timeLagCell({ lag, seconds }: Lag): Message | null {
  if (seconds === null || lag?.value === 0) return null;
  return literal(timeLagText(seconds.value, seconds.bound === 'lower'));
}

/** A lower bound is not measured at a commit, so a 0 beside it would wrongly suggest that nothing is written. */
function writtenSinceCell({ lag, writtenSince }: Lag): number | null {
  if (lag === null || (lag.bound === 'lower' && writtenSince === 0)) return null;
  return writtenSince;
}

/** The footnote for a table in which some lag was measured at the last commit, and so leaves out later writes. */
export function lagLegend(items: readonly Lag[]): Message | null {
  return items.some(({ isAtCommits }) => isAtCommits) ? literal(LAG_AT_COMMITS) : null;
}

export function lagColumns<Item extends Lag>(facts: ScopeFacts, items: readonly Item[]): (Column<Item> | false)[] {
  const hasTimeLag = items.some(({ seconds }) => (seconds?.value ?? 0) >= MIN_TIME_LAG_SECONDS);
  return [
    { ...quantityColumn(facts, 'lag', ({ lag }: Item) => lag), nounIfUnseen: 'the lag' },
    hasTimeLag && { heading: TIME_LAG, of: timeLagCell, isNumber: true, omitIfNarrow: true },
    { heading: 'written since', of: writtenSinceCell, omitIfAllZero: true, omitIfNarrow: true },
  ];
}
