import { sumOf } from '../../base/collections.ts';
import { MAX_GROUP_MEMBERS } from '../../limits.ts';
import { isAfter } from '../../request/instants.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import { textLength } from './bounded.ts';
import { senderTextLength } from './clients.ts';
import { isActive, type Member } from './members.ts';
import { PerClusterStore } from './per-cluster.ts';

/** The generation of a JoinGroup that the coordinator still held when the capture ended. */
export const PENDING = -1;
/** An entry in a list of topics takes as much memory as this many characters. */
const ENTRY_TEXT = 16;

/** Topics by name or id, as the message has them. */
export type Assignment = readonly { readonly topic: string; readonly partitions: readonly number[] }[];

/** What a member asks for. */
export interface Subscribed {
  readonly topics?: readonly string[] | undefined;
  /** A regular expression that the coordinator resolves (KIP-848). A classic member resolves its pattern itself, and sends the topics. */
  readonly pattern?: string | undefined;
  /** The assignors that the member offered. */
  readonly assignors?: readonly string[] | undefined;
}

/** What exchanges say of a member's part in a rebalance. What the capture doesn't show is absent. */
interface Facts extends Subscribed {
  /** Absent if the member appears only in the group leader's messages. */
  readonly member?: Member;
  /** Its first JoinGroup; or its heartbeats from the revocation to the new epoch (KIP-848). */
  readonly join?: RequestInfo | undefined;
  /** The time from the response that revoked partitions until the member confirmed that (KIP-848). */
  readonly revocationMillis?: number | undefined;
  /** Its first SyncGroup. */
  readonly sync?: RequestInfo | undefined;
  /** It was in no earlier generation. */
  readonly isNew?: boolean | undefined;
  /** It joined a generation that the group already had, as a static member does after a restart. */
  readonly isWithoutRebalance?: boolean;
  /** It is new, and the coordinator has yet to compute its first assignment. So its join belongs to the rebalance of its next epoch. */
  readonly isDeferred?: boolean;
  /** Empty for a classic member of a consumer group, whose coordinator computes the assignment (KIP-848). */
  readonly leaderId?: string;
  /** The assignor that the coordinator chose. */
  readonly assignor?: string | undefined;
  readonly assignment?: Assignment | undefined;
  /** Why it joined (KIP-800). */
  readonly reason?: string | undefined;
}

/** One member in one generation or epoch of its group. */
export interface Participant extends Facts {
  readonly groupId: string;
  readonly generation: number;
  readonly memberId: string;
  /** The first exchange that showed it. */
  readonly request: RequestInfo;
}

/** Which members took part in which rebalance. inference/groups/rebalances.ts assembles whole rebalances from these entries. */
export class Participants extends PerClusterStore {
  readonly #all = this.perCluster<string, Participant>('members in rebalances', MAX_GROUP_MEMBERS, (each): number =>
    this.#textOf(each),
  ).keeping(({ member, generation }) => member?.generation === generation && isActive(member));
  #latestTopics: readonly string[] = [];
  /**
   * The members of a group mostly share one array of subscribed topics. Its size is counted only for the first of them, whose key this
   * holds.
   */
  readonly #firstSubscribers = new WeakMap<readonly string[], string>();

  all(): Iterable<Participant> {
    return this.#all.values();
  }

  /** The entry for a member's latest generation. */
  of({ groupId, generation, id, lastRequest }: Member): Participant | undefined {
    return this.#all.get(lastRequest.server, keyOf(groupId, generation, id));
  }

  learned(request: RequestInfo, groupId: string, generation: number, memberId: string, facts: Facts): void {
    const key = keyOf(groupId, generation, memberId);
    const known = this.#all.get(request.server, key);
    const topics = known?.topics ?? (facts.topics && this.#shared(facts.topics, key));
    // A member may repeat its requests in one generation, long after the rebalance.
    const firsts = known && generation !== PENDING && { join: earlier(known.join, facts.join), sync: earlier(known.sync, facts.sync) };
    this.#all.set(request.server, key, { groupId, generation, memberId, request, ...known, ...facts, topics, ...firsts });
  }

  #shared(topics: readonly string[], key: string): readonly string[] {
    const latest = this.#latestTopics;
    if (latest.length === topics.length && latest.every((topic, at) => topic === topics[at])) return latest;
    this.#latestTopics = [...topics];
    this.#firstSubscribers.set(this.#latestTopics, key);
    return this.#latestTopics;
  }

  #textOf({ groupId, generation, memberId, request, topics = [], assignors = [], assignment = [], ...facts }: Participant): number {
    const own = this.#firstSubscribers.get(topics) === keyOf(groupId, generation, memberId) ? topics : [];
    const lists = namesText([...own, ...assignors]) + assignmentText(assignment);
    return lists + senderTextLength(request) + textLength(facts.leaderId, facts.assignor, facts.reason, facts.pattern);
  }
}

/** The memory of a list of names, in characters. */
export function namesText(names: readonly string[]): number {
  return sumOf(names, ({ length }) => ENTRY_TEXT + length);
}

/** The memory of an assignment, in characters. */
export function assignmentText(assignment: Assignment): number {
  return sumOf(assignment, ({ topic, partitions }) => ENTRY_TEXT + topic.length + partitions.length);
}

export function countPartitions(assignment: Assignment): number {
  return sumOf(assignment, ({ partitions }) => partitions.length);
}

/** Compares times, because a request without a response is reported late. */
function earlier(one: RequestInfo | undefined, other: RequestInfo | undefined): RequestInfo | undefined {
  return one === undefined || (other !== undefined && isAfter(one.sentAt, other.sentAt)) ? other : one;
}

function keyOf(groupId: string, generation: number, memberId: string): string {
  return `${generation} ${groupId.length} ${groupId}${memberId}`;
}
