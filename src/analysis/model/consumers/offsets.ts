import { MAX_COMMITTED_OFFSETS, MAX_TOPIC_NAMES } from '../../../limits.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { isBefore } from '../../../request/instants.ts';
import type { Client, RequestInfo } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import type { Brokers } from '../brokers/brokers.ts';
import type { Member } from '../groups/members.ts';
import { BoundedMap, isConnected } from '../memory/bounded-map.ts';
import { PerClusterStore } from '../memory/per-cluster.ts';
import type { Limits } from '../memory/store-limits.ts';
import { STORE_NAMES } from '../memory/store-names.ts';
import type { Resolution } from '../statistics/resolution.ts';
import { recordOffset } from '../traffic/reported-offsets.ts';
import type { Committed } from '../traffic/traffic-events.ts';
import { type Commit, type GroupOffset, newGroupOffset, recordPause } from './group-offset.ts';
import { addToMove, type NonMemberClient, newNonMemberClient } from './non-member-client.ts';

const UNKNOWN_OUTCOME = null;

export interface Producer {
  readonly producerId: number;
  readonly producerEpoch: number;
}

/** The offsets that a producer has committed in a transaction that hasn't ended. */
interface OpenTransaction {
  readonly epoch: number;
  readonly commits: Map<GroupOffset, Commit>;
}

/** For the memory limit of a `BoundedMap`: an offset's only text is its group and topic, which are already counted in its key. */
const textLengthBesidesKey = () => 0;

/** A full `BoundedMap` compares these names with the user's filter, and evicts matching offsets last. */
const namesForFilter = ({ groupId, nameOrId }: GroupOffset) => ({ group: groupId, topic: nameOrId });

