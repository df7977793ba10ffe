import { groupBy } from '../../../base/collections.ts';
import type { ConfigChange } from '../../../configs/levels/change.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import type { Resource } from '../../../protocol/decode/resources.ts';
import { apiNames } from '../../../protocol/schema/api-keys.ts';
import { configKey } from '../../../protocol/schema/config-keys.ts';
import { GROUP } from '../../../protocol/schema/enums.ts';
import { isAfter } from '../../../request/instants.ts';
import type { Server } from '../../../request/server.ts';
import { sharePartitionsOf } from '../../entities/consumers/shares.ts';
import { type Group, groupAt } from '../../entities/groups/groups.ts';
import { membersOf } from '../../entities/groups/memberships.ts';
import { type Member, NO_GENERATION } from '../../model/groups/members.ts';
import { type Model, memoized } from '../../model/model.ts';
import { secondsOf } from '../../model/statistics/series.ts';
import { absenceOf } from './presence.ts';

// Brokers accept every group config for every group. But each key is read only for one protocol, which its prefix names (`GroupConfig`).

export type GroupProtocol = NonNullable<Member['protocol']>;

const PROTOCOL_BY_PREFIX: ReadonlyMap<string, GroupProtocol> = new Map([
  ['consumer', 'consumer'],
  ['share', 'share'],
  ['streams', 'streams'],
  // `errors.deadletterqueue.*` (KIP-1191)
  ['errors', 'share'],
]);

const PROTOCOL_BY_DESCRIBE_API: ReadonlyMap<string | undefined, GroupProtocol> = new Map([
  ['DescribeGroups', 'classic'],
  ['ConsumerGroupDescribe', 'consumer'],
  ['ShareGroupDescribe', 'share'],
  ['StreamsGroupDescribe', 'streams'],
]);

export interface ProtocolMismatch {
  /** The protocol that the key is for. */
  readonly ofKey: GroupProtocol;
  /** The protocol of the members that the capture shows. During a migration, others may use the consumer protocol (KIP-848). */
  readonly ofMembers: GroupProtocol;
}

/**
 * Null unless the capture shows that a group's members ignore a config that the group had at the time `at`. An empty group can change its
 * protocol, so members that were gone by then don't count.
 */
export function protocolMismatchOf(
  model: Model,
  resource: Resource,
  key: string,
  server: Server,
  at: PacketPosition,
): ProtocolMismatch | null {
  if (resource.type !== GROUP || configKey(GROUP, key) === undefined) return null;

  const ofKey = PROTOCOL_BY_PREFIX.get(key.slice(0, key.indexOf('.')));
  const protocols = protocolsSince(model, groupAt(model, resource.name, server), server, at);
  const [ofMembers] = protocols;
  if (ofKey === undefined || !ofMembers || protocols.includes(ofKey) || protocols.includes(null)) return null;
  return { ofKey, ofMembers };
}

const sharePartitionsByGroup = memoized((model) => groupBy(sharePartitionsOf(model), ({ group }) => group));

/** The protocols of a group's members at or after a time. Null stands for a member of which the capture has only commits. */
function protocolsSince(model: Model, group: Group, server: Server, at: PacketPosition): (GroupProtocol | null)[] {
  // A client with the wrong protocol is refused, and never becomes a member.
  const wasAdmitted = ({ generation, request, end }: Member) => generation > NO_GENERATION && end?.request !== request;
  const isPresent = (member: Member) => isAfter(member.lastRequest.sentAt, at) || absenceOf(model, member, secondsOf(at)) === null;
  const protocols = membersOf(model, group)
    .filter((member) => wasAdmitted(member) && isPresent(member))
    .map(({ protocol }) => protocol);

  const sharePartitions = sharePartitionsByGroup(model).get(group) ?? [];
  if (sharePartitions.some(({ latestSession }) => latestSession && isAfter(latestSession.lastRequest.sentAt, at))) protocols.push('share');

  const description = model.groupDescriptions.of(group.id, server);
  if (description && description.members.length > 0 && isAfter(description.confirmedAt, at))
    protocols.push(PROTOCOL_BY_DESCRIBE_API.get(apiNames.get(description.request.apiKey)) ?? null);
  return protocols;
}

/** The same for the value that a change set, if no other change followed. */
export function protocolMismatchAfter(model: Model, { resource, key, server, to, next, notAfter }: ConfigChange): ProtocolMismatch | null {
  return to.isSet && next === null ? protocolMismatchOf(model, resource, key, server, notAfter) : null;
}
