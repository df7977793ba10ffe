import { MAX_COMMITTED_OFFSETS, MAX_TOPIC_NAMES } from '../../../limits.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { elapsed, isOlderThanKnown } from '../../../request/instants.ts';
import type { Client, RequestInfo } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import type { Brokers } from '../brokers/brokers.ts';
import type { Member } from '../groups/members.ts';
import { BoundedMap, isConnected } from '../memory/bounded-map.ts';
import { PerClusterStore } from '../memory/per-cluster.ts';
import type { Limits } from '../memory/store-limits.ts';
import { STORE_NAMES } from '../memory/store-names.ts';
import type { Resolution } from '../statistics/resolution.ts';
import { secondsAt } from '../statistics/series.ts';
import { recordOffset } from '../traffic/reported-offsets.ts';
import type { Committed } from '../traffic/traffic-events.ts';
import { CommitRewinds } from './commit-rewinds.ts';
import { type Commit, continuePause, type GroupOffset, MIN_STALL_SECONDS, newGroupOffset, recordPause } from './group-offset.ts';
import { type NonMemberClient, newNonMemberClient } from './non-member-client.ts';

const UNKNOWN_OUTCOME = null;
/** A group's coordinator is a replica of its partition of `__consumer_offsets`, of which there are 3 by default. */
const KEPT_COORDINATORS = 8;
/** For each offset. A state covers only the last minutes, so the latest resets suffice. */
const KEPT_NON_MEMBER_COMMITS = 4;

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
  readonly rewinds = new CommitRewinds(this.limits);
  readonly #offsets = new BoundedMap<string, GroupOffset>(
    this.limits,
    STORE_NAMES.committedOffsets,
    MAX_COMMITTED_OFFSETS,
    textLengthBesidesKey,
    namesForFilter,
  ).keepWhile(({ lastCommit }) => isConnected(lastCommit?.client));
  /** By group, the servers that have shown its offsets. */
  readonly #coordinators = this.perCluster<string, Server[]>('coordinators of committed offsets', MAX_COMMITTED_OFFSETS);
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
    const isOutdated = isOlderThanKnown(at, entry.committed.lastSeenAt);
    if (isOutdated) return;

    if (!this.#isByAdminTool(event)) this.rewinds.recordCommit(entry, event, at);
    if (event.member) event.member.hasCommitted = true;
    const previous = this.#previousEntry(entry, event);
    const previousOffset = previous.committed.value;
    if (previousOffset !== null && event.offset > previousOffset) {
      recordPause(entry, previous, event, this.#resolution);
      if (event.member) recordProgress(event.member, at);
    }

    if (event.offset === previousOffset) continuePause(entry, previous);
    else entry.reachedAt = at;

    entry.member = event.member ?? null;
    if (event.offset !== previousOffset || entry.advancingCommit === null) {
      entry.advancingCommit = event.request;
      entry.advancingMember = entry.member;
    }

    entry.committed.set(at, event.offset);
    entry.lastCommit = event.request;
    entry.commits++;
    entry.unsettledCommits = 0;
  }

  /** Unlike a consumer that assigns its own partitions, a tool describes the group, or commits only once on a connection. */
  #isByAdminTool({ request, group, member }: Commit): boolean {
    const nonMember = member ? undefined : this.nonMember(request.client, group, request.server);
    return nonMember !== undefined && (nonMember.hasDescribedGroup || !nonMember.commitsRepeatedly);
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
    const isOnSameConnection = nonMember.lastCommitEndpoint === endpoint;
    if (isOnSameConnection) nonMember.commitsRepeatedly = true;
    nonMember.lastCommitEndpoint = endpoint;

    for (const event of events) this.#keepPossibleReset(event);
  }

  #keepPossibleReset(event: Committed): void {
    const { request, offset } = event;
    const entry = this.#ensureOffset(event);
    // A consumer that assigns its own partitions commits every few seconds.
    const { lastCommit } = entry;
    if (lastCommit?.endpoint === request.endpoint && elapsed(lastCommit.answeredAt, request.sentAt) < MIN_STALL_SECONDS * 1000) return;

    const { value, lastSeenAt } = this.#previousEntry(entry, event).committed;
    const mayHaveEntryById = this.#topicIds.size > 0;
    if (value === null && !mayHaveEntryById) return;

    const previous = value === null ? null : { time: secondsAt(lastSeenAt), value };
    entry.nonMemberCommits = [...entry.nonMemberCommits, { request, offset, previous }].slice(-KEPT_NON_MEMBER_COMMITS);
  }

  #ensureNonMember({ client, server }: RequestInfo, group: string): NonMemberClient {
    return this.#nonMembers.ensure(server, `${client.serial} ${group}`, newNonMemberClient);
  }

  /** Records an offset that the coordinator returned in OffsetFetch. */
  recordFetchedOffset(event: Committed): void {
    const entry = this.#ensureOffset(event);
    const previous = this.#previousEntry(entry, event);
    const previousOffset = previous.committed.value;
    // The commit of this offset is not in the capture, but the member that committed the previous one may have stalled before it.
    const hasAdvanced = previousOffset !== null && event.offset > previousOffset;
    if (hasAdvanced && isCommittedByMember(previous)) recordPause(entry, previous, event, this.#resolution);

    recordOffset(entry.committed, event.request, event.offset);
    if (event.offset === previousOffset) continuePause(entry, previous);
    else if (event.offset === entry.committed.value) entry.reachedAt = event.request.answeredAt;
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

  /** The entry that showed the partition's offset last. That is `entry`, unless the group has come from another coordinator. */
  #previousEntry(entry: GroupOffset, event: Committed): GroupOffset {
    const coordinators = this.#coordinators.ensure(entry.server, event.group, () => [entry.server]);
    if (!coordinators.includes(entry.server)) coordinators.push(entry.server);
    if (coordinators.length > KEPT_COORDINATORS) coordinators.shift();

    let latest = entry;
    for (const server of coordinators) {
      const other = server === entry.server ? undefined : this.#offsets.get(keyOf(server, event));
      if (other !== undefined && liesBetween(other, latest, event)) latest = other;
    }
    return latest;
  }

  #ensureOffset(event: Committed): GroupOffset {
    if (event.isId) this.#topicIds.set(event.topic, true);

    const create = () => newGroupOffset(event, this.#resolution);
    return this.#offsets.ensure(keyOf(event.request.server, event), create);
  }
}

function keyOf(server: Server, { partition, topic, group }: Committed): string {
  return [server, partition, topic, group].join(' ');
}

/** Compares offsets as well as times, because an entry may be of another cluster while the cluster ids are unknown. */
function liesBetween({ committed }: GroupOffset, { committed: earlier }: GroupOffset, next: Committed): boolean {
  if (committed.value === null || secondsAt(committed.lastSeenAt) <= secondsAt(earlier.lastSeenAt)) return false;
  return committed.value >= (earlier.value ?? 0) && committed.value <= next.offset;
}

/** Whether the current offset is known from a member's commit, and not only from OffsetFetch. */
function isCommittedByMember({ member, lastCommit, reachedAt }: GroupOffset): boolean {
  return member !== null && secondsAt(lastCommit?.answeredAt) >= secondsAt(reachedAt);
}

/** Keeps the last two times at which a member advanced a committed offset. */
function recordProgress(member: Member, at: PacketPosition): void {
  // One request commits many partitions, but counts once.
  if (member.advancedAt === at) return;
  member.previouslyAdvancedAt = member.advancedAt;
  member.advancedAt = at;
}