/** Committed offsets, by coordinator and by the topic name or id that the messages use. entities/ merges them for each query. */
export class Offsets extends PerClusterStore {
  readonly #offsets = new BoundedMap<string, GroupOffset>(
    this.limits,
    STORE_NAMES.committedOffsets,
    MAX_COMMITTED_OFFSETS,
    textLengthBesidesKey,
    namesForFilter,
  ).keepWhile(({ lastCommit }) => isConnected(lastCommit?.client));
  /** By producer id. */
  readonly #openTransactions = this.perCluster<number, OpenTransaction>(STORE_NAMES.transactionOffsets, MAX_COMMITTED_OFFSETS);
  /** Limits the number of commits in all open transactions together. */
  readonly #openCommitBudget = this.budget(STORE_NAMES.transactionOffsets, MAX_COMMITTED_OFFSETS);
  /** By client and group. */
  readonly #nonMembers = this.perCluster<string, NonMemberClient>('admin clients of groups', MAX_COMMITTED_OFFSETS);
  readonly #topicIds = this.map<string, true>('topic ids', MAX_TOPIC_NAMES);
  readonly #resolution: Resolution;
  /** Replaces `#offsets` after {@link forgetKeys}. */
  #finalOffsets: readonly GroupOffset[] | null = null;

  constructor(limits: Limits, brokers: Brokers, resolution: Resolution) {
    super(limits, brokers);
    this.#resolution = resolution;
  }

  all(): Iterable<GroupOffset> {
    return this.#finalOffsets ?? this.#offsets.values();
  }

  /** Whether commits give a topic by this id, as OffsetCommit and OffsetFetch do from version 10. */
  isId(topic: string): boolean {
    return this.#topicIds.has(topic);
  }

  /** Saves memory after the last packet, by moving the offsets from the map into a plain list. Nothing may be recorded afterwards. */
  forgetKeys(): void {
    this.#finalOffsets = [...this.all()];
    this.#offsets.clear();
  }

  /** Records a commit that took effect at `at`, which in a transaction is later than its response. */
  recordCommit(event: Commit, at = event.request.answeredAt): void {
    const entry = this.#ensureOffset(event);
    // An exchange may get here long after its response, if the capture lacks the end of its connection.
    const isOutdated = entry.committed.lastSeenAt !== null && isBefore(at, entry.committed.lastSeenAt);
    if (isOutdated) return;

    const previousOffset = entry.committed.value;
    if (previousOffset !== null && event.offset > previousOffset) {
      recordPause(entry, event, this.#resolution);
      if (event.member) recordProgress(event.member, at);
    }

    entry.member = event.member ?? null;
    if (event.offset !== previousOffset || entry.commits === 0) {
      entry.advancingCommit = event.request;
      entry.advancingMember = entry.member;
    }

    entry.committed.set(at, event.offset);
    entry.lastCommit = event.request;
    entry.commits++;
    entry.unsettledCommits = 0;
  }

  nonMember(client: Client, group: string, server: Server): Readonly<NonMemberClient> | undefined {
    return this.#nonMembers.get(server, `${client.serial} ${group}`);
  }

  recordDescribe(request: RequestInfo, group: string): void {
    this.#ensureNonMember(request, group).hasDescribedGroup = true;
  }

  /** Records an OffsetCommit from a client that isn't a member. It reads the old offsets, so call it before {@link recordCommit}. */
  recordNonMemberCommit(request: RequestInfo, group: string, events: readonly Committed[]): void {
    const { endpoint } = request;
    const nonMember = this.#ensureNonMember(request, group);
    const isFirstCommit = nonMember.lastCommitEndpoint === null;
    const isOnSameConnection = nonMember.lastCommitEndpoint === endpoint;
    if (isOnSameConnection) nonMember.commitsRepeatedly = true;
    nonMember.lastCommitEndpoint = endpoint;
    if (!isFirstCommit) return;

    for (const event of events) {
      const previousOffset = this.#ensureOffset(event).committed.value;
      if (previousOffset !== null) nonMember.firstMove = addToMove(nonMember.firstMove, previousOffset, event.offset);
    }
  }

  #ensureNonMember({ client, server }: RequestInfo, group: string): NonMemberClient {
    return this.#nonMembers.ensure(server, `${client.serial} ${group}`, newNonMemberClient);
  }

  /** Records an offset that the coordinator returned in OffsetFetch. */
  recordFetchedOffset(event: Committed): void {
    const entry = this.#ensureOffset(event);
    recordOffset(entry.committed, event.request, event.offset);
    entry.unsettledCommits = 0;
  }

  /** Records a TxnOffsetCommit, which takes effect when the transaction commits. */
  recordTransactionalCommit({ producerId, producerEpoch: epoch }: Producer, event: Commit): void {
    const { server } = event.request;
    const continuesOpenTransaction = this.#openTransactions.get(server, producerId)?.epoch === epoch;
    // If a transaction of another epoch is still stored as open, the capture missed its end.
    if (!continuesOpenTransaction) this.recordTransactionEnd(producerId, UNKNOWN_OUTCOME, event.request);

    const hasRoom = this.#openCommitBudget.take();
    if (!hasRoom) return;

    const { commits } = this.#openTransactions.ensure(server, producerId, () => ({ epoch, commits: new Map() }));
    const entry = this.#ensureOffset(event);
    // A second commit for the same partition replaces the first, and needs no more room.
    if (commits.has(entry)) this.#openCommitBudget.release();
    commits.set(entry, event);
    entry.unsettledCommits++;
  }

  /** `isCommitted` is null if the capture doesn't show the outcome. */
  recordTransactionEnd(producerId: number, isCommitted: boolean | null, { answeredAt, server }: RequestInfo): void {
    const isOutcomeKnown = isCommitted !== UNKNOWN_OUTCOME;
    const transaction = this.#openTransactions.get(server, producerId);
    for (const [entry, event] of transaction?.commits ?? []) {
      this.#openCommitBudget.release();
      if (isOutcomeKnown) entry.unsettledCommits = 0;
      if (isCommitted) this.recordCommit(event, answeredAt);
    }
    this.#openTransactions.delete(server, producerId);
  }

  #ensureOffset(event: Committed): GroupOffset {
    const { request, group, topic, isId, partition } = event;
    if (isId) this.#topicIds.set(topic, true);

    const create = () => newGroupOffset(event, this.#resolution);
    return this.#offsets.ensure([request.server, partition, topic, group].join(' '), create);
  }
}

/** Keeps the last two times at which a member advanced a committed offset. */
function recordProgress(member: Member, at: PacketPosition): void {
  // One request commits many partitions, but counts once.
  if (member.advancedAt === at) return;
  member.previouslyAdvancedAt = member.advancedAt;
  member.advancedAt = at;
}
