import type { NonEmpty } from '../../../base/collections.ts';
import type { Instant } from '../../../contract/time.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { rebalanceApis } from '../../../protocol/schema/api-keys.ts';
import { elapsed, isAfter, spanOf } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { type Participant, PENDING_GENERATION } from '../../model/groups/participants.ts';
import type { Model } from '../../model/model.ts';
import { interruptionAfter } from '../capture/uncaptured-periods.ts';

// A participant is one member in one generation, with its `join` and `sync` requests as far as the capture shows them.
// A JoinGroup that was never answered has PENDING_GENERATION.

/** Requests within this time of each other count as simultaneous. */
export const SIMULTANEOUS_MILLIS = 1000;

/** A classic group has no members before this generation. */
export const FIRST_GENERATION = 1;

/** The first phase of a rebalance, in which the coordinator waits for the members to join. */
export interface JoinPhase {
  /** Null if the phase had not ended when capturing stopped. */
  readonly generation: number | null;
  readonly isClassic: boolean;
  readonly first: PacketPosition;
  /** When the coordinator stopped waiting for joins. */
  readonly joinPhaseEnd: Instant;
  /** The participants that joined before the phase ended. */
  readonly joiners: readonly Participant[];
  /** The last packet of their JoinGroup and SyncGroup exchanges. */
  readonly lastPacket: PacketPosition;
}

export function joinPhaseOf(model: Model, participants: NonEmpty<Participant>): JoinPhase {
  const [{ generation, request }] = participants;
  const isClassic = participants.every(isInClassicGroup);

  if (generation === PENDING_GENERATION) {
    const { first, last } = spanOf([request, ...joinsAndSyncsOf(participants)]);
    const joinPhaseEnd = interruptionAfter(model, request.server, last) ?? model.capture.end ?? last;
    return { isClassic, generation: null, joiners: participants, first, joinPhaseEnd, lastPacket: last };
  }
  if (!isClassic) {
    const { first, last } = spanOf([request, ...joinsAndSyncsOf(participants)]);
    return { isClassic, generation, joiners: participants, first, joinPhaseEnd: last, lastPacket: last };
  }

  // The coordinator answers all joins at once, so the response to the first participant ends the phase. A follower may repeat its JoinGroup
  // later and get the same generation, but the rebalance did not wait for that join.
  const joinedAt = request.answeredAt;
  const joiners = participants.filter(({ join }) => join === undefined || !isAfter(join.sentAt, joinedAt));
  const { first, last } = spanOf([request, ...joinsAndSyncsOf(joiners)]);
  return { isClassic, generation, joiners, first, joinPhaseEnd: joinedAt, lastPacket: last };
}

/**
 * Whether a classic rebalance got past its join phase. Only then has its leader been sent the list of all members, and only then does a
 * common SyncGroup follow.
 */
export function reachedSyncPhase({ isClassic, generation }: Pick<JoinPhase, 'isClassic' | 'generation'>): boolean {
  return isClassic && generation !== null;
}

function isInClassicGroup({ request, leaderId }: Participant): boolean {
  // A classic member of a consumer group also sends JoinGroup, but gets an empty leader id (KIP-848).
  return rebalanceApis.has(request.apiKey) && leaderId !== '';
}

function joinsAndSyncsOf(participants: readonly Participant[]): RequestInfo[] {
  return participants.flatMap(({ join, sync }) => [join, sync]).filter((request) => request !== undefined);
}

/** Whether the others waited for this participant's join or revocation. */
export function isLate(
  { join, isNew, revocationMillis = 0 }: Participant,
  { generation, isClassic, first, joinPhaseEnd }: JoinPhase,
): boolean {
  if (join === undefined || generation === null || isNew) return false;
  if (!isClassic) return revocationMillis >= SIMULTANEOUS_MILLIS;

  const cameAfterOthers = elapsed(first, join.sentAt) >= SIMULTANEOUS_MILLIS;
  const endedTheWait = elapsed(join.sentAt, joinPhaseEnd) < SIMULTANEOUS_MILLIS;
  return generation > FIRST_GENERATION && cameAfterOthers && endedTheWait;
}
