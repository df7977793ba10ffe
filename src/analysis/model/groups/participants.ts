import { sumOf } from '../../../base/collections.ts';
import { MAX_GROUP_MEMBERS } from '../../../limits.ts';
import { isBefore } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { senderTextLength } from '../clients/clients.ts';
import { textLength } from '../memory/bounded.ts';
import { PerClusterStore } from '../memory/per-cluster.ts';
import type { TemporaryChanges } from '../memory/temporary-changes.ts';
import { isActive, type Member } from './members.ts';

/** Stands for the unknown generation of a JoinGroup that the coordinator had not answered when the capture ended. */
export const PENDING_GENERATION = -1;
/** An entry in a list of topics takes as much memory as this many characters. */
const CHARACTERS_PER_LIST_ITEM = 16;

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
export interface ParticipantFacts extends Subscribed {
  /** Absent if the member appears only in the group leader's messages. */
  readonly member?: Member;
  /**
   * The member's first JoinGroup. KIP-848 has no JoinGroup, so there this spans the heartbeats from the revocation of partitions to the new
   * epoch.
   */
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
  /** The member id of the group leader. Empty for a classic member of a KIP-848 group, which has no leader: the coordinator assigns. */
  readonly leaderId?: string;
  /** The assignor that the coordinator chose. */
  readonly assignor?: string | undefined;
  readonly assignment?: Assignment | undefined;
  /** Why it joined (KIP-800). */
  readonly reason?: string | undefined;
}

/** One member in one generation or epoch of its group. */
export interface Participant extends ParticipantFacts {
  readonly groupId: string;
  readonly generation: number;
  readonly memberId: string;
  /** The first exchange that showed it. */
  readonly request: RequestInfo;
}

/** Which members took part in which rebalance. inference/groups/rebalances.ts assembles whole rebalances from these entries. */
export class Participants extends PerClusterStore {
  /** The entry for an active member's current generation counts as in use. */
  readonly #participants = this.perCluster<string, Participant>('members in rebalances', MAX_GROUP_MEMBERS, (each): number =>
    this.#textLengthOf(each),
  ).keepWhile(({ member, generation }) => member?.generation === generation && isActive(member));
  /** The latest list of subscribed topics. The members of a group mostly have equal lists, and then share this array to save memory. */
  #latestTopics: readonly string[] = [];
  /** For each shared array, the key of the first participant that had it. Its memory is counted only for that one. */
  readonly #firstSubscribers = new WeakMap<readonly string[], string>();

  all(): Iterable<Participant> {
    return this.#participants.values();
  }

  /** The entry for a member's latest generation. */
  of({ groupId, generation, id, lastRequest }: Member): Participant | undefined {
    return this.#participants.get(lastRequest.server, keyOf(groupId, generation, id));
  }

  /** Adds facts to a member's entry for a generation. New facts replace earlier ones, with the exceptions below. */
  record(request: RequestInfo, groupId: string, generation: number, memberId: string, facts: ParticipantFacts): void {
    const key = keyOf(groupId, generation, memberId);
    const existing = this.#participants.get(request.server, key);

    // An entry keeps its first `topics` and its first `request`.
    let topics = existing?.topics;
    if (topics === undefined && facts.topics) topics = this.#internTopics(facts.topics, key);
    const participant = { groupId, generation, memberId, request, ...existing, ...facts, topics };

    // A known generation keeps the earliest JoinGroup and SyncGroup, because a member may repeat them long after the rebalance.
    if (existing !== undefined && generation !== PENDING_GENERATION) {
      participant.join = firstSent(existing.join, facts.join);
      participant.sync = firstSent(existing.sync, facts.sync);
    }
    this.#participants.set(request.server, key, participant);
  }

  /** Like {@link record}, for a pending request. */
  preview(request: RequestInfo, member: Member, generation: number, facts: ParticipantFacts, changes: TemporaryChanges): void {
    const { groupId, id: memberId } = member;
    const key = keyOf(groupId, generation, memberId);
    const existing = this.#participants.get(request.server, key);
    const sync = firstSent(existing?.sync, facts.sync);
    const participant = { groupId, generation, memberId, request, ...existing, ...facts, member, sync };
    this.#participants.setTemporarily(request.server, key, participant, changes);
  }

  #internTopics(topics: readonly string[], key: string): readonly string[] {
    const latestTopics = this.#latestTopics;
    const isSameList = latestTopics.length === topics.length && latestTopics.every((topic, index) => topic === topics[index]);
    if (isSameList) return latestTopics;

    this.#latestTopics = [...topics];
    this.#firstSubscribers.set(this.#latestTopics, key);
    return this.#latestTopics;
  }

  /** The memory of an entry, in characters. */
  #textLengthOf({ groupId, generation, memberId, request, topics = [], assignors = [], assignment = [], ...facts }: Participant): number {
    const isFirstSubscriber = this.#firstSubscribers.get(topics) === keyOf(groupId, generation, memberId);
    const topicsLength = isFirstSubscriber ? namesTextLength(topics) : 0;
    const listsLength = topicsLength + namesTextLength(assignors) + assignmentTextLength(assignment);
    return listsLength + senderTextLength(request) + textLength(facts.leaderId, facts.assignor, facts.reason, facts.pattern);
  }
}

/** The memory of a list of names, in characters. */
export function namesTextLength(names: readonly string[]): number {
  return sumOf(names, ({ length }) => CHARACTERS_PER_LIST_ITEM + length);
}

/** The memory of an assignment, in characters. */
export function assignmentTextLength(assignment: Assignment): number {
  return sumOf(assignment, ({ topic, partitions }) => CHARACTERS_PER_LIST_ITEM + topic.length + partitions.length);
}

export function countPartitions(assignment: Assignment): number {
  return sumOf(assignment, ({ partitions }) => partitions.length);
}

/** The request that was recorded first need not be the first that was sent, because a request without a response is reported late. */
function firstSent(one: RequestInfo | undefined, other: RequestInfo | undefined): RequestInfo | undefined {
  if (one === undefined || other === undefined) return one ?? other;
  return isBefore(other.sentAt, one.sentAt) ? other : one;
}

/** The length of the group id keeps group `ab` with member `c` apart from group `a` with member `bc`. */
function keyOf(groupId: string, generation: number, memberId: string): string {
  return `${generation} ${groupId.length} ${groupId}${memberId}`;
}
