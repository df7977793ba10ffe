import { isoTime } from '../../../../contract/time.ts';
import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { isAfter } from '../../../../request/instants.ts';
import { type Message, message } from '../../../../wording/message.ts';
import type { Partition } from '../../../entities/topics/topics.ts';
import { isLogEndOld } from '../../../inference/consumers/lag/log-end-age.ts';
import type { Gauge } from '../../../model/statistics/gauge.ts';
import { secondsAt } from '../../../model/statistics/series.ts';
import type { ScopeFacts } from '../scope-facts.ts';
import { offsetCell } from '../tables/cells.ts';
import { type Quantity, quantityText } from '../tables/quantity.ts';

// The offsets of a partition at the start and the end of a time window, each with its certainty.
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

  const isOutOfDate = isLogEndOld(facts.model, log, secondsAt(facts.end)) || isBelowLaterCommit(value, lastSeenAt, committed);
  return { value, asOf: isOutOfDate ? isoTime(lastSeenAt) : null };
}

function isBelowLaterCommit(offset: number, seenAt: PacketPosition, committed: Gauge | undefined): boolean {
  if (committed === undefined || committed.lastSeenAt === null) return false;
  return offset < (committed.value ?? 0) && isAfter(committed.lastSeenAt, seenAt);
}

/** An offset at the start of the time window, or else when it was first seen. */
export function firstValueOf({ scope }: ScopeFacts, gauge: Gauge | undefined): Quantity | null {
  if (gauge === undefined) return null;

  const start = secondsAt(scope.span.start);
  const point = gauge.points().findLast(({ time }) => time <= start) ?? gauge.first;
  if (!point) return null;

  // A long series keeps only some of its points. If it kept offset 100 before the start and 200 after it, only "at least 100" is certain.
  const interpolatedAtStart = gauge.at(start) ?? 0;
  const mayHaveRisen = interpolatedAtStart > point.value;
  return { value: point.value, bound: mayHaveRisen ? 'lower' : undefined };
}

/** `23 → 149`; one offset if it didn't move. */
export function offsetMove(facts: ScopeFacts, first: Quantity | null, last: Quantity | null): Message | null {
  const from = quantityText(facts, first, offsetCell);
  const to = quantityText(facts, last, offsetCell);
  if (to === null) return null;

  const hasMoved = from !== null && first?.value !== last?.value;
  return hasMoved ? message`${from} → ${to}` : to;
}
