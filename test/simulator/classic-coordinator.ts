import { errorCodeOf } from '../helpers/error-codes.ts';
import { changed, heartbeat, join, leave, sync } from '../helpers/group-lab.ts';
import type { ScriptedExchange } from '../helpers/lab.ts';
import { HEARTBEAT_INTERVAL_SECONDS } from './client-models.ts';
import { Coordinator, type Member } from './coordinator.ts';
import { encodeAssignment, encodeSubscription } from './messages.ts';
import type { Connection } from './network.ts';

/** The default of group.initial.rebalance.delay.ms, for which an empty group waits for further members. */
const INITIAL_REBALANCE_DELAY_SECONDS = 3;

/** The classic group protocol with eager rebalances. */
export class ClassicCoordinator extends Coordinator {
  readonly heartbeatSeconds = HEARTBEAT_INTERVAL_SECONDS;
  #isRebalancing = false;
  #generation = 0;
  #delayedUntil = 0;

  joinAsNewMember(connection: Connection, reason: string | null): Member {
    const { network } = this.world;
    if (this.members.size === 0) this.#delayedUntil = network.now + INITIAL_REBALANCE_DELAY_SECONDS;
    const { member, isReplacement } = this.add(connection);

    // Only a dynamic member must first ask for its id (KIP-394).
    if (member.instanceId === null) {
      const refusal = { errorCode: errorCodeOf('MEMBER_ID_REQUIRED'), memberId: member.id, leader: '' };
      network.send(connection, changed(this.#joinRequest(member, '', reason), {}, { ...join(0, -1).response, ...refusal }));
      this.rejoin(member, reason === null ? null : `need to re-join with the given member-id: ${member.id}`);
      return member;
    }

    network.send(connection, this.#joinRequest(member, '', reason));
    if (isReplacement && !this.#isRebalancing) this.#readmit(member);
    else this.#awaitRebalance(member);
    return member;
  }

  rejoin(member: Member, reason: string | null): void {
    this.world.network.send(member.connection, this.#joinRequest(member, member.id, reason));
    this.#awaitRebalance(member);
  }

  heartbeat(member: Member): boolean {
    this.send(member, heartbeat(0, member.id, this.#isRebalancing ? errorCodeOf('REBALANCE_IN_PROGRESS') : 0));
    return this.#isRebalancing;
  }

  /** A static member sends no LeaveGroup, and stays until its session expires (KIP-345). */
  leave(member: Member, reason: string | null): void {
    if (member.instanceId !== null) return;

    this.send(member, leave(0, member.id, reason));
    this.remove(member);
  }

  redirect(member: Member): void {
    const errorCode = errorCodeOf('NOT_COORDINATOR');
    if (member.isJoining) this.world.network.respond(member.connection, { ...join(0, -1, member.id).response, errorCode, leader: '' });
    else this.send(member, heartbeat(0, member.id, errorCode));
  }

  /** Also completes a rebalance once all members have joined. */
  override tick(): void {
    super.tick();

    const members = this.membersByHost();
    const [leader] = members;
    const isDelayOver = this.world.network.now >= this.#delayedUntil;
    if (leader && isDelayOver && members.every(({ isJoining }) => isJoining)) this.#completeRebalance(members, leader);
  }

  protected remove(member: Member): void {
    this.members.delete(member);
    this.#isRebalancing = true;
  }

  #awaitRebalance(member: Member): void {
    member.assignment = [];
    member.isJoining = true;
    this.#isRebalancing = true;
  }

  /** Gives a static member its former partitions, without a rebalance (KIP-814). */
  #readmit(member: Member): void {
    const [leader = member] = this.membersByHost();
    this.#respondToJoin(member, leader, member === leader);
    this.#sync(member, []);
  }

  #completeRebalance(members: readonly Member[], leader: Member): void {
    this.#generation++;
    this.#isRebalancing = false;

    for (const member of members) {
      this.#respondToJoin(member, leader, false);
      member.generation = this.#generation;
      member.assignment = this.targetAssignmentOf(member);
      member.assignedAt = this.world.network.now;
      member.isJoining = false;
    }
    for (const member of members) this.#sync(member, member === leader ? members : []);
  }

  #respondToJoin(member: Member, leader: Member, skipAssignment: boolean): void {
    const { network, story } = this.world;
    const metadata = encodeSubscription(story.topics);
    const subscriptions = this.membersByHost().map(({ id, instanceId }) => ({ memberId: id, groupInstanceId: instanceId, metadata }));
    network.respond(member.connection, {
      ...join(0, this.#generation, member.id).response,
      protocolName: story.assignor,
      leader: leader.id,
      skipAssignment,
      members: member === leader ? subscriptions : [],
    });
  }

  /** `assignees` are the members whose assignments the request has. */
  #sync(member: Member, assignees: readonly Member[]): void {
    const assignments = assignees.map(({ id, assignment }) => ({ memberId: id, assignment: encodeAssignment(assignment) }));
    this.send(member, changed(sync(0, member.id, []), { assignments }, { assignment: encodeAssignment(member.assignment) }));
    this.resumeAtCommittedOffsets(member);
  }

  #joinRequest({ instanceId }: Member, memberId: string, reason: string | null): ScriptedExchange {
    const { assignor, topics, members } = this.world.story;
    const protocols = [{ name: assignor, metadata: encodeSubscription(topics) }];
    const timeouts = { sessionTimeoutMs: members.sessionSeconds * 1000, rebalanceTimeoutMs: members.pollIntervalSeconds * 1000 };
    return { ...changed(join(0, 0), { memberId, groupInstanceId: instanceId, protocols, reason, ...timeouts }), response: null };
  }
}
