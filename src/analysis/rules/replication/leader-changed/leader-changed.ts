// A "move" is one partition's change of leader, or the loss of its leader. `move.to` is the state of the partition afterwards.

import { groupBy, groupByFields, type NonEmpty, unique } from '../../../../base/collections.ts';
import { topicMetadataApis } from '../../../../protocol/schema/api-keys.ts';
import { START_LAST_LEADER_FIRST } from '../../../../protocol/schema/error-table.ts';
import { spanOf } from '../../../../request/instants.ts';
import { message } from '../../../../wording/message.ts';
import { type Finding, type HarmDecision, type PartialFinding, type Rule, resourceFields } from '../../../findings/rule.ts';
import type { Outage } from '../../../inference/brokers/outages/outage.ts';
import { type LeaderMove, offlineFromTheStart } from '../../../inference/replication/leader-moves.ts';
import { causesOfMoves, type MoveCause } from '../../../inference/replication/move-causes.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { findingOfInitiallyOffline } from './initially-offline.ts';
import { describeNewLeaders, partitionNames } from './new-leaders.ts';
import { withMissingCoordinators } from './offline-coordinators.ts';
import { describeOffline, tenseOf } from './offline-partitions.ts';

/** `returned`: the leadership went back to a broker after its outage. */
type Variant = 'moved' | 'returned' | 'offline';

type Description = PartialFinding & Pick<Finding, 'about'> & HarmDecision;

export const leaderChanged: Rule = {
  code: 'leader-changed',
  docs: {
    title: 'Leader change or offline partition',
    what: 'Another broker became the leader of some partitions, or the partitions lost their leader and went offline.',
    causes: [
      "The old leader's broker stopped, froze, or lost contact with the controller.",
      'An operator or the controller elected the preferred leader, or a reassignment removed the old one.',
      'A partition is offline while none of its in-sync replicas is available.',
    ],
    routineWhen: 'Clients reach the new leader within seconds, as in a rolling restart or a reassignment.',
    action: message`If the change was not planned, read the old leader's log at that time. ${START_LAST_LEADER_FIRST}.`,
  },
  causedBy: ['broker-stopped', 'broker-unresponsive', 'connection-refused', 'cluster-changed', 'log-dir-offline'],
  *find(model) {
    const causes = causesOfMoves(model);
    for (const [cause, movesOfCause] of groupBy(causes.keys(), (move) => causes.get(move))) {
      for (const moves of groupByFields(movesOfCause, (move) => [variantOf(move, cause), move.oldLeader.clusterId]))
        yield findingOfMoves(model, moves, cause);
    }

    for (const periods of groupByFields(offlineFromTheStart(model), ({ partition }) => [partition.topic.clusterId]))
      yield findingOfInitiallyOffline(model, periods);
  },
};

function variantOf(move: LeaderMove, cause: MoveCause): Variant {
  if (move.newLeader === null) return 'offline';

  return isOutage(cause) && cause.nodeId === move.to.leader ? 'returned' : 'moved';
}

function isOutage(cause: MoveCause): cause is Outage {
  return cause !== undefined && 'nodeId' in cause;
}

function findingOfMoves(model: Model, moves: NonEmpty<LeaderMove>, cause: MoveCause): Finding {
  const variant = variantOf(moves[0], cause);
  const newStates = moves.map(({ to }) => to);
  // A new leader that no response listed was inferred from other requests, which the evidence must show too.
  const revealingApis = newStates.flatMap(({ sign }) => sign?.firstRequest.apiKey ?? []);

  const finding: Finding = {
    ...(variant === 'offline' ? describeLostLeaders(model, moves) : describeNewLeaders(moves, variant)),
    variant,
    count: moves.length,
    ...spanOf(newStates.map(({ since }) => since)),
    ...resourceFields(moves[0].partition.topic),
    evidence: { view: 'lines', apis: [...new Set([...topicMetadataApis, ...revealingApis])] },
    explainedBy: cause === undefined ? newStates : [cause],
  };
  return withMissingCoordinators(model, finding, newStates, tenseOf(model, moves));
}

function describeLostLeaders(model: Model, moves: NonEmpty<LeaderMove>): Description {
  const oldLeaders = unique(moves, ({ oldLeader }) => oldLeader);
  const offlineStates = moves.map(({ to }) => to);
  return {
    title: message`${partitionNames(moves)} went offline`,
    seen: [message`the last ${oldLeaders.length === 1 ? 'leader was' : 'leaders were'} ${say.brokers(oldLeaders)}`],
    ...describeOffline(model, moves, oldLeaders, offlineStates),
  };
}
