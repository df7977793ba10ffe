import { groupBy, sumOf } from '../../../base/collections.ts';
import { isoTime } from '../../../contract/time.ts';
import { isAfter } from '../../../request/instants.ts';
import { LAG_AT_COMMITS, TIME_LAG, timeLagText } from '../../../wording/lag.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import type { Partition, Topic } from '../../entities/topics.ts';
import { isLogEndOld } from '../../inference/consumers/lag-coverage.ts';
import { type Gauge, secondsAt } from '../../model/series.ts';
import { hasLag, type Offset } from '../lag.ts';
import { count, type Quantity, quantityColumn, quantityText } from './quantity.ts';
import type { ScopeFacts } from './scope-facts.ts';
import { type Column, offset } from './table.ts';

// The offsets of a partition at the end of a time window, and the lag of groups, each with its certainty.

/** The high watermark. It is out of date if a group has committed a higher offset since. */
export function logEndOf(facts: ScopeFacts, partition: Partition, committed?: Gauge): Quantity | null {
  const log = facts.logOf(partition);
  const { value = null, seen = null } = log?.highWatermark ?? {};
  if (log === undefined || value === null || seen === null) return null;
  const isOld = isLogEndOld(facts.model, log, secondsAt(facts.end));
  const isOvertaken = committed?.seen && (committed.value ?? 0) > value && isAfter(committed.seen, seen);
  return { value, asOf: isOld || isOvertaken ? isoTime(seen) : null };
}

/** An offset at the start of the time window, or else when it was first seen. A long series has only some of its values. */
export function firstValueOf({ scope }: ScopeFacts, gauge: Gauge | undefined): Quantity | null {
  const start = secondsAt(scope.span.start);
  const point = gauge?.points().findLast(({ time }) => time <= start) ?? gauge?.first;
  if (!point) return null;
  return { value: point.value, bound: (gauge?.at(start) ?? 0) > point.value ? 'lower' : undefined };
}

/** `23 → 149`; one offset if it didn't move. */
export function offsetMove(facts: ScopeFacts, first: Quantity | null, last: Quantity | null): Message | null {
  const from = quantityText(facts, first, offset);
  const to = quantityText(facts, last, offset);
  return from === null || to === null || first?.value === last?.value ? to : message`${from} → ${to}`;
}

export interface Lag {
  readonly lag: Quantity | null;
  /** The lag when it was first measured; null if the capture shows no trend. */
  readonly firstLag: number | null;
  /** `lag` was measured at the group's last commit, and the log has grown since. */
  readonly isAtCommits: boolean;
  /** The offsets that were written after the time of `lag`: the group's last commit, or the last that the capture would show. */
  readonly writtenSince: number;
  /** How long the oldest uncommitted record has waited. A lower bound under a second is left out. */
  readonly seconds: Quantity | null;
  /** The offsets in `lag` that are known to be transaction markers. */
  readonly markers: number;
}

/** The sum over some offsets of one group, as `traffic` has it. With `topics`, it stands for all the partitions of those. */
export function lagOver(facts: ScopeFacts, offsets: readonly Offset[], topics: readonly Topic[] = []): Lag {
  const { lag, measuredLag, lastKnown, lagSeconds, lagSecondsAtLeast, markers } = facts.lag.members(offsets);
  if (lag === null || measuredLag === null)
    return { lag: null, firstLag: null, isAtCommits: false, writtenSince: 0, seconds: null, markers: 0 };
  const known = offsets.filter(hasLag);
  const byTopic = groupBy(offsets, ({ topic }) => topic);
  const counts = topics.map((topic) => facts.partitionCountOf(topic)?.value);
  const all = sumOf(topics, (topic) => Math.max(facts.partitionCountOf(topic)?.value ?? 0, byTopic.get(topic)?.length ?? 0));
  const value = measuredLag.latest;
  return {
    lag: {
      value,
      bound: measuredLag.isLowerBound ? 'lower' : undefined,
      partitions: { known: known.length, all: counts.includes(undefined) ? null : all },
      asOf: lastKnown?.time,
    },
    firstLag: measuredLag.first,
    isAtCommits: measuredLag.isAtCommits && lag !== value,
    writtenSince: lag - value,
    seconds: lagSeconds !== null || (lagSecondsAtLeast ?? 0) >= 1 ? count(lagSecondsAtLeast, lagSeconds === null) : null,
    markers: lag === value ? (markers ?? 0) : 0,
  };
}

/** If a record was already in the log when that was first seen, its wait is only the time for which the capture watched it. */
export function isWaitOpen({ lag, seconds }: Lag): boolean {
  return seconds?.bound !== undefined && lag?.value !== 0 && !lag?.asOf;
}

function timeLagCell({ lag, seconds }: Lag): Message | null {
  if (seconds === null || lag?.value === 0) return null;
  return literal(timeLagText(seconds.value, seconds.bound === 'lower'));
}

/** Says why a lag leaves out what was written since the last commit, if one does. */
export function lagLegend(items: readonly Lag[]): Message | null {
  return items.some(({ isAtCommits }) => isAtCommits) ? literal(LAG_AT_COMMITS) : null;
}

export function lagColumns<Item extends Lag>(facts: ScopeFacts, items: readonly Item[]): (Column<Item> | false)[] {
  const hasWaits = items.some(({ seconds }) => (seconds?.value ?? 0) >= 1);
  return [
    { ...quantityColumn(facts, 'lag', ({ lag }: Item) => lag), ifUnseen: 'the lag' },
    hasWaits && { heading: TIME_LAG, of: timeLagCell, isNumber: true, isExtra: true },
    { heading: 'written since', of: ({ lag, writtenSince }) => (lag ? writtenSince : null), isRare: true, isExtra: true },
  ];
}
