import { groupBy } from '../../../base/collections.ts';
import { pluralize } from '../../../base/text/quantities.ts';
import type { PacketTime } from '../../../pipeline/capture/packet.ts';
import type { Band, Lane } from '../../../wording/report.ts';
import { memberships } from '../../entities/memberships.ts';
import { type Rebalance, rebalancesOf } from '../../inference/groups/rebalances.ts';
import type { Ending, Member } from '../../model/members.ts';
import { millisOf } from './axis.ts';
import { band, flattened, MIN_BAND_SHARE } from './bands.ts';
import type { ReportContext } from './context.ts';

const GROUP_LANES = 3;
const endingTexts: Readonly<Record<Ending, string>> = { left: 'member left', removed: 'member removed', fenced: 'member fenced' };

/** A lane for each group that a problem names, if it rebalanced or lost a member. */
export function groupLanes(context: ReportContext): Lane[] {
  const rebalances = groupBy(rebalancesOf(context.model), ({ group }) => group);
  const lanes = [...memberships(context.model).values()].flatMap(({ group, members }) => {
    const label = context.groupLabel(group);
    if (!context.isFeatured(label.subject)) return [];
    const lane = laneOf(context, rebalances.get(group) ?? [], members);
    return lane === null ? [] : { ...label, ...lane, weight: lane.bands.length };
  });
  return context.take(context.ranked(lanes), GROUP_LANES, 'group lane').map(({ weight, ...lane }) => lane);
}

function laneOf({ axis }: ReportContext, all: readonly Rebalance[], members: readonly Member[]): Pick<Lane, 'detail' | 'bands'> | null {
  const start = axis.millis[0] ?? 0;
  const end = axis.millis.at(-1) ?? 0;
  const leastMillis = MIN_BAND_SHARE * (end - start);
  const event = (tone: Band['tone'], text: string, first: PacketTime, last: PacketTime | null): Band[] => {
    const from = millisOf(first);
    if (from === null) return [];
    const to = Math.max(millisOf(last) ?? from, from + leastMillis);
    return from < end && to > start ? [band(tone, text, from, to)] : [];
  };
  const rebalances = all.flatMap(({ first, last }) => event('notice', 'rebalance', first, last));
  const endings = members.flatMap(({ end }) => (end === null ? [] : event('down', endingTexts[end.how], end.request.sentAt, null)));
  if (rebalances.length + endings.length === 0) return null;
  // Thousands of members may leave at once. Of those in one place, the last is drawn.
  const thinned = (events: readonly Band[]) => new Map(events.map((each) => [Math.floor(each.start / leastMillis), each])).values();
  return {
    detail: rebalances.length > 0 ? `${pluralize(rebalances.length, 'rebalance')} in total` : '',
    bands: flattened([...thinned(rebalances), ...thinned(endings)], band('original', '', start, end)),
  };
}
