import { groupByFields } from '../../../../base/collections.ts';
import type { Section } from '../../../../wording/description.ts';
import { literal } from '../../../../wording/message.ts';
import type { Topic } from '../../../entities/topics/topics.ts';
import { leaderMoves } from '../../../inference/replication/leader-moves.ts';
import * as say from '../../../names/say.ts';
import { indexedLookup } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { numberList, offsetCell } from '../../shared/tables/cells.ts';
import { table } from '../../shared/tables/table.ts';

export const leaderMovesOfTopics = indexedLookup(
  ({ model, scope }) => leaderMoves(model).filter(({ first }) => scope.isInWindow(first)),
  ({ partition }) => [partition.topic],
);

/** Partitions share a row if their leaders changed in the same way at the same time. */
export function leaderChangeSection(facts: ScopeFacts, topic: Topic): Section {
  const moves = leaderMovesOfTopics(facts, [topic]);
  return table(
    facts,
    'Leader changes',
    groupByFields(moves, ({ first, from, to }) => [facts.timeText(first), from.leader, to.leader, to.leaderEpoch]),
    [
      { heading: 'first seen', of: ([{ first }]) => facts.timeText(first) },
      { heading: 'partition', of: (equalMoves) => numberList(equalMoves.map(({ partition }) => partition.index)) },
      { heading: 'from', of: ([{ oldLeader }]) => say.broker(oldLeader) },
      { heading: 'to', of: ([{ newLeader }]) => (newLeader ? say.broker(newLeader) : literal('no leader')) },
      { heading: 'leader epoch', of: ([{ to }]) => offsetCell(to.leaderEpoch), isNumber: true },
    ],
  );
}
