// In a classic rebalance, the leader computes the assignment after its JoinGroup, and sends it in a SyncGroup. A leader whose assignor
// throws an exception exits in between, and no broker returns an error.

import { groupBy, isNonEmpty, type NonEmpty, unique } from '../../../../base/collections.ts';
import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { elapsed, isAfter, isKnownBefore, spanOf } from '../../../../request/instants.ts';
import type { RequestInfo } from '../../../../request/request-info.ts';
import { type Message, message } from '../../../../wording/message.ts';
import { connectionOf } from '../../../entities/connections/connections.ts';
import type { Membership } from '../../../entities/groups/memberships.ts';
import type { Topic } from '../../../entities/topics/topics.ts';
import { type Finding, senderFields } from '../../../findings/rule.ts';
import { wouldShowTraffic } from '../../../inference/capture/coverage.ts';
import { slowRebalanceWaits } from '../../../inference/groups/rebalance-waits.ts';
import { type Rebalance, rebalancesOf } from '../../../inference/groups/rebalances.ts';
import { unevenRepartitioning } from '../../../inference/groups/repartitioning.ts';
import { isStreamsClient } from '../../../inference/groups/streams.ts';
import type { Member } from '../../../model/groups/members.ts';
import { type Model, memoized } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { groupFields } from '../../../wording/groups/group-findings.ts';
import { joinSentences } from '../../../wording/sentences.ts';

/** A consumer whose assignor has failed is closed within this time. This is a heuristic. */
const LEAVE_MILLIS = 3000;

/** A leader that went away between its JoinGroup and its SyncGroup. */
interface Departure {
  readonly rebalance: Rebalance;
  readonly join: RequestInfo;
  readonly at: PacketPosition;
  /** It sent a LeaveGroup, and didn't just close its connection. */
  readonly hasLeft: boolean;
}

const rebalancesByGroup = memoized((model) => groupBy(rebalancesOf(model), ({ group }) => group));

/** If other members waited long for such a leader, `rebalance-slow` reports it. */
const rebalancesWithWaitingMembers = memoized((model) => {
  const waits = slowRebalanceWaits(model).filter(({ reason }) => reason === 'leader-never-synced');
  return new Set(waits.map(({ rebalance }) => rebalance));
});

/** The finding about the leaders of a group that went away without SyncGroup; null if there were none. */
export function unsyncedLeaderFinding(model: Model, membership: Membership): Finding | null {
  const rebalances = rebalancesByGroup(model).get(membership.group) ?? [];
  const departures = rebalances.flatMap((rebalance) => departureIn(model, rebalance) ?? []);
  if (!isNonEmpty(departures)) return null;

  // A consumer that is stopped during its first join may wait for the response, and then leave.
  const mayBeOrderlyStop = departures.length === 1 && departures[0].hasLeft;
  return mayBeOrderlyStop ? null : findingOf(model, membership, departures, rebalances);
}

function departureIn(model: Model, rebalance: Rebalance): Departure | null {
  const { join, sync, member, isNew } = rebalance.leader ?? {};
  if (join === undefined || member === undefined || sync !== undefined) return null;
  if (member.generation !== rebalance.generation || member.lastRequest.endpoint !== join.endpoint) return null;

  const hasLeft = member.end?.how === 'left';
  // When a whole group is stopped, its members may become the leader in turn as they leave.
  if (hasLeft && !isNew) return null;

  const at = hasLeft ? leftRightAfter(join, member) : closedRightAfter(model, join, member);
  if (at === null || !isKnownBefore(join.answeredAt, at)) return null;

  if (!wouldShowTraffic(model, join, join.sentAt, at) || rebalancesWithWaitingMembers(model).has(rebalance)) return null;
  return { rebalance, join, at, hasLeft };
}

/** When a member left, unless it may have worked since its join. Its SyncGroup may then have been filtered out of the capture. */
function leftRightAfter(join: RequestInfo, { lastRequest, hasCommitted, fetchedAt }: Member): PacketPosition | null {
  // Until the leader has sent the assignment, the coordinator refuses commits with REBALANCE_IN_PROGRESS.
  const hasWorked = hasCommitted || isKnownBefore(join.answeredAt, fetchedAt);
  return !hasWorked && elapsed(join.answeredAt, lastRequest.sentAt) <= LEAVE_MILLIS ? lastRequest.sentAt : null;
}

/** When a member closed its connection, if the join was its last request. */
function closedRightAfter(model: Model, join: RequestInfo, { lastRequest }: Member): PacketPosition | null {
  if (isAfter(lastRequest.sentAt, join.sentAt)) return null;

  const connection = connectionOf(model, join);
  return connection?.outcome === 'closed-by-client' ? connection.ended : null;
}

function findingOf(model: Model, membership: Membership, departures: NonEmpty<Departure>, rebalances: readonly Rebalance[]): Finding {
  const { group } = membership;
  const [first] = departures;
  const last = departures.at(-1) ?? first;
  const clients = unique(departures, ({ join }) => join.client);
  const streamsTopics = isStreamsClient(last.join.client) ? unevenRepartitioning(model, last.rebalance) : [];

  const nextAssignment = rebalances
    .flatMap(({ participants }) => participants)
    .find(({ sync, assignment }) => sync !== undefined && assignment !== undefined && isAfter(sync.answeredAt, last.at))?.sync;
  const mayBeSingleStop = departures.length === 1 && nextAssignment !== undefined;
  const ending = last.hasLeft ? 'left the group' : 'closed its connection';
  const action = joinSentences(
    message`read the application's log for an exception at that time`,
    streamsTopics.length > 0 &&
      message`if it says that an internal topic has invalid partitions, stop all instances and run Kafka's application reset tool. That deletes the internal topics, with their state and unprocessed records`,
  );

  return {
    title: message`the leader of ${say.group(group)} ${last.hasLeft ? 'left' : 'disconnected'} without sending SyncGroup`,
    probableCause: message`the application failed or was stopped while it computed the assignment`,
    seen: [
      message`${say.client(last.join.client)} became the leader, and ${ending} ${say.duration(elapsed(last.join.answeredAt, last.at))} later`,
      joinSentences(
        departures.length > 1 && message`${departures.length} rebalances ended without the leader's SyncGroup`,
        streamsTopics.length > 0 && say.joined(', but ', ...streamsTopics.map(partitionCountPhrase)),
      ),
    ],
    impact: message`the rebalance did not complete, so it gave no member an assignment`,
    outcome: nextAssignment
      ? message`a later rebalance completed after ${say.duration(elapsed(last.at, nextAssignment.answeredAt))}`
      : message`the capture shows no later assignment`,
    action,
    followUp: action,
    about: { groups: [group], clients, topics: streamsTopics },
    count: departures.length,
    first: first.join.answeredAt,
    last: last.at,
    ...senderFields(last.join),
    ...groupFields(membership, first.join.sentAt),
    course: [{ first: first.at, last: last.at, count: departures.length, successes: nextAssignment ? spanOf([nextAssignment]) : null }],
    harm: mayBeSingleStop ? null : { kind: 'failed', count: departures.length },
    doubt: mayBeSingleStop ? message`it happened once, as when an instance is stopped during a deployment` : null,
    subjects: [group, ...clients],
  };
}

function partitionCountPhrase(topic: Topic): Message {
  return message`${say.topic(topic)} has ${say.pluralize(topic.partitionCount ?? 0, 'partition')}`;
}
