import { sumOf } from '../../../base/collections.ts';
import { MAX_GROUP_MEMBERS } from '../../../limits.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import { senderTextLength } from '../clients/clients.ts';
import { textLength } from '../memory/bounded.ts';
import { PerClusterStore } from '../memory/per-cluster.ts';
import { type Assignment, assignmentTextLength, namesTextLength, type Subscribed } from './participants.ts';

/** A member without its names takes as much memory as this many characters. */
const MEMBER_TEXT = 64;

/** A member as its coordinator describes it. A classic group shows subscriptions and assignments only while it is stable. */
export interface DescribedMember extends Subscribed {
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly clientId: string;
  /** The address from which the coordinator got its requests. Behind NAT, the capture may have another one. */
  readonly host: string;
  readonly assignment: Assignment | undefined;
}

/** What DescribeGroups, or one of its newer forms, returned for a group. It lists all members, also those outside the capture. */
export interface GroupDescription {
  readonly groupId: string;
  /** Such as `Stable` or `Empty`. */
  readonly state: string;
  readonly members: readonly DescribedMember[];
  /** The first exchange that described the group in this way. */
  readonly request: RequestInfo;
  /** The latest response that did. */
  confirmedAt: PacketPosition;
  /** The checksum of the group's bytes in the response, which shows whether a later description is the same. */
  readonly checksum: number;
}

/** The latest description of each group. */
export class GroupDescriptions extends PerClusterStore {
  readonly #latest = this.perCluster<string, GroupDescription>('descriptions of groups', MAX_GROUP_MEMBERS, textOf);

  of(groupId: string, server: Server): GroupDescription | undefined {
    return this.#latest.get(server, groupId);
  }

  all(): Iterable<GroupDescription> {
    return this.#latest.values();
  }

  record(description: GroupDescription): void {
    this.#latest.set(description.request.server, description.groupId, description);
  }
}

/** The memory that a description takes, in characters. */
function textOf({ state, members, request }: GroupDescription): number {
  const memberText = ({ memberId, instanceId, clientId, host, pattern, topics = [], assignment = [] }: DescribedMember) =>
    MEMBER_TEXT + textLength(memberId, instanceId, clientId, host, pattern) + namesTextLength(topics) + assignmentTextLength(assignment);
  return state.length + senderTextLength(request) + sumOf(members, memberText);
}
