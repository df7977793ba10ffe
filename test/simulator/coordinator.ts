import { changed } from '../helpers/group-lab.ts';
import type { ScriptedExchange } from '../helpers/lab.ts';
import { commit } from '../helpers/traffic-lab.ts';
import { offsetFetchOf, placesOf } from './messages.ts';
import type { Connection } from './network.ts';
import { FIRST_OFFSET, type Partition } from './partition.ts';
import type { World } from './world.ts';

/** No member runs on this host. */
const ADMIN_HOST = 8;

export interface Member {
  readonly id: string;
  readonly instanceId: string | null;
  connection: Connection;
  /** Its generation or member epoch. */
  generation: number;
  assignment: readonly Partition[];
  assignedAt: number;
  /** Its JoinGroup awaits the response. */
  isJoining: boolean;
  lastHeardAt: number;
}

/** What both group protocols have in common. A method that is named after a request sends and answers it. */
export abstract class Coordinator {
  /** The node id of its broker. A move keeps the members, their assignments and the generation. */
  broker = 1;
  abstract readonly heartbeatSeconds: number;
  protected readonly world: World;
  protected readonly members = new Set<Member>();

  constructor(world: World) {
    this.world = world;
  }

  /** A static member takes the place of its predecessor, if that is still in the group. */
  abstract joinAsNewMember(connection: Connection, reason: string | null): Member;
  /** Gives up partitions, after a heartbeat asked for that. */
  abstract rejoin(member: Member, reason: string | null): void;
  /** Returns whether the member must rejoin. */
  abstract heartbeat(member: Member): boolean;
  abstract leave(member: Member, reason: string | null): void;
  /** Responds with NOT_COORDINATOR to the member's next or pending request. */
  abstract redirect(member: Member): void;
  protected abstract remove(member: Member): void;

  commit(member: Member, partitions: readonly Partition[], offsetOf: (partition: Partition) => number): void {
    const offsets = placesOf(partitions, (partition) => ({ committedOffset: offsetOf(partition) }));
    this.send(member, commit(0, 'billing', offsets));

    for (const partition of partitions) partition.committed = offsetOf(partition);
    this.world.network.reveal(member.connection, 'commit', partitions);
  }

  /** Sets the group back to its first offsets, as `kafka-consumer-groups --reset-offsets` does. */
  resetOffsets(): void {
    const { network, partitions, story } = this.world;
    if (this.members.size > 0) throw new Error(`story ${story.seed} resets a group that has members`);

    const connection = network.connect(ADMIN_HOST, 'adminclient-1', this.broker);
    const offsets = placesOf(partitions, () => ({ committedOffset: FIRST_OFFSET }));
    network.send(connection, changed(commit(0, 'billing', offsets), { memberId: '', generationIdOrMemberEpoch: -1 }));
    for (const partition of partitions) partition.committed = FIRST_OFFSET;
    network.reveal(connection, 'commit', partitions);
    network.close(connection);
  }

  /** Expires sessions. */
  tick(): void {
    const { network, story } = this.world;
    for (const member of this.members) {
      if (member.isJoining) member.lastHeardAt = network.now;
      if (network.now - member.lastHeardAt >= story.members.sessionSeconds) this.remove(member);
    }
  }

  /** Adds a member. It inherits the generation and the partitions of the static member that it replaces. */
  protected add(connection: Connection): { member: Member; isReplacement: boolean } {
    const { network, story } = this.world;
    const instanceId = story.members.isStatic ? `pod-${connection.host}` : null;
    const predecessor = [...this.members].find((each) => instanceId !== null && each.instanceId === instanceId);
    if (predecessor) this.members.delete(predecessor);

    const member: Member = {
      id: `${connection.clientId}-${network.now * 1000}`,
      instanceId,
      connection,
      generation: predecessor?.generation ?? 0,
      assignment: predecessor?.assignment ?? [],
      assignedAt: network.now,
      isJoining: false,
      lastHeardAt: network.now,
    };
    this.members.add(member);
    return { member, isReplacement: predecessor !== undefined };
  }

  protected membersByHost(): Member[] {
    return [...this.members].sort((one, other) => one.connection.host - other.connection.host);
  }

  protected targetAssignmentOf(member: Member): Partition[] {
    const { partitions, story } = this.world;
    const rank = this.membersByHost().indexOf(member);
    const memberCount = this.members.size;
    if (story.assignor === 'roundrobin') return partitions.filter((_, index) => index % memberCount === rank);

    return partitions.filter(({ topic: { partitionCount }, index }) => {
      return Math.floor((index * Math.min(partitionCount, memberCount)) / partitionCount) === rank;
    });
  }

  protected resumeAtCommittedOffsets(member: Member, partitions = member.assignment): void {
    if (partitions.length === 0) return;

    this.send(member, offsetFetchOf(partitions));
    this.world.network.reveal(member.connection, 'assignment', partitions);
    for (const partition of partitions) {
      partition.position = partition.committed;
      partition.fetchOffset = partition.committed;
    }
  }

  protected send(member: Member, exchange: ScriptedExchange): void {
    const { network, story } = this.world;
    const generation = { generationId: member.generation, generationIdOrMemberEpoch: member.generation };
    const fields = { ...generation, memberId: member.id, protocolName: story.assignor };
    network.send(member.connection, changed(exchange, { ...fields, groupInstanceId: member.instanceId }, fields));
    member.lastHeardAt = network.now;
  }
}
