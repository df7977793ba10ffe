import { crc32c } from '../../base/wire/crc32c.ts';
import { addressOf } from '../../contract/address.ts';
import { type Decoded, Word } from '../../protocol/decode/decoded.ts';
import { type Bodies, entryOf } from '../../protocol/decode/views.ts';
import type { DescribedMember } from '../model/group-descriptions.ts';
import type { Model } from '../model/model.ts';
import { assignmentIn, embedded } from './groups.ts';
import type { Handler, ReadExchange } from './handler.ts';
import { partitionsOfTasks, subtopologyOf } from './heartbeats.ts';

type DescribeApi = 'DescribeGroups' | `${'Consumer' | 'Share' | 'Streams'}GroupDescribe`;
type Described<Api extends DescribeApi> = Bodies[`${Api}Response`]['groups'][number];

/** The members that coordinators list for admin tools and lag exporters. */
export const groupDescriptions: Handler = {
  DescribeGroups(exchange, model) {
    for (const group of exchange.responseBody?.groups ?? []) readGroup(exchange, model, group, () => classicMembers(group));
  },
  ConsumerGroupDescribe: readSubscribers,
  ShareGroupDescribe: readSubscribers,
  StreamsGroupDescribe(exchange, model) {
    for (const group of exchange.responseBody?.groups ?? [])
      readGroup(exchange, model, group, () => streamsMembers(exchange, model, group));
  },
};

function readSubscribers(exchange: ReadExchange<'ConsumerGroupDescribe' | 'ShareGroupDescribe'>, model: Model): void {
  for (const group of exchange.responseBody?.groups ?? []) readGroup(exchange, model, group, () => subscribers(group));
}

/** A lag exporter describes all groups every few seconds, so the members are read only if the group's bytes have changed. */
function readGroup(
  { request, decoded }: ReadExchange<DescribeApi>,
  { groupDescriptions: descriptions }: Model,
  group: Described<DescribeApi>,
  readMembers: () => DescribedMember[],
): void {
  // Before version 6, DescribeGroups has the state Dead in place of GROUP_ID_NOT_FOUND, also for a live group that isn't a classic one
  // (`GroupMetadataManager.describeGroups`).
  if (group.errorCode !== 0 || group.groupState === 'Dead' || decoded.response === null) return;
  const { groupId } = group;
  const checksum = checksumOf(decoded.response, entryOf(group));
  const known = descriptions.of(groupId, request.server);
  if (known?.checksum === checksum) known.confirmed = request.answeredAt;
  else
    descriptions.described({ groupId, state: group.groupState, members: readMembers(), request, confirmed: request.answeredAt, checksum });
}

function checksumOf({ bytes, origin, tape }: Decoded, entry: number): number {
  return crc32c(bytes, origin + (tape[entry + Word.start] as number), origin + (tape[entry + Word.end] as number));
}

/** Unless the group is stable, the coordinator sends no bytes for subscriptions and assignments (`GroupMetadataManager.describeGroups`). */
function classicMembers({ groupState, protocolType, members }: Described<'DescribeGroups'>): DescribedMember[] {
  const hasTopics = groupState === 'Stable' && protocolType === 'consumer';
  return members.map((member) => ({
    ...identityOf(member, member.groupInstanceId),
    topics: hasTopics ? embedded('ConsumerProtocolSubscription', member.memberMetadata)?.topics : undefined,
    assignment: hasTopics ? assignmentIn(member.memberAssignment) : undefined,
  }));
}

function subscribers({ members }: Described<'ConsumerGroupDescribe' | 'ShareGroupDescribe'>): DescribedMember[] {
  return members.map((member) => {
    const { instanceId, subscribedTopicRegex: pattern } = 'instanceId' in member ? member : {};
    const topics = member.subscribedTopicNames;
    return {
      ...identityOf(member, instanceId),
      // With a pattern, an empty list of names doesn't mean that the member subscribes to nothing.
      topics: pattern && topics.length === 0 ? undefined : topics,
      pattern: pattern || undefined,
      assignment: member.assignment.topicPartitions.map(({ topicName, topicId, partitions }) => ({
        topic: topicName || topicId,
        partitions,
      })),
    };
  });
}

/** All members of a Streams group read the sources of its topology. */
function streamsMembers({ request }: ReadExchange<DescribeApi>, model: Model, group: Described<'StreamsGroupDescribe'>): DescribedMember[] {
  const { groupId } = group;
  const { topologies } = model.groups;
  const topology = group.topology?.subtopologies?.map(subtopologyOf);
  // Only heartbeats have the patterns of a topology.
  const hasPatterns = topologies.get(request.server, groupId)?.some(({ patterns }) => patterns.length > 0);
  if (topology && !hasPatterns) topologies.set(request.server, groupId, topology);
  const topics = topology?.flatMap(({ sources }) => sources);
  return group.members.map((member) => ({
    ...identityOf(member, member.instanceId),
    topics,
    assignment: partitionsOfTasks(model, request, groupId, member.assignment.activeTasks),
  }));
}

function identityOf({ memberId, clientId, clientHost }: Described<DescribeApi>['members'][number], instanceId: string | null = null) {
  return { memberId, instanceId, clientId, host: addressIn(clientHost) };
}

/** Kafka formats the host with `InetAddress.toString`, which doesn't shorten IPv6 addresses: `/10.0.0.8`, `/fe80:0:0:0:0:0:0:18%2`. */
function addressIn(clientHost: string): string {
  const address = clientHost.slice(clientHost.lastIndexOf('/') + 1);
  const groups = /^(?:[\da-f]{1,4}:){7}[\da-f]{1,4}(?=$|%)/.exec(address)?.[0].split(':');
  return groups ? addressOf(Buffer.from(groups.map((group) => group.padStart(4, '0')).join(''), 'hex')) : address;
}
