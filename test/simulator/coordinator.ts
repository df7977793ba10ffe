import { errorCodeOf } from '../helpers/error-codes.ts';
import { changed, heartbeat, join, leave, sync } from '../helpers/group-lab.ts';
import type { ScriptedExchange } from '../helpers/lab.ts';
import { commit } from '../helpers/traffic-lab.ts';
import { SESSION_TIMEOUT_SECONDS } from './client-models.ts';
import { encodeAssignment, encodeSubscription, offsetFetchOf, placesOf } from './messages.ts';
import type { Connection } from './network.ts';
import type { Partition } from './partition.ts';
import type { World } from './world.ts';

/** The default of group.initial.rebalance.delay.ms, for which an empty group waits for further members. */
const INITIAL_REBALANCE_DELAY_SECONDS = 3;

export interface Member {
  readonly id: string;
  connection: Connection;
  assignment: readonly Partition[];
  assignedAt: number;
  /** Its JoinGroup awaits the response. */
  isJoining: boolean;
  lastHeardAt: number;
}

/** The classic group protocol with eager rebalances. A method that is named after a request sends and answers it. */
export class Coordinator {
  isRebalancing = false;
  /** The node id of its broker. A move keeps the members, their assignments and the generation. */
  broker = 1;
  readonly #world: World;
  readonly #members = new Set<Member>();
  #generation = 0;
  #delayedUntil = 0;

  constructor(world: World) {
    this.#world = world;
  }

  joinAsNewMember(connection: Connection, reason: string | null): Member {
    const { network } = this.#world;
    const id = `${connection.clientId}-${network.now * 1000}`;
    const refusal = { errorCode: errorCodeOf('MEMBER_ID_REQUIRED'), memberId: id, leader: '' };
    network.send(connection, changed(this.#joinRequest('', reason), {}, { ...join(0, -1).response, ...refusal }));

    if (this.#members.size === 0) this.#delayedUntil = network.now + INITIAL_REBALANCE_DELAY_SECONDS;
    const member: Member = { id, connection, assignment: [], assignedAt: network.now, isJoining: true, lastHeardAt: network.now };
    this.#members.add(member);

    this.join(member, reason === null ? null : `need to re-join with the given member-id: ${id}`);
    return member;
  }

  join(member: Member, reason: string | null): void {
    this.#world.network.send(member.connection, this.#joinRequest(member.id, reason));
    member.assignment = [];
    member.isJoining = true;
    this.isRebalancing = true;
  }

  heartbeat(member: Member): void {
    this.#send(member, heartbeat(0, member.id, this.isRebalancing ? errorCodeOf('REBALANCE_IN_PROGRESS') : 0));
  }

  commit(member: Member, partitions: readonly Partition[], offsetOf: (partition: Partition) => number): void {
    const offsets = placesOf(partitions, (partition) => ({ committedOffset: offsetOf(partition) }));
    this.#send(member, commit(0, 'billing', offsets));

    for (const partition of partitions) partition.committed = offsetOf(partition);
    this.#world.network.reveal(member.connection, 'commit', partitions);
  }

  leave(member: Member, reason: string | null): void {
    this.#send(member, leave(0, member.id, reason));
    this.#remove(member);
  }

  /** Responds with NOT_COORDINATOR to the member's pending JoinGroup, or else to a heartbeat. */
  redirect(member: Member): void {
    const errorCode = errorCodeOf('NOT_COORDINATOR');
    if (member.isJoining) this.#world.network.respond(member.connection, { ...join(0, -1, member.id).response, errorCode, leader: '' });
    else this.#send(member, heartbeat(0, member.id, errorCode));
  }

  /** Expires sessions, and completes a rebalance once all members have joined. */
  tick(): void {
    const { now } = this.#world.network;
    for (const member of this.#members) {
      if (member.isJoining) member.lastHeardAt = now;
      if (now - member.lastHeardAt >= SESSION_TIMEOUT_SECONDS) this.#remove(member);
    }

    const members = [...this.#members].sort((one, other) => one.connection.host - other.connection.host);
    const [leader] = members;
    if (leader && now >= this.#delayedUntil && members.every(({ isJoining }) => isJoining)) this.#completeRebalance(members, leader);
  }

  #completeRebalance(members: readonly Member[], leader: Member): void {
    const { network, story } = this.#world;
    this.#generation++;
    this.isRebalancing = false;

    const subscriptions = members.map(({ id }) => ({ memberId: id, groupInstanceId: null, metadata: encodeSubscription(story.topics) }));
    for (const [rank, member] of members.entries()) {
      network.respond(member.connection, {
        ...join(0, this.#generation, member.id).response,
        protocolName: story.assignor,
        leader: leader.id,
        members: member === leader ? subscriptions : [],
      });
      member.assignment = this.#assignmentOf(rank, members.length);
      member.assignedAt = network.now;
      member.isJoining = false;
    }

    const assignments = members.map(({ id, assignment }) => ({ memberId: id, assignment: encodeAssignment(assignment) }));
    for (const member of members) {
      const request = { assignments: member === leader ? assignments : [] };
      this.#send(member, changed(sync(0, member.id, []), request, { assignment: encodeAssignment(member.assignment) }));
      this.#resumeAtCommittedOffsets(member);
    }
  }

  #assignmentOf(rank: number, memberCount: number): Partition[] {
    const { partitions, story } = this.#world;
    if (story.assignor === 'roundrobin') return partitions.filter((_, index) => index % memberCount === rank);

    return partitions.filter(({ topic: { partitionCount }, index }) => {
      return Math.floor((index * Math.min(partitionCount, memberCount)) / partitionCount) === rank;
    });
  }

  #resumeAtCommittedOffsets(member: Member): void {
    if (member.assignment.length === 0) return;

    this.#send(member, offsetFetchOf(member.assignment));
    this.#world.network.reveal(member.connection, 'assignment', member.assignment);
    for (const partition of member.assignment) {
      partition.position = partition.committed;
      partition.fetchOffset = partition.committed;
    }
  }

  #remove(member: Member): void {
    this.#members.delete(member);
    this.isRebalancing = true;
  }

  #joinRequest(memberId: string, reason: string | null): ScriptedExchange {
    const { assignor, topics } = this.#world.story;
    const protocols = [{ name: assignor, metadata: encodeSubscription(topics) }];
    return { ...changed(join(0, 0), { memberId, protocols, reason }), response: null };
  }

  #send(member: Member, exchange: ScriptedExchange): void {
    const { network, story } = this.#world;
    const generation = { generationId: this.#generation, generationIdOrMemberEpoch: this.#generation };
    const fields = { ...generation, memberId: member.id, protocolName: story.assignor };
    network.send(member.connection, changed(exchange, fields, fields));
    member.lastHeardAt = network.now;
  }
}
