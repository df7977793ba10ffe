import { crc32c } from '../../../base/wire/crc32c.ts';
import { addressOf } from '../../../contract/address.ts';
import { type Decoded, Word } from '../../../protocol/decode/decoded.ts';
import { type Bodies, entryOf } from '../../../protocol/decode/views.ts';
import type { DescribedMember } from '../../model/groups/group-descriptions.ts';
import type { Model } from '../../model/model.ts';
import type { Handler, ReadExchange } from '../handler.ts';
import { assignmentIn, subscribedTopicsIn } from './consumer-protocol.ts';
import { partitionsOfTasks, subtopologyOf } from './streams-tasks.ts';

/** An IPv6 address with all eight groups, which a zone such as `%2` may follow. */
const FULL_IPV6_ADDRESS = /^(?:[\da-f]{1,4}:){7}[\da-f]{1,4}(?=$|%)/;

type DescribeApi = 'DescribeGroups' | `${'Consumer' | 'Share' | 'Streams'}GroupDescribe`;
type DescribedGroup<Api extends DescribeApi> = Bodies[`${Api}Response`]['groups'][number];

/** The members that coordinators list for admin tools and lag exporters. */
export const groupDescriptions: Handler = {
  DescribeGroups(exchange, model) {
    for (const group of exchange.responseBody?.groups ?? []) readGroup(exchange, model, group, () => classicMembers(group));
  },
  ConsumerGroupDescribe: readConsumerOrShareGroups,
  ShareGroupDescribe: readConsumerOrShareGroups,
  StreamsGroupDescribe(exchange, model) {
    for (const group of exchange.responseBody?.groups ?? [])
      readGroup(exchange, model, group, () => streamsMembers(exchange, model, group));
  },
};

function readConsumerOrShareGroups(exchange: ReadExchange<'ConsumerGroupDescribe' | 'ShareGroupDescribe'>, model: Model): void {
  for (const group of exchange.responseBody?.groups ?? []) readGroup(exchange, model, group, () => consumerOrShareMembers(group));
}

/** A lag exporter describes all groups every few seconds, so the members are read only if the group's bytes have changed. */
function readGroup(
  { request, decoded }: ReadExchange<DescribeApi>,
  { groupDescriptions: descriptions }: Model,
  group: DescribedGroup<DescribeApi>,
  readMembers: () => DescribedMember[],
): void {
  // Before version 6, DescribeGroups has the state Dead in place of GROUP_ID_NOT_FOUND, also for a live group that isn't a classic one
  // (`GroupMetadataManager.describeGroups`).
  if (group.errorCode !== 0 || group.groupState === 'Dead' || decoded.response === null) return;

  const { groupId } = group;
  const checksum = checksumOf(decoded.response, entryOf(group));
  const previous = descriptions.of(groupId, request.server);
  if (previous?.checksum === checksum) {
    previous.confirmedAt = request.answeredAt;
    return;
  }

  descriptions.record({ groupId, state: group.groupState, members: readMembers(), request, confirmedAt: request.answeredAt, checksum });
}

/** The checksum of one field's bytes. The decoder's `tape` has an entry with the start and the end of each field. */
function checksumOf({ bytes, origin, tape }: Decoded, entry: number): number {
  const start = origin + (tape[entry + Word.start] as number);
  const end = origin + (tape[entry + Word.end] as number);
  return crc32c(bytes, start, end);
}

/** Unless the group is stable, the coordinator sends no bytes for subscriptions and assignments (`GroupMetadataManager.describeGroups`). */
function classicMembers({ groupState, protocolType, members }: DescribedGroup<'DescribeGroups'>): DescribedMember[] {
  const hasTopics = groupState === 'Stable' && protocolType === 'consumer';
  return members.map((member) => ({
    ...identityOf(member, member.groupInstanceId),
    topics: hasTopics ? subscribedTopicsIn(member.memberMetadata) : undefined,
    assignment: hasTopics ? assignmentIn(member.memberAssignment) : undefined,
  }));
}

function consumerOrShareMembers({ members }: DescribedGroup<'ConsumerGroupDescribe' | 'ShareGroupDescribe'>): DescribedMember[] {
  return members.map((member) => {
    // Members of share groups have neither an instance id nor a pattern.
    const consumer = 'instanceId' in member ? member : null;
    const pattern = consumer?.subscribedTopicRegex;
    const topics = member.subscribedTopicNames;
    return {
      ...identityOf(member, consumer?.instanceId),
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
function streamsMembers(
  { request }: ReadExchange<DescribeApi>,
  model: Model,
  group: DescribedGroup<'StreamsGroupDescribe'>,
): DescribedMember[] {
  const { groupId } = group;
  const { topologies } = model.groups;
  const topology = group.topology?.subtopologies?.map(subtopologyOf);

  // A topology may select its source topics by regular expressions. Heartbeats have these patterns, but descriptions lack them, so a
  // description must not replace a stored topology that has patterns.
  const hasPatterns = topologies.get(request.server, groupId)?.some(({ patterns }) => patterns.length > 0);
  if (topology && !hasPatterns) topologies.set(request.server, groupId, topology);

  const topics = topology?.flatMap(({ sources }) => sources);
  return group.members.map((member) => ({
    ...identityOf(member, member.instanceId),
    topics,
    assignment: partitionsOfTasks(model, request, groupId, member.assignment.activeTasks),
  }));
}

function identityOf({ memberId, clientId, clientHost }: DescribedGroup<DescribeApi>['members'][number], instanceId: string | null = null) {
  return { memberId, instanceId, clientId, host: addressIn(clientHost) };
}

/** Kafka formats the host with `InetAddress.toString`, which doesn't shorten IPv6 addresses: `/10.0.0.8`, `/fe80:0:0:0:0:0:0:18%2`. */
function addressIn(clientHost: string): string {
  const address = clientHost.slice(clientHost.lastIndexOf('/') + 1);
  const ipv6Address = FULL_IPV6_ADDRESS.exec(address)?.[0];
  if (ipv6Address === undefined) return address;

  const hexGroups = ipv6Address.split(':').map((group) => group.padStart(4, '0'));
  return addressOf(Buffer.from(hexGroups.join(''), 'hex'));
}
