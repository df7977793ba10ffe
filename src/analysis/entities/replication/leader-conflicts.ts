// Decides whether to believe a claim that a broker leads a partition, given the claims that were accepted before it.
//
// A claim comes from a "listing" of the partition's whole state, as in Metadata, or from a "sign", which shows only the leader: a message
// named it, or it served requests that only a leader serves. STALE_MILLIS (2 s) is how long a broker may need to learn of a change.

import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { elapsed } from '../../../request/instants.ts';
import { type ServingPeriod, STALE_MILLIS } from '../../model/replication/leader-signs.ts';
import { hasEpoch, type LeaderState } from './leader-claims.ts';

/** What is known while the claims are replayed in order of time. */
export interface Replay {
  /** When each leader epoch was last listed in the whole capture. */
  readonly epochListedUntil: ReadonlyMap<number, PacketPosition>;
  /** By node id, the end of the latest period in which that broker served requests, among the periods that have begun so far. */
  readonly servedUntil: Map<number, PacketPosition>;
  /** The leaders and the highest leader epoch of the claims that were accepted so far. */
  readonly pastLeaders: Set<number>;
  highestEpoch: number;
}

/** Whether a claim is accepted as the partition's next state. */
export function replacesState(claim: LeaderState, current: LeaderState, replay: Replay): boolean {
  const { sign } = claim;
  const isListing = sign === undefined;
  if (isListing) return isListingAccepted(claim, current, replay);
  if (hasEpoch(claim)) return claim.leaderEpoch > replay.highestEpoch;

  // A sign without an epoch matters only if it shows a new leader. A message that names the leader needs no further proof.
  if (claim.leader === current.leader) return false;
  if (sign.kind === 'named') return true;
  return provesTakeover(sign, claim, current, replay);
}

/** Whether the requests that a broker served prove that it has taken over from the current leader. */
function provesTakeover(period: ServingPeriod, claim: LeaderState, current: LeaderState, replay: Replay): boolean {
  if (isConfirmedLater(current, claim.since, replay)) return false;
  if (isBacklog(period)) return false;

  // A clean election doesn't choose a broker outside the ISR, so such a broker is more likely a former leader than the next one.
  const isOutsideIsr = current.isr.length > 0 && !current.isr.includes(claim.leader);
  const mayBeFormerLeader = replay.pastLeaders.has(claim.leader) || isOutsideIsr;
  if (mayBeFormerLeader && mayBeUnawareOfSuccessor(period, current)) return false;
  return true;
}

function isListingAccepted(listing: LeaderState, current: LeaderState, { highestEpoch }: Replay): boolean {
  if (listing.leader === current.leader) return true;

  const hasOutdatedEpoch = hasEpoch(listing) && listing.leaderEpoch < highestEpoch;
  if (hasOutdatedEpoch) return false;

  // Listings were already checked against each other while the capture was read.
  const isCurrentFromListing = current.sign === undefined;
  if (isCurrentFromListing) return true;

  // The listing contradicts a sign. To win, it needs a new epoch or, if it has no epoch, must come too late to be stale metadata.
  if (hasEpoch(listing)) return listing.leaderEpoch > highestEpoch;
  const mayBeStale = elapsed(current.since, listing.since) < STALE_MILLIS;
  return !mayBeStale;
}

/** Whether a state's epoch was still listed, or its leader still served requests, well after `at`. */
function isConfirmedLater({ leader, leaderEpoch }: LeaderState, at: PacketPosition, replay: Replay): boolean {
  const isWellAfter = (time: PacketPosition | undefined) => time !== undefined && elapsed(at, time) > STALE_MILLIS;
  return isWellAfter(replay.epochListedUntil.get(leaderEpoch)) || isWellAfter(replay.servedUntil.get(leader));
}

/** Whether the server only responded late to requests that had queued up, as after a freeze that began before the capture. */
function isBacklog({ firstRequest, last }: ServingPeriod): boolean {
  const isFirstResponseLate = elapsed(firstRequest.sentAt, firstRequest.answeredAt) > STALE_MILLIS;
  const endsSoonAfterFirstResponse = elapsed(firstRequest.answeredAt, last) < STALE_MILLIS;
  return isFirstResponseLate && endsSoonAfterFirstResponse;
}

/** Whether a former leader may have served these requests before it learned of its successor. */
function mayBeUnawareOfSuccessor({ kind, firstRequest, last }: ServingPeriod, successor: LeaderState): boolean {
  // For acks=1, measure from the first response: after a freeze, a broker acknowledges queued requests however long ago it was replaced.
  if (kind === 'acks=1') return elapsed(firstRequest.answeredAt, last) < STALE_MILLIS;
  return elapsed(successor.since, last) < STALE_MILLIS;
}
