import { elapsed } from '../../../../request/instants.ts';
import type { Section } from '../../../../wording/description.ts';
import { literal } from '../../../../wording/message.ts';
import type { Group } from '../../../entities/groups/groups.ts';
import { reachedSyncPhase } from '../../../inference/groups/join-phase.ts';
import { type Rebalance, rebalancesOf } from '../../../inference/groups/rebalances.ts';
import type { Member } from '../../../model/groups/members.ts';
import * as say from '../../../names/say.ts';
import { indexedLookup } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { listOf } from '../../shared/tables/cells.ts';
import { type Quantity, quantityColumn } from '../../shared/tables/quantity.ts';
import { table } from '../../shared/tables/table.ts';
import { prefixedWith } from '../../shared/tables/table-column.ts';
import { memberNames } from './member-cells.ts';

const rebalancesOfGroups = indexedLookup(
  ({ model }) => rebalancesOf(model),
  ({ group }) => [group],
);

export function rebalanceSection(facts: ScopeFacts, group: Group): Section {
  const rebalances = rebalancesOfGroups(facts, [group]).filter(({ first, last }) => facts.scope.overlapsWindow(first, last));
  const nameOf = memberNames(facts, facts.membersOf(group));
  const names = (members: readonly Member[]) => listOf(members.map(nameOf));

  return table(
    facts,
    'Rebalances',
    rebalances,
    [
      { heading: 'began', of: ({ first }) => facts.timeText(first) },
      { heading: 'generation', of: ({ generation }) => generation ?? literal('unfinished'), isNumber: true },
      quantityColumn(facts, 'took', durationOf, say.duration),
      { heading: 'members seen', of: ({ participants }) => participants.length },
      { heading: 'waited for', of: ({ lateMembers }) => names(lateMembers) },
      { heading: 'did not rejoin', of: ({ absentMembers }) => names(absentMembers) },
      {
        heading: 'session timeout',
        // The timeout of the first member that did not rejoin.
        of: ({ absentMembers: [member] }) => (member ? say.duration(member.assumedSessionTimeoutMillis) : null),
        isNumber: true,
        titleNoteIfAllEqual: prefixedWith('session timeout'),
      },
    ],
    // A long table keeps the slowest rebalances. The duration is NaN if the packets have no time.
    { weightOf: (rebalance) => durationOf(rebalance).value || 0 },
  );
}

/**
 * In milliseconds. It is exact only for a finished rebalance of the classic protocol. The newer protocols have no common SyncGroup, so a
 * member may get its partitions in a later heartbeat of the same epoch (KIP-848).
 */
function durationOf(rebalance: Rebalance): Quantity {
  return { value: elapsed(rebalance.first, rebalance.last), bound: reachedSyncPhase(rebalance) ? undefined : 'lower' };
}
