import { grouped, indexed, maxOf, type NonEmpty, unique } from '../../../base/collections.ts';
import { message } from '../../../contract/message.ts';
import { elapsed, isAfter, spanOf } from '../../../origin/instants.ts';
import { PROPAGATION_MILLIS } from '../../../origin/timings.ts';
import { apiKeysOf } from '../../../protocol/schema/api-keys.ts';
import { type Broker, isNeverListed } from '../../entities/brokers.ts';
import { failuresOf } from '../../entities/failures.ts';
import { aboutResource, type Finding, type Rule, type Sentences } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { coordinatedName, missingCoordinatorSentence } from '../../findings/wording/coordinators.ts';
import { missingCoordinator } from '../../inference/brokers/coordinators.ts';
import { type LeaderMove, leaderMoves, offlineFromTheStart } from '../../inference/brokers/leader-moves.ts';
import { outageBehind } from '../../inference/brokers/outages.ts';
import { adminOperations } from '../../inference/requests/operations.ts';
import { type Cluster, derived } from '../../model/cluster.ts';
import type { PartitionState } from '../../model/topics.ts';

const listingApis = apiKeysOf('Metadata', 'DescribeTopicPartitions');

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
    action: "If the change was not planned, read the old leader's log at that time.",
  },
  causedBy: ['broker-stopped', 'broker-unresponsive', 'connection-refused', 'cluster-changed', 'log-dir-offline'],
  *find(cluster) {
    const planned = indexed(adminOperations(cluster), (each) =>
      each.kind === 'reassigned' || each.kind === 'preferred-election' ? each.topic : null,
    );
    /** The outage, or the position of the admin request, that explains a move. */
    const causeOf = ({ partition, from, to }: LeaderMove) => {
      const outage = outageBehind(cluster, from.leader, to);
      const requested = planned.get(partition.topic)?.findLast(({ origin }) => isAfter(to.since, origin.first))?.origin.first;
      // An outage that began after the move doesn't explain it, if an operator had just asked for the move.
      if (outage && requested && isAfter(outage.first, to.since) && elapsed(requested, to.since) < PROPAGATION_MILLIS) return requested;
      return outage ?? requested ?? outageBehind(cluster, to.leader, to);
    };
    for (const [cause, all] of indexed(leaderMoves(cluster), causeOf)) {
      const failedNodeId = cause !== undefined && 'nodeId' in cause ? cause.nodeId : undefined;
      for (const group of grouped(all, ({ to, oldLeader }) => [to.leader < 0, to.leader === failedNodeId, oldLeader.clusterId])) {
        const shownBy = group.flatMap(({ to }) => to.sign?.first.apiKey ?? []);
        const finding: Finding = {
          ...describe(cluster, group),
          count: group.length,
          ...spanOf(group.map(({ to }) => to.since)),
          ...aboutResource(group[0].partition.topic),
          evidence: { view: 'lines', apis: [...new Set([...listingApis, ...shownBy])] },
          explainedBy: cause === undefined ? group.map(({ to }) => to) : [cause],
        };
        yield withCoordinators(
          cluster,
          finding,
          group.map(({ to }) => to),
        );
      }
    }
    for (const group of grouped(offlineFromTheStart(cluster), ({ partition }) => [partition.topic.clusterId])) {
      const replicas = [...new Set(group.flatMap((each) => each.replicas))];
      const partitions = unique(group, ({ partition }) => partition);
      const where = message`${partitions.length === 1 ? 'its' : 'their'} ${say.plural(replicas.length, 'replica')} ${replicas.length === 1 ? 'is' : 'are'} on ${say.brokers(replicas)}`;
      const unlisted = replicas.filter((broker) => isNeverListed(cluster, broker));
      const absence =
        unlisted.length > 0 &&
        message`no Metadata response lists ${say.brokers(unlisted)}, so ${unlisted.length === 1 ? 'it is' : 'they are'} down or fenced`;
      const outages = group.flatMap(({ state }) => state.replicas.flatMap((nodeId) => outageBehind(cluster, nodeId, state) ?? []));
      const states = group.map(({ state }) => state);
      const finding: Finding = {
        ...describeOffline(cluster, group, replicas, where, absence),
        title: message`${say.partitions(partitions)} ${partitions.length === 1 ? 'was' : 'were'} offline`,
        count: group.length,
        ...spanOf(group.map(({ first }) => first)),
        ...aboutResource(group[0].partition.topic),
        evidence: { view: 'lines', apis: listingApis },
        explainedBy: [...outages, ...states],
      };
      yield withCoordinators(cluster, finding, states);
    }
  },
};

