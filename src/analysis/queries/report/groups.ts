// A lane is a row of the report's timeline, and a band is a coloured period in it. A band's tone, such as `down`, selects its colour.

import { groupBy } from '../../../base/collections.ts';
import { pluralize } from '../../../base/text/quantities.ts';
import type { PacketTime } from '../../../pipeline/capture/packet.ts';
import type { Band, Lane, TimeSpan } from '../../../wording/report.ts';
import { memberships } from '../../entities/groups/memberships.ts';
import { type Rebalance, rebalancesOf } from '../../inference/groups/rebalances.ts';
import type { Ending, Member } from '../../model/groups/members.ts';
import { millisOf } from './axis.ts';
import { band, flattened, MIN_BAND_SHARE } from './bands.ts';
import type { ReportContext } from './context.ts';
import type { SubjectLabel } from './labels.ts';

const GROUP_LANES = 3;
const endingTexts: Readonly<Record<Ending, string>> = { left: 'member left', removed: 'member removed', fenced: 'member fenced' };

/** A row of the timeline for each group that a problem names, if it rebalanced or lost a member. */
export function groupLanes(context: ReportContext): Lane[] {
  const axisSpan = context.axis.span;
  const rebalancesByGroup = groupBy(rebalancesOf(context.model), ({ group }) => group);

  const candidates = [...memberships(context.model).values()].flatMap(({ group, members }) => {
    const label = context.groupLabel(group);
    if (axisSpan === null || !context.isFeatured(label.subject)) return [];

    const lane = laneOf(label, axisSpan, rebalancesByGroup.get(group) ?? [], members);
    return lane === null ? [] : [{ lane, subject: label.subject, weight: lane.bands.length }];
  });
  return context.takeAndCountOmitted(context.ranked(candidates), GROUP_LANES, 'group lane').map(({ lane }) => lane);
}

function laneOf(label: SubjectLabel, axisSpan: TimeSpan, rebalances: readonly Rebalance[], members: readonly Member[]): Lane | null {
  const minWidthMillis = MIN_BAND_SHARE * (axisSpan.end - axisSpan.start);
  const bandIfVisible = (tone: Band['tone'], text: string, first: PacketTime, last: PacketTime): Band[] => {
    const time = millisOf(first);
    if (time === null || time >= axisSpan.end) return [];

    // At the end of the axis, there must be room for a member's leaving and for the rebalance after it.
    const start = Math.min(time, axisSpan.end - 2 * minWidthMillis);
    const end = Math.max(start + ((millisOf(last) ?? time) - time), start + minWidthMillis);
    return end > axisSpan.start ? [band(tone, text, start, end)] : [];
  };

  const endings = members.flatMap(({ end }) => end ?? []);
  const endingBands = endings.flatMap(({ how, request }) => bandIfVisible('down', endingTexts[how], request.sentAt, request.sentAt));
  const rebalanceBands = rebalances.flatMap(({ first, last }) => bandIfVisible('notice', 'rebalance', first, last));
  if (rebalanceBands.length === 0 && endingBands.length === 0) return null;

  const background = band('original', '', axisSpan.start, axisSpan.end);
  const drawnEndings = flattened([...lastPerSlot(endingBands, minWidthMillis)], background).filter(({ text }) => text !== '');
  const layers = [...countableRebalances(rebalanceBands, drawnEndings, minWidthMillis), ...drawnEndings];
  return {
    ...label,
    detail: rebalanceBands.length > 0 ? `${pluralize(rebalanceBands.length, 'rebalance')} in total` : '',
    bands: flattened(layers, background, (layer) => layer),
  };
}

/**
 * Bands in which the reader can count the rebalances. A short one that a member's leaving would cover is drawn right after that, and those
 * that are too close together to tell apart share a band that says how many they are.
 */
function countableRebalances(rebalances: readonly Band[], endings: readonly Band[], minWidthMillis: number): Band[] {
  const runs: { start: number; end: number; count: number }[] = [];
  for (const rebalance of rebalances.toSorted((one, other) => one.start - other.start)) {
    const start = firstUncoveredTime(rebalance.start, endings);
    const end = Math.max(rebalance.end, start + minWidthMillis);
    const previous = runs.at(-1);
    if (previous !== undefined && start < previous.start + minWidthMillis) {
      previous.end = Math.max(previous.end, end);
      previous.count++;
    } else runs.push({ start, end, count: 1 });
  }

  return runs.map(({ start, end, count }, index) => {
    const text = count === 1 ? 'rebalance' : pluralize(count, 'rebalance');
    return band('notice', text, start, Math.min(end, runs[index + 1]?.start ?? end));
  });
}

/** `bands` are in order of time, and don't overlap. */
function firstUncoveredTime(from: number, bands: readonly Band[]): number {
  return bands.reduce((time, { start, end }) => (start <= time && time < end ? end : time), from);
}

/** Thousands of members may leave at once. Of the bands that start in the same slot of time, only the last is drawn. */
function lastPerSlot(bands: readonly Band[], slotMillis: number): Iterable<Band> {
  const bandBySlot = new Map<number, Band>();
  for (const each of bands) bandBySlot.set(Math.floor(each.start / slotMillis), each);
  return bandBySlot.values();
}
