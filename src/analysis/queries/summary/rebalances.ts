import type { RebalanceMember, RebalanceRow } from '../../../contract/rebalance-row.ts';
import { isoEndTime, isoTime } from '../../../contract/time.ts';
import { GROUP, TOPIC } from '../../../protocol/schema/enums.ts';
import { elapsed, type PacketNames } from '../../../request/instants.ts';
import { expiriesOf } from '../../inference/groups/expiries.ts';
import { type Rebalance, rebalancesOf } from '../../inference/groups/rebalances.ts';
import type { Member } from '../../model/groups/members.ts';
import type { Participant } from '../../model/groups/participants.ts';
import type { Model } from '../../model/model.ts';
import type { Scope } from '../../scope/scope.ts';

/** The most topics listed for one member. A subscription by pattern may match thousands. */
const NAMED_TOPICS = 100;

/** What is known of a member in one rebalance, and what became of it. Little is known of a member that did not take part. */
interface MemberOutcome extends Partial<Participant> {
  readonly memberId: string;
  readonly outcome: RebalanceMember['outcome'];
}

/** The rebalances in order of time. If the filter matches one member, the row still has all members. */
export function* rebalanceRows(scope: Scope, packets: PacketNames): Generator<RebalanceRow> {
  for (const rebalance of rebalancesOf(scope.model)) {
    if (!matchesFilter(scope, rebalance)) continue;

    const { group, server, generation, isClassic, first, last, participants, leader } = rebalance;
    const millis = elapsed(first, last);
    yield {
      type: 'rebalance',
      group: group.id,
      server: server.address,
      generation,
      protocol: isClassic ? 'classic' : 'heartbeat',
      assignor: participants.find(({ assignor }) => assignor)?.assignor ?? null,
      firstTime: isoTime(first),
      lastTime: isoEndTime(first, last),
      ...packets.ref(first),
      durationMs: Number.isNaN(millis) ? null : millis,
      // Only the JoinGroup response to the group leader lists all members.
      hasAllMembers: leader !== undefined,
      members: membersOf(scope.model, rebalance),
    };
  }
}

function matchesFilter(scope: Scope, { group, participants, absentMembers, left, first, last }: Rebalance): boolean {
  if (!scope.overlapsWindow(first, last)) return false;

  const joinsAndSyncs = participants.flatMap(({ join, sync }) => [join, sync]);
  const lastRequests = [...absentMembers, ...left].map(({ lastRequest }) => lastRequest);
  const hasMatchingRequest = [...joinsAndSyncs, ...lastRequests].some((request) => request && scope.selectsRequest(request));
  if (!hasMatchingRequest) return false;

  const hasMatchingTopic = ({ topics }: Participant) => topics?.some((name) => scope.selectsResource({ type: TOPIC, name }));
  return scope.selectsResource({ type: GROUP, name: group.id }) || participants.some(hasMatchingTopic);
}

function membersOf(model: Model, rebalance: Rebalance): RebalanceMember[] {
  // The group had to wait both for the members that joined late and for those that never joined (`absent`).
  const awaitedMembers = new Set([...rebalance.lateMembers, ...rebalance.absentMembers]);
  const unsyncedMembers = new Set(rebalance.unsynced);

  return outcomesOf(model, rebalance).map((memberOutcome) => {
    const { memberId, member, topics, assignment } = memberOutcome;
    return {
      memberId,
      ...clientFields(memberOutcome),
      outcome: memberOutcome.outcome,
      statedReason: memberOutcome.reason ?? null,
      isLeader: memberId === memberOutcome.leaderId,
      topics: topics?.slice(0, NAMED_TOPICS) ?? null,
      topicCount: topics?.length ?? null,
      ...(memberOutcome.pattern !== undefined && { topicPattern: memberOutcome.pattern }),
      assignors: memberOutcome.assignors ?? null,
      assignment: assignment?.map(({ topic, partitions }) => ({ topic: model.topics.name(topic), partitions })) ?? null,
      waitedFor: member !== undefined && awaitedMembers.has(member),
      synced: hasSynced(memberOutcome, unsyncedMembers),
    };
  });
}

/** The members of the new generation, and then those of the previous one that are gone. */
function outcomesOf(model: Model, rebalance: Rebalance): MemberOutcome[] {
  const { participants, absentMembers, absentStatic, left } = rebalance;
  // A static member that did not join stays in the group, so it is among the participants.
  const absentStaticById = new Map(absentStatic.map((member) => [member.id, member]));
  const expiredMembers = (expiriesOf(model).get(rebalance) ?? []).map(({ member }) => member);
  const missingMembers = new Set([...absentMembers, ...expiredMembers, ...left]);
  const removedMembers = [...missingMembers].filter(({ id }) => !absentStaticById.has(id));

  return [
    ...participants.map((each) => participantOutcome(each, absentStaticById.get(each.memberId))),
    ...removedMembers.map(removalOutcome),
  ];
}

function participantOutcome(participant: Participant, absentStaticMember: Member | undefined): MemberOutcome {
  if (absentStaticMember !== undefined) return { ...participant, member: absentStaticMember, outcome: 'absent' };
  if (participant.isNew === undefined) return { ...participant, outcome: null };
  return { ...participant, outcome: participant.isNew ? 'joined' : 'rejoined' };
}

function removalOutcome(member: Member): MemberOutcome {
  return { member, memberId: member.id, reason: member.end?.reason ?? undefined, outcome: member.end?.how === 'left' ? 'left' : 'absent' };
}

function clientFields({ join, sync, member }: MemberOutcome): Pick<RebalanceMember, 'clientId' | 'client'> {
  const request = join ?? sync ?? member?.lastRequest;
  return { clientId: request?.client.id ?? null, client: request?.endpoint ?? null };
}

/** Null if the capture has no SyncGroup of the member, but may have missed it. */
function hasSynced({ sync, member }: MemberOutcome, unsyncedMembers: ReadonlySet<Member>): boolean | null {
  if (sync) return true;
  if (member !== undefined && unsyncedMembers.has(member)) return false;
  return null;
}