const missingCoordinators = derived((cluster) =>
  indexed(
    failuresOf(cluster).flatMap((failure) => missingCoordinator(cluster, failure) ?? []),
    ({ state }) => state,
  ),
);

/** Adds the groups and transactional ids that had no coordinator in these states. Their errors become symptoms. */
function withCoordinators(cluster: Cluster, finding: Finding, states: readonly PartitionState[]): Finding {
  const missing = states.flatMap((state) => missingCoordinators(cluster).get(state) ?? []);
  const distinct = grouped(missing, coordinatedName).map(([each]) => each);
  const [first, ...others] = distinct;
  if (first === undefined) return finding;
  return {
    ...finding,
    title: message`${finding.title}, so ${coordinatedName(first)}${others.length > 0 ? message` and ${others.length} more` : ''} had no coordinator`,
    text: [
      ...finding.text,
      missingCoordinatorSentence(first),
      others.length > 0 &&
        message`the ${say.plural(others.length, 'partition')} of ${say.listed(others.map(coordinatedName))} ${others.length === 1 ? 'was' : 'were'} offline too`,
    ],
    subjects: missing.map(({ failure }) => failure),
  };
}

/** Either all of `moves` end with a leader, or none does. */
function describe(cluster: Cluster, moves: NonEmpty<LeaderMove>): Pick<Finding, 'title' | 'text' | 'about' | 'harm'> {
  const partitions = unique(moves, ({ partition }) => partition);
  const topics = unique(partitions, ({ topic }) => topic);
  const oldLeaders = unique(moves, ({ oldLeader }) => oldLeader);
  const which = say.partitions(partitions);
  const newLeaders = unique(moves, ({ newLeader }) => newLeader).filter((broker) => broker !== null);
  if (newLeaders.length > 0) {
    return {
      // A capture rarely shows the leaders of all topics, both before and after a change.
      title: message`${topics.length > 1 ? 'at least ' : ''}${which} got a new leader`,
      text: [message`the leadership of ${which} moved from ${say.brokers(oldLeaders)} to ${say.brokers(newLeaders)}`],
      about: { brokers: [...oldLeaders, ...newLeaders], topics },
    };
  }
  const lastLeaders = message`the last ${oldLeaders.length === 1 ? 'leader was' : 'leaders were'} ${say.brokers(oldLeaders)}`;
  return { title: message`${which} went offline`, ...describeOffline(cluster, moves, oldLeaders, lastLeaders) };
}

function describeOffline(
  cluster: Cluster,
  periods: readonly Pick<LeaderMove, 'partition' | 'first' | 'back'>[],
  brokers: readonly Broker[],
  ...whichBrokers: Sentences
): Pick<Finding, 'text' | 'about' | 'harm'> {
  const partitions = unique(periods, ({ partition }) => partition);
  const millis = maxOf(periods, ({ first, back }) => elapsed(first, back ?? cluster.capture.end));
  const which = say.partitions(partitions);
  return {
    text: [
      message`${which} had no leader`,
      ...whichBrokers,
      periods.every(({ back }) => back !== undefined) &&
        message`the capture shows a leader again ${periods.length === 1 ? 'after' : 'within'} ${say.duration(millis)}`,
    ],
    about: { brokers, topics: unique(partitions, ({ topic }) => topic) },
    harm: { kind: 'blocked', clients: 1, millis, effect: message`${which} went offline and had no leader` },
  };
}
