// Reconstructs who led a partition over time, from two kinds of evidence:
//
// - A "listing" is a message with the partition's whole state, such as a Metadata response.
// - A "sign" shows only the leader. Either a message named it, or a broker served a request that only a leader serves.
//
// Each piece of evidence is a claim that some broker was the leader at some time. Claims can contradict each other, because a broker may
// have stale metadata. So they are replayed in order of time, and each one either replaces the current state or is ignored.

import { UNKNOWN_EPOCH } from '../../../protocol/schema/special-values.ts';
import { isBefore } from '../../../request/instants.ts';
import type { Model } from '../../model/model.ts';
import type { LeaderSign } from '../../model/replication/leader-signs.ts';
import type { ListedState } from '../../model/replication/partition-states.ts';
import { claimsInOrder, hasEpoch, type LeaderState } from './leader-claims.ts';
import { type Replay, replacesState } from './leader-conflicts.ts';

/** Merges the listed states of a partition with the signs of its leader, in order of time. */
export function leaderStates(model: Model, listings: readonly ListedState[], signs: readonly LeaderSign[]): readonly LeaderState[] {
  if (signs.length === 0) return listings;

  const listingsWithEpoch = listings.filter(hasEpoch);
  const replay: Replay = {
    epochListedUntil: new Map(listingsWithEpoch.map(({ leaderEpoch, lastSeenAt }) => [leaderEpoch, lastSeenAt])),
    servedUntil: new Map(),
    pastLeaders: new Set(),
    highestEpoch: UNKNOWN_EPOCH,
  };

  const states: LeaderState[] = [];
  for (const claim of claimsInOrder(model, listings, signs)) {
    extendServedUntil(replay, claim);
    const current = states.at(-1);
    if (current !== undefined && !replacesState(claim, current, replay)) continue;

    // A sign shows only the leader, so the ISR and the replicas stay as they were.
    states.push(claim.sign && current ? { ...claim, isr: current.isr, replicas: current.replicas } : claim);
    replay.pastLeaders.add(claim.leader);
    replay.highestEpoch = Math.max(replay.highestEpoch, claim.leaderEpoch);
  }
  return states;
}

function extendServedUntil({ servedUntil }: Replay, { leader, sign }: LeaderState): void {
  if (sign === undefined || sign.kind === 'named') return;

  const previousEnd = servedUntil.get(leader);
  if (previousEnd !== undefined && isBefore(sign.last, previousEnd)) return;
  servedUntil.set(leader, sign.last);
}
