// A "move" is one partition's change of leader.

import { groupBy, type NonEmpty, unique } from '../../../../base/collections.ts';
import { type Message, message } from '../../../../wording/message.ts';
import type { Finding, PartialNotice } from '../../../findings/rule.ts';
import type { LeaderMove } from '../../../inference/replication/leader-moves.ts';
import * as say from '../../../names/say.ts';

/** The moves of further old leaders share one sentence. */
const MAX_OLD_LEADERS = 3;

export function describeNewLeaders(moves: NonEmpty<LeaderMove>, variant: 'moved' | 'returned'): PartialNotice & Pick<Finding, 'about'> {
  const topics = unique(moves, ({ partition }) => partition.topic);
  const oldLeaders = unique(moves, ({ oldLeader }) => oldLeader);
  const newLeaders = unique(moves, ({ newLeader }) => newLeader).filter((broker) => broker !== null);

  // A capture rarely shows the leaders of all topics, both before and after a change.
  const partitions = say.atLeastIf(topics.length > 1, partitionNames(moves));
  const [firstSentence, secondSentence, ...otherSentences] = moveSentences(moves);
  return {
    title:
      variant === 'returned' ? message`${partitions} moved back to ${say.brokers(newLeaders)}` : message`${partitions} got a new leader`,
    // `seen` holds at most two sentences.
    seen: [firstSentence, secondSentence],
    more: otherSentences,
    about: { brokers: [...oldLeaders, ...newLeaders], topics },
  };
}

/**
 * Usually one sentence for all moves. If a broker both gave up and took over leaderships, that sentence would read "from brokers 1 and 2 to
 * brokers 1 and 2", so each old leader gets a sentence of its own.
 */
function moveSentences(moves: NonEmpty<LeaderMove>): Message[] {
  const newLeaders = new Set(moves.map(({ newLeader }) => newLeader));
  const isSwap = moves.some(({ oldLeader }) => newLeaders.has(oldLeader));
  if (!isSwap) return [moveSentence(moves)];

  const movesByOldLeader = [...groupBy(moves, ({ oldLeader }) => oldLeader).values()];
  const surplusGroups = movesByOldLeader.slice(MAX_OLD_LEADERS);
  const isWorthSummingUp = surplusGroups.length > 1;
  if (!isWorthSummingUp) return movesByOldLeader.map(moveSentence);

  const otherMoves = surplusGroups.flat();
  const otherLeaders = say.brokers(otherMoves.map(({ oldLeader }) => oldLeader));
  return [
    ...movesByOldLeader.slice(0, MAX_OLD_LEADERS).map(moveSentence),
    message`${otherLeaders} gave up the leadership of ${partitionNames(otherMoves)}`,
  ];
}

function moveSentence(moves: readonly LeaderMove[]): Message {
  const oldLeaders = say.brokers(moves.map(({ oldLeader }) => oldLeader));
  const newLeaders = say.brokers(moves.flatMap(({ newLeader }) => newLeader ?? []));
  return message`the leadership of ${partitionNames(moves)} moved from ${oldLeaders} to ${newLeaders}`;
}

export function partitionNames(moves: readonly LeaderMove[]): Message {
  return say.partitions(moves.map(({ partition }) => partition));
}
