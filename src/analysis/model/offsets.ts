import { MAX_COMMITTED_OFFSETS } from '../../limits.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import { BoundedMap, type Limits } from './bounded.ts';
import type { Client, Origin } from './clients.ts';
import type { Member } from './members.ts';
import { Gauge, type Resolution, secondsOf } from './series.ts';
import type { Server } from './server.ts';
import { observe } from './traffic.ts';
import type { Committed } from './traffic-events.ts';

/** Longer than a rebalance or a quick restart takes. */
export const MIN_STALL_SECONDS = 15;

export interface Commit extends Committed {
  /** Null for an admin client, or a consumer that assigns its own partitions. */
  readonly member?: Member | null;
}

/** A time between two moves of an offset. */
interface Pause {
  readonly offset: number;
  readonly from: number;
  /** When the offset was last listed or repeated. */
  readonly confirmed: PacketPosition;
  readonly endedBy: Origin;
  /** Who had committed before it. */
  readonly before: Pick<GroupOffset, 'committer' | 'member'>;
  /** One member had the partition throughout, on one connection. */
  readonly isOneMember: boolean;
}

/** How a commit moved the offsets that were known before. `from` and `to` are of one partition, `forward` and `back` are sums. */
export interface Move {
  readonly partitions: number;
  readonly from: number;
  readonly to: number;
  readonly forward: number;
  readonly back: number;
}

/** What a client that is no member did to a group. */
export interface NonMemberClient {
  hasDescribed: boolean;
  /** The connection of its latest commit. */
  endpoint: string | null;
  /** It committed again on one connection. */
  isRegular: boolean;
  /** By its first commit. */
  moved: Move | null;
}

/** The committed offset of a group in a partition. */
export interface GroupOffset {
  readonly group: string;
  readonly topic: string;
  readonly partition: number;
  /** The coordinator. */
  readonly server: Server;
  readonly committed: Gauge;
  /** The latest commit; null if the offset is known from OffsetFetch only. */
  committer: Origin | null;
  member: Member | null;
  commits: number;
  /** The longest, if it lasted {@link MIN_STALL_SECONDS}. */
  pause: Pause | null;
  /** TxnOffsetCommit requests since the offset was last certain. EndTxn goes to another coordinator, which may not be captured. */
  unsettledCommits: number;
}

export interface Producer {
  readonly producerId: number;
  readonly producerEpoch: number;
}

/** Committed offsets, by coordinator and by the name or id that messages use: entities/traffic.ts joins them. */
export class Offsets {
  readonly #offsets: BoundedMap<string, GroupOffset>;
  /** Commits in open transactions, by producer id. */
  readonly #open = new Map<number, { readonly epoch: number; readonly commits: Map<GroupOffset, Commit> }>();
  #openCommits = 0;
  readonly #outsiders: BoundedMap<string, NonMemberClient>;
  readonly #limits: Limits;
  readonly #resolution: Resolution;

  constructor(limits: Limits, resolution: Resolution) {
    this.#offsets = new BoundedMap(limits, 'committed offsets', MAX_COMMITTED_OFFSETS);
    this.#outsiders = new BoundedMap(limits, 'admin clients of groups', MAX_COMMITTED_OFFSETS);
    this.#limits = limits;
    this.#resolution = resolution;
  }

  all(): Iterable<GroupOffset> {
    return this.#offsets.values();
  }

  committed(event: Commit, at = event.origin.last): void {
    const offset = this.#of(event);
    if (event.offset > (offset.committed.value ?? event.offset)) notePause(offset, event);
    offset.member = event.member ?? null;
    offset.committed.set(at, event.offset);
    offset.committer = event.origin;
    offset.commits++;
    offset.unsettledCommits = 0;
  }

  nonMember(client: Client, group: string): Readonly<NonMemberClient> | undefined {
    return this.#outsiders.get(`${client.serial} ${group}`);
  }

  described({ client }: Origin, group: string): void {
    this.#nonMember(client, group).hasDescribed = true;
  }

  /** An OffsetCommit without a member, before its offsets are {@link committed}. */
  setFromOutside({ client, endpoint }: Origin, group: string, events: readonly Committed[]): void {
    const nonMember = this.#nonMember(client, group);
    const isFirst = nonMember.endpoint === null;
    nonMember.isRegular ||= endpoint === nonMember.endpoint;
    nonMember.endpoint = endpoint;
    if (!isFirst) return;
    for (const event of events) {
      const [from, to] = [this.#of(event).committed.value, event.offset];
      if (from === null) continue;
      const { partitions = 0, forward = 0, back = 0 } = nonMember.moved ?? {};
      nonMember.moved = {
        partitions: partitions + 1,
        from,
        to,
        forward: forward + Math.max(0, to - from),
        back: back + Math.max(0, from - to),
      };
    }
  }

  #nonMember(client: Client, group: string): NonMemberClient {
    return this.#outsiders.ensure(`${client.serial} ${group}`, () => ({
      hasDescribed: false,
      endpoint: null,
      isRegular: false,
      moved: null,
    }));
  }

  /** The coordinator reported it. */
  listed(event: Committed): void {
    const offset = this.#of(event);
    observe(offset.committed, event.origin, event.offset);
    offset.unsettledCommits = 0;
  }

  /** Takes effect when the transaction commits. One of an earlier epoch is over, and the capture didn't show how. */
  committedInTransaction({ producerId, producerEpoch: epoch }: Producer, event: Commit): void {
    if (this.#open.get(producerId)?.epoch !== epoch) this.transactionEnded(producerId, null, event.origin);
    if (this.#openCommits >= MAX_COMMITTED_OFFSETS) {
      this.#limits.drop('offsets in open transactions');
      return;
    }
    const open = this.#open.get(producerId) ?? { epoch, commits: new Map() };
    const offset = this.#of(event);
    if (!open.commits.has(offset)) this.#openCommits++;
    open.commits.set(offset, event);
    offset.unsettledCommits++;
    this.#open.set(producerId, open);
  }

  /** `isCommitted` is null where the capture doesn't show it. */
  transactionEnded(producerId: number, isCommitted: boolean | null, { last }: Origin): void {
    for (const [offset, event] of this.#open.get(producerId)?.commits ?? []) {
      this.#openCommits--;
      if (isCommitted !== null) offset.unsettledCommits = 0;
      if (isCommitted) this.committed(event, last);
    }
    this.#open.delete(producerId);
  }

  #of({ origin: { server }, group, topic, partition }: Committed): GroupOffset {
    const create = () => ({
      group,
      topic,
      partition,
      server,
      committed: new Gauge(this.#resolution),
      committer: null,
      member: null,
      commits: 0,
      pause: null,
      unsettledCommits: 0,
    });
    return this.#offsets.ensure([server, partition, topic, group].join(' '), create);
  }
}

function notePause(offset: GroupOffset, { origin, member = null }: Commit): void {
  const { committed, pause } = offset;
  const { last, seen } = committed;
  if (last === null || seen === null) return;
  if (secondsOf(origin.last) - last.time < (pause === null ? MIN_STALL_SECONDS : secondsOf(pause.endedBy.last) - pause.from)) return;
  const isOneMember = member !== null && member === offset.member && secondsOf(member.steadySince) <= last.time;
  const before = { committer: offset.committer, member: offset.member };
  offset.pause = { offset: last.value, from: last.time, confirmed: seen, endedBy: origin, before, isOneMember };
}
