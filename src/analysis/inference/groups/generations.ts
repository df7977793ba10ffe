import { groupBy, groupByFields, type NonEmpty } from '../../../base/collections.ts';
import { isAfter } from '../../../request/instants.ts';
import { brokerAt } from '../../entities/brokers/brokers.ts';
import { steadySince } from '../../model/groups/members.ts';
import { type Participant, PENDING_GENERATION } from '../../model/groups/participants.ts';
import type { Model } from '../../model/model.ts';

// A participant is one member in one generation, with its `join` and `sync` requests as far as the capture shows them.
// The generation of a JoinGroup that was never answered is PENDING_GENERATION.

/** Groups participants by coordinator, generation and leader. */
export function generationsOf(model: Model, participants: readonly Participant[]): NonEmpty<Participant>[] {
  const validParticipants = participants.filter((participant) => !hasAbandonedJoin(participant));
  const byCoordinator = groupBy(validParticipants, ({ request }) => brokerAt(model, request.server));
  return [...byCoordinator.values()]
    .flatMap((atCoordinator) => groupByFields(atCoordinator, ({ generation }) => generation))
    .flatMap(splitByLeader);
}

/** Whether a member no longer waits for its unanswered JoinGroup: it has since got a new generation or connection. */
function hasAbandonedJoin({ generation, member, join }: Participant): boolean {
  if (generation !== PENDING_GENERATION || member === undefined || join === undefined) return false;
  return isAfter(steadySince(member), join.sentAt);
}

/**
 * Separates rebalances that have the same generation number. A group that is deleted and created again restarts its numbers, but its leader
 * has another member id. Participants without a known leader are counted with the first leader.
 */
function splitByLeader(participants: readonly Participant[]): NonEmpty<Participant>[] {
  const firstLeaderId = participants.find(({ leaderId }) => leaderId)?.leaderId;
  return [...groupBy(participants, ({ leaderId }) => leaderId || firstLeaderId).values()];
}
