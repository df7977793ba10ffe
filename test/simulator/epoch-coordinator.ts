import type { EncodableStruct } from '../../src/protocol/encode/encode.ts';
import { errorCodeOf } from '../helpers/error-codes.ts';
import { changed, epoch } from '../helpers/group-lab.ts';
import { idOf } from '../helpers/traffic-lab.ts';
import { Coordinator, type Member } from './coordinator.ts';
import type { Connection } from './network.ts';
import type { Partition } from './partition.ts';

const JOIN_EPOCH = 0;
const LEAVE_EPOCH = -1;
const STATIC_LEAVE_EPOCH = -2;

/** The consumer group protocol (KIP-848). A member gets the group's epoch once it has given up the partitions that others are to have. */
export class EpochCoordinator extends Coordinator {
  /** The default of group.consumer.heartbeat.interval.ms. */
  readonly heartbeatSeconds = 5;
  #groupEpoch = 1;

  joinAsNewMember(connection: Connection): Member {
    const { topics, members } = this.world.story;
    const { member, isReplacement } = this.add(connection);
    if (!isReplacement) this.#groupEpoch++;

    const subscription = { subscribedTopicNames: topics.map(({ name }) => name), rebalanceTimeoutMs: members.pollIntervalSeconds * 1000 };
    const inherited = member.assignment;
    member.assignment = [];
    const assignment = isReplacement ? inherited : this.#availableTo(member);
    this.#assign(member, { memberEpoch: JOIN_EPOCH, ...subscription }, assignment, isReplacement ? member.generation : this.#groupEpoch);
    return member;
  }

  rejoin(member: Member): void {
    // The consumer has discarded the records that it had fetched.
    for (const partition of member.assignment) partition.fetchOffset = partition.position;
    member.assignment = this.#keptBy(member);
    this.#assign(member, { topicPartitions: byTopicId(member.assignment) }, this.#availableTo(member), this.#groupEpoch);
  }

  heartbeat(member: Member): boolean {
    const kept = this.#keptBy(member);
    const mustRevoke = kept.length < member.assignment.length;
    if (mustRevoke) this.#exchange(member, {}, { assignment: { topicPartitions: byTopicId(kept) } });
    else this.#assign(member, {}, this.#availableTo(member), this.#groupEpoch);
    return mustRevoke;
  }

  /** A static member keeps its partitions until its session expires. */
  leave(member: Member): void {
    const memberEpoch = member.instanceId === null ? LEAVE_EPOCH : STATIC_LEAVE_EPOCH;
    const errorCode = this.members.has(member) ? 0 : errorCodeOf('UNKNOWN_MEMBER_ID');
    this.#exchange(member, { memberEpoch }, { memberEpoch, errorCode });
    if (member.instanceId === null) this.remove(member);
  }

  redirect(member: Member): void {
    this.#exchange(member, {}, { errorCode: errorCodeOf('NOT_COORDINATOR') });
  }

  protected remove(member: Member): void {
    if (this.members.delete(member)) this.#groupEpoch++;
  }

  #keptBy(member: Member): Partition[] {
    return this.targetAssignmentOf(member).filter((partition) => member.assignment.includes(partition));
  }

  /** Its target assignment, without the partitions that another member still has. */
  #availableTo(member: Member): Partition[] {
    const taken = this.membersByHost().flatMap((other) => (other === member ? [] : other.assignment));
    return this.targetAssignmentOf(member).filter((partition) => !taken.includes(partition));
  }

  /** Responds with an epoch and partitions. The member looks up the offsets of new partitions, and acknowledges them. */
  #assign(member: Member, request: EncodableStruct, assignment: readonly Partition[], memberEpoch: number): void {
    const added = assignment.filter((partition) => !member.assignment.includes(partition));
    const topicPartitions = byTopicId(assignment);
    const isNews = added.length > 0 || request['memberEpoch'] === JOIN_EPOCH;
    this.#exchange(member, request, { memberEpoch, assignment: isNews ? { topicPartitions } : null });
    member.generation = memberEpoch;
    if (added.length === 0) return;

    member.assignment = assignment;
    member.assignedAt = this.world.network.now;
    this.resumeAtCommittedOffsets(member, added);
    this.#exchange(member, { topicPartitions }, {});
  }

  #exchange(member: Member, request: EncodableStruct, response: EncodableStruct): void {
    const unchanged = epoch(0, { from: member.generation, to: member.generation });
    this.send(member, changed(unchanged, { instanceId: member.instanceId, ...request }, response));
  }
}

function byTopicId(partitions: readonly Partition[]) {
  const byTopic = Map.groupBy(partitions, ({ topic }) => topic);
  return Array.from(byTopic, ([{ name }, itsPartitions]) => ({ topicId: idOf(name), partitions: itsPartitions.map(({ index }) => index) }));
}
