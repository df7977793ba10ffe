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
    const start = millisOf(first);
    if (start === null) return [];

    const end = Math.max(millisOf(last) ?? start, start + minWidthMillis);
    const overlapsAxis = start < axisSpan.end && end > axisSpan.start;
    return overlapsAxis ? [band(tone, text, start, end)] : [];
  };

  const endings = members.flatMap(({ end }) => end ?? []);
  const endingBands = endings.flatMap(({ how, request }) => bandIfVisible('down', endingTexts[how], request.sentAt, request.sentAt));
  const rebalanceBands = rebalances.flatMap(({ first, last }) => bandIfVisible('notice', 'rebalance', first, last));
  if (rebalanceBands.length === 0 && endingBands.length === 0) return null;

  const background = band('original', '', axisSpan.start, axisSpan.end);
  const layers = [...lastPerSlot(rebalanceBands, minWidthMillis), ...lastPerSlot(endingBands, minWidthMillis)];
  return {
    ...label,
    detail: rebalanceBands.length > 0 ? `${pluralize(rebalanceBands.length, 'rebalance')} in total` : '',
    bands: flattened(layers, background),
  };
}

/** Thousands of members may leave at once. Of the bands that start in the same slot of time, only the last is drawn. */
function lastPerSlot(bands: readonly Band[], slotMillis: number): Iterable<Band> {
  const bandBySlot = new Map<number, Band>();
  for (const each of bands) bandBySlot.set(Math.floor(each.start / slotMillis), each);
  return bandBySlot.values();
}
