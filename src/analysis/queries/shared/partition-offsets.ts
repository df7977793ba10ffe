import { groupBy } from '../../../base/collections.ts';
import { isoTime } from '../../../contract/time.ts';
import { isAfter } from '../../../request/instants.ts';
import { LAG_AT_COMMITS, TIME_LAG, timeLagText } from '../../../wording/lag.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import type { Partition, Topic } from '../../entities/topics.ts';
import { isLogEndOld } from '../../inference/consumers/lag-coverage.ts';
import type { Gauge } from '../../model/gauge.ts';
import { secondsAt } from '../../model/series.ts';
import { hasLag, type Offset } from '../offset-lag.ts';
import { offsetCell } from './cells.ts';
import { countOrLowerBound, type Quantity, quantityColumn, quantityText } from './quantity.ts';
import type { ScopeFacts } from './scope-facts.ts';
import type { Column } from './table.ts';

// The offsets of a partition at the end of a time window, and the lag of groups, each with its certainty.
// A `Gauge` is the history of one offset: a series of points, each with a time in seconds and a value.

/**
 * A partition's high watermark. If the value is out of date, `asOf` says when it was seen. A value is out of date if it was seen long ago,
 * or if the group has since `committed` a higher offset.
 */
export function logEndOf(facts: ScopeFacts, partition: Partition, committed?: Gauge): Quantity | null {
  const log = facts.logOf(partition);
  if (log === undefined) return null;

  const { value, lastSeenAt } = log.highWatermark;
  if (value === null || lastSeenAt === null) return null;

  const isOld = isLogEndOld(facts.model, log, secondsAt(facts.end));
  const isOvertaken = committed?.lastSeenAt && (committed.value ?? 0) > value && isAfter(committed.lastSeenAt, lastSeenAt);
  return { value, asOf: isOld || isOvertaken ? isoTime(lastSeenAt) : null };
}

/** An offset at the start of the time window, or else when it was first seen. */
export function firstValueOf({ scope }: ScopeFacts, gauge: Gauge | undefined): Quantity | null {
  const start = secondsAt(scope.span.start);
  const point = gauge?.points().findLast(({ time }) => time <= start) ?? gauge?.first;
  if (!point) return null;

  // A long series keeps only some of its points, and `at` interpolates where points were dropped. With offset 100 at 10 s, offset 200 at 20
  // s and a window that starts at 15 s, `at` gives 150, but all that is certain is "at least 100".
  const mayHaveRisen = (gauge?.at(start) ?? 0) > point.value;
  return { value: point.value, bound: mayHaveRisen ? 'lower' : undefined };
}

/** `23 → 149`; one offset if it didn't move. */
export function offsetMove(facts: ScopeFacts, first: Quantity | null, last: Quantity | null): Message | null {
  const from = quantityText(facts, first, offsetCell);
  const to = quantityText(facts, last, offsetCell);
  return from === null || to === null || first?.value === last?.value ? to : message`${from} → ${to}`;
}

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
  const { lag: lagToLogEnd, measuredLag, lastKnown, lagSeconds, lagSecondsAtLeast, markers } = facts.lag.rowMembers(offsets);
  if (lagToLogEnd === null || measuredLag === null) return UNKNOWN_LAG;

  // While a group commits, its lag is measured at its commits. If it last committed offset 90 when the log ended at 100, and the log now
  // ends at 130, then the measured lag is 10, the lag to the log end is 40, and 30 offsets were written since.
  const writtenSince = lagToLogEnd - measuredLag.latest;
  const isTimeLagExact = lagSeconds !== null;
  const isTimeLagUseful = isTimeLagExact || (lagSecondsAtLeast ?? 0) >= 1;
  return {
    lag: {
      value: measuredLag.latest,
      bound: measuredLag.isLowerBound ? 'lower' : undefined,
      partitions: { known: offsets.filter(hasLag).length, all: totalPartitions(facts, topics, offsets) },
      asOf: lastKnown?.time,
    },
    firstLag: measuredLag.first,
    isAtCommits: measuredLag.isAtCommits && writtenSince !== 0,
    writtenSince,
    seconds: isTimeLagUseful ? countOrLowerBound(lagSecondsAtLeast, !isTimeLagExact) : null,
    // The markers were counted up to the current log end. If the log has grown, some of them may lie outside the measured lag.
    markers: writtenSince === 0 ? (markers ?? 0) : 0,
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

/** The footnote for a table in which some lag was measured at the last commit, and so leaves out later writes. */
export function lagLegend(items: readonly Lag[]): Message | null {
  return items.some(({ isAtCommits }) => isAtCommits) ? literal(LAG_AT_COMMITS) : null;
}

export function lagColumns<Item extends Lag>(facts: ScopeFacts, items: readonly Item[]): (Column<Item> | false)[] {
  const hasTimeLag = items.some(({ seconds }) => (seconds?.value ?? 0) >= 1);
  return [
    { ...quantityColumn(facts, 'lag', ({ lag }: Item) => lag), nounIfUnseen: 'the lag' },
    hasTimeLag && { heading: TIME_LAG, of: timeLagCell, isNumber: true, isExtra: true },
    { heading: 'written since', of: ({ lag, writtenSince }) => (lag ? writtenSince : null), omitIfAllZero: true, isExtra: true },
  ];
}
