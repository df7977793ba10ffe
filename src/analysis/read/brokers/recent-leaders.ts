import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { elapsed, isAfter } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Model } from '../../model/model.ts';
import type { LeaderSign } from '../../model/replication/leader-signs.ts';
import type { ReplicationState } from '../../model/replication/partition-states.ts';

/**
 * For this long after a response has told a client the leaders, they count as up to date. The time is limited because the client may learn
 * of a newer leader from a broker that isn't in the capture.
 */
const TRUSTED_LEADER_MILLIS = 30_000;

/** When the sender of a request was last told the leaders of partitions; null unless that was shortly before. */
export function recentLeaderUpdate({ client, server, sentAt }: RequestInfo, { servers, brokers }: Model): PacketPosition | null {
  const update = servers.leaderUpdates.get(client);
  if (update === undefined) return null;

  // If the update came from this server's own host, the capture may have been taken on that host. Such a capture lacks whatever the other
  // brokers told the client afterwards.
  const mayLackLaterUpdate = update.server.host === server.host && brokers.hasSeveralNodes;
  if (mayLackLaterUpdate) return null;

  const updateAgeMillis = elapsed(update.answeredAt, sentAt);
  return updateAgeMillis >= 0 && updateAgeMillis < TRUSTED_LEADER_MILLIS ? update.answeredAt : null;
}

/**
 * A partition's latest known leader; null if it has none, or if that leader was first seen after `at`. `signs` are the evidence about the
 * leader from messages that don't list the partition's whole state.
 */
export function leaderAsOf(at: PacketPosition, state: ReplicationState, signs: readonly LeaderSign[]): number | null {
  // An error response may have named a newer leader than the one in `state` (KIP-951).
  const namedLeader = signs.findLast((sign) => sign.kind === 'named');
  const isNewer = namedLeader !== undefined && namedLeader.leaderEpoch > state.leaderEpoch;

  const leader = isNewer ? namedLeader.leader : state.leader;
  const seenAt = isNewer ? namedLeader.firstRequest.answeredAt : state.since;
  return leader < 0 || isAfter(seenAt, at) ? null : leader;
}
