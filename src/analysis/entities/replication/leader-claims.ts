// Turns the evidence of a partition's leader into claims of the form "this broker was the leader at this time". There are two kinds:
//
// - A "listing" is a message with the partition's whole state, such as a Metadata response.
// - A "sign" shows only the leader. Either a message named it, or a broker served a request that only a leader serves.

import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { UNKNOWN_EPOCH } from '../../../protocol/schema/special-values.ts';
import { compareTimes } from '../../../request/instants.ts';
import type { Model } from '../../model/model.ts';
import type { LeaderSign, ServingPeriod } from '../../model/replication/leader-signs.ts';
import type { ListedState, ReplicationState } from '../../model/replication/partition-states.ts';
import { brokerAt, isAdvertised } from '../brokers/brokers.ts';

/** A partition's state with the source of its leader. A state from a sign has the replicas and the ISR of the last listing, or none. */
export interface LeaderState extends ReplicationState {
  /** Absent if a message listed the whole state. */
  readonly sign?: LeaderSign;
}

export function hasEpoch({ leaderEpoch }: ReplicationState): boolean {
  return leaderEpoch >= 0;
}

export function claimsInOrder(model: Model, listings: readonly ListedState[], signs: readonly LeaderSign[]): LeaderState[] {
  // Without an epoch, the last repetition of a listing is a claim too. If Metadata lists broker 1 at 0 s and again at 60 s, and broker 2
  // served requests at 30 s, only the repetition shows that broker 1 became the leader again.
  const repetitions = listings.filter((state) => !hasEpoch(state)).map((state) => ({ ...state, since: state.lastSeenAt }));
  const signClaims = signs.flatMap((sign) => claimsOf(model, sign));
  return [...listings, ...repetitions, ...signClaims].sort((one, other) => compareTimes(one.since, other.since));
}

/**
 * A message that names the leader is one claim. Any other sign is a period in which a broker served Produce requests (`acks=1`, `acks=all`)
 * or the fetches of a `follower`. Such a period is a claim at its start, and usually another at its end.
 */
function claimsOf(model: Model, sign: LeaderSign): LeaderState[] {
  const { server, sentAt, answeredAt } = sign.firstRequest;
  const claim = (leader: number, leaderEpoch: number, since: PacketPosition): LeaderState => {
    return { leader, leaderEpoch, isr: [], replicas: [], since, server, sign };
  };
  if (sign.kind === 'named') return [claim(sign.leader, sign.leaderEpoch, answeredAt)];

  const { nodeId } = brokerAt(model, server);
  if (nodeId === null || mayBeServedByProxy(model, sign)) return [];

  // A served request counts from when it was sent, since its response may come long after the broker has lost the partition.
  const claimAtStart = claim(nodeId, UNKNOWN_EPOCH, sentAt);
  // A leader that is cut off from its cluster goes on accepting acks=1, so the end of such a period proves nothing.
  if (sign.kind === 'acks=1') return [claimAtStart];
  return [claimAtStart, claim(nodeId, UNKNOWN_EPOCH, sign.last)];
}

/** A listener that no broker advertises, or that several do, may be a proxy that accepts records for any leader. */
function mayBeServedByProxy(model: Model, { kind, firstRequest: { server } }: ServingPeriod): boolean {
  if (kind === 'follower') return false;
  return !isAdvertised(model, server) || Boolean(model.bootstraps.sharedAddresses.get(server, server.address));
}
