import { groupBy, sumOf } from '../../../base/collections.ts';
import { literal, type Message, message } from '../../../contract/message.ts';
import { type Instant, isoTime } from '../../../contract/time.ts';
import { elapsed, isAfter } from '../../../request/instants.ts';
import type { Partition, Topic } from '../../entities/topics.ts';
import * as say from '../../findings/say.ts';
import { type Gauge, secondsAt } from '../../model/series.ts';
import { hasLag, isCommitted, type Offset } from '../lag.ts';
import { oncePerCapture } from './lookups.ts';
import type { PageFacts } from './page-facts.ts';
import { count, type Quantity, quantityColumn, quantityText } from './quantity.ts';
import { type Column, offset } from './table.ts';

// The offsets of a partition at the end of a time window, and the lag of groups, each with its certainty.

/** A log end that no response has confirmed for this long is printed with its time. */
const CURRENT_MILLIS = 30_000;

/** The partitions whose log end a Fetch response confirmed shortly before the end. */
const recentlyFetched = oncePerCapture(({ positions, end }) => {
  const partitions = new Set<Partition>();
  for (const [partition, all] of positions) if (all.some(({ run }) => run && !isOutOfDate(run.last, end))) partitions.add(partition);
  return partitions;
});

function isOutOfDate(seen: Instant, end: Instant | null): boolean {
  return elapsed(seen, end) > CURRENT_MILLIS;
}

/** The high watermark. It is out of date if a group has committed a higher offset since. */
export function logEndOf(facts: PageFacts, partition: Partition, committed?: Gauge): Quantity | null {
  const { value = null, seen = null } = facts.logOf(partition)?.highWatermark ?? {};
  if (value === null || seen === null) return null;
  const isOld = isOutOfDate(seen, facts.end) && !recentlyFetched(facts).has(partition.likely);
  const isOvertaken = committed?.seen && (committed.value ?? 0) > value && isAfter(committed.seen, seen);
  return { value, asOf: isOld || isOvertaken ? isoTime(seen) : null };
}

/** An offset at the start of the time window, or else when it was first seen. A long series has only some of its values. */
export function firstValueOf({ scope }: PageFacts, gauge: Gauge | undefined): Quantity | null {
  const start = secondsAt(scope.span.start);
  const point = gauge?.points().findLast(({ time }) => time <= start) ?? gauge?.first;
  return point ? { value: point.value, bound: (gauge?.at(start) ?? 0) > point.value ? 'lower' : undefined } : null;
}

/** `23 → 149`; one offset if it didn't move. */
export function offsetMove(facts: PageFacts, first: Quantity | null, last: Quantity | null): Message | null {
  const [from, to] = [quantityText(facts, first, offset), quantityText(facts, last, offset)];
  return from === null || to === null || first?.value === last?.value ? to : message`${from} → ${to}`;
}

export interface Lag {
  readonly lag: Quantity | null;
  /** The offsets that were written after the time of `lag`. Commits after that time would not be in the capture. */
  readonly writtenSince: number;
  /** How long the oldest uncommitted record has waited. A lower bound under a second is left out. */
  readonly seconds: Quantity | null;
  /** The offsets in `lag` that are known to be transaction markers. */
  readonly markers: number;
}

/** The sum over some offsets of one group, as `traffic` has it. With `topics`, it stands for all the partitions of those. */
export function lagOver(facts: PageFacts, offsets: readonly Offset[], topics: readonly Topic[] = []): Lag {
  const { lag, lastKnown, lagSeconds, lagSecondsAtLeast, markers } = facts.lag.members(offsets);
  if (lag === null) return { lag: null, writtenSince: 0, seconds: null, markers: 0 };
  const known = offsets.filter(hasLag);
  const byTopic = groupBy(offsets, ({ topic }) => topic.likely);
  const counts = topics.map((topic) => facts.partitionCountOf(topic)?.value);
  const all = sumOf(topics, (topic) => Math.max(facts.partitionCountOf(topic)?.value ?? 0, byTopic.get(topic)?.length ?? 0));
  const value = lastKnown?.lag ?? lag;
  return {
    lag: {
      value,
      bound: known.some((each) => isCommitted(each) && logEndOf(facts, each.partition)?.asOf) ? 'lower' : undefined,
      partitions: { known: known.length, all: counts.includes(undefined) ? null : all },
      asOf: lastKnown?.time,
    },
    writtenSince: lag - value,
    seconds: lagSeconds !== null || (lagSecondsAtLeast ?? 0) >= 1 ? count(lagSecondsAtLeast, lagSeconds === null) : null,
    markers: lag === value ? (markers ?? 0) : 0,
  };
}

/** If a record was already in the log when that was first seen, its wait is only the time for which the capture watched it. */
export function isWaitOpen({ lag, seconds }: Lag): boolean {
  return seconds?.bound !== undefined && lag?.value !== 0 && !lag?.asOf;
}

function waitText(facts: PageFacts, item: Lag): Message | null {
  const { lag, seconds } = item;
  if (seconds === null || lag?.value === 0) return null;
  if (isWaitOpen(item)) return message`at least ${say.duration(seconds.value * 1000)}`;
  return quantityText(facts, seconds, (value) => (value < 1 ? literal('< 1 s') : say.duration(value * 1000)));
}

export function lagColumns<Item extends Lag>(facts: PageFacts, items: readonly Item[]): (Column<Item> | false)[] {
  const hasWaits = items.some(({ seconds }) => (seconds?.value ?? 0) >= 1);
  return [
    { ...quantityColumn(facts, 'lag', ({ lag }: Item) => lag), ifUnseen: 'the lag' },
    hasWaits && { heading: 'uncommitted for', of: (item) => waitText(facts, item), isNumber: true, isExtra: true },
    { heading: 'written since', of: ({ lag, writtenSince }) => (lag ? writtenSince : null), isRare: true },
  ];
}
