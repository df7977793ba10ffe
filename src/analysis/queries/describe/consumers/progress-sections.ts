// The states of groups. They begin a page, so that "Findings none" never stands above a group in trouble.

import { unique } from '../../../../base/collections.ts';
import type { Section } from '../../../../wording/description.ts';
import { type Message, message } from '../../../../wording/message.ts';
import type { Group } from '../../../entities/groups/groups.ts';
import type { Topic } from '../../../entities/topics/topics.ts';
import * as say from '../../../names/say.ts';
import { lagOver } from '../../shared/consumers/group-lag.ts';
import { progressText, ratesText } from '../../shared/consumers/progress-text.ts';
import { offsetsAbout } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { name } from '../../shared/tables/cells.ts';
import { quantityText } from '../../shared/tables/quantity.ts';
import { table } from '../../shared/tables/table.ts';
import type { Column } from '../../shared/tables/table-column.ts';

/** For a group's own page. */
export function progressSection(facts: ScopeFacts, group: Group): Section {
  return { title: 'Consumption', note: consumptionText(facts, group) };
}

/** For other pages: those of their groups that fall behind or make no progress, if any. A topic's page passes its `topic`. */
export function troubleSections(facts: ScopeFacts, groups: readonly Group[], topic?: Topic): Section[] {
  const groupsInTrouble = groups.filter((group) => facts.lag.isInTrouble(group, topic));
  if (groupsInTrouble.length === 0) return [];

  const columns: Column<Group>[] = [
    { heading: '', of: (group) => name('group', group.id), isName: true },
    { heading: '', of: (group) => consumptionText(facts, group) },
  ];
  return [table(facts, 'Groups that are behind', groupsInTrouble, columns, { prose: true, toneOf: () => 'notable' })];
}

/** `falls behind; offsets in partitions 0 and 1: nothing committed, 11/s written; lag ≥ 698` */
function consumptionText(facts: ScopeFacts, group: Group): Message {
  const progress = facts.lag.progressOf(group);
  return say.joined(
    '; ',
    progressText(progress),
    ratesText(facts, progress),
    facts.lag.mayBeInTrouble(group) && totalLagText(facts, group),
  );
}

function totalLagText(facts: ScopeFacts, group: Group): Message | null {
  const offsets = offsetsAbout(facts, [group]).filter(({ topic }) => facts.lag.subscribesTo(group, topic));
  const topics = unique(offsets, ({ topic }) => topic);
  const { lag } = lagOver(facts, offsets, topics);
  // A lower bound holds however many partitions it covers.
  const text = quantityText(facts, lag?.bound ? { ...lag, partitions: undefined } : lag);
  return text && message`lag ${text}`;
}
