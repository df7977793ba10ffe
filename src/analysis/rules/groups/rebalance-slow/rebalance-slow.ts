import { groupBy, maxBy, type NonEmpty, sumOf, unique } from '../../../../base/collections.ts';
import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { spanOf } from '../../../../request/instants.ts';
import { type Message, message } from '../../../../wording/message.ts';
import { connectionOf } from '../../../entities/connections/connections.ts';
import { type Membership, memberships } from '../../../entities/groups/memberships.ts';
import type { LastingState } from '../../../findings/course.ts';
import type { Finding, Rule } from '../../../findings/rule.ts';
import { capturedUntil } from '../../../inference/capture/captured-spans.ts';
import { wouldShowTraffic } from '../../../inference/capture/coverage.ts';
import { RESTART_SECONDS } from '../../../inference/consumers/consumers.ts';
import { type RebalanceWait, slowRebalanceWaits } from '../../../inference/groups/rebalance-waits.ts';
import { networkFindingCodes } from '../../../inference/network/path-faults.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { groupFields } from '../../../wording/groups/group-findings.ts';
import { INITIAL_DELAY_KEY } from './initial-delay.ts';
import { waitAdvice } from './rebalance-advice.ts';
import { explainWait } from './rebalance-explanation.ts';

export const rebalanceSlow: Rule = {
  code: 'rebalance-slow',
  docs: {
    title: 'Slow rebalance',
    what:
      'A rebalance waited long for a member or for the coordinator, or began only after the session timeout of a member that was gone. ' +
      'Meanwhile nobody read the partitions that were to be assigned.',
    causes: [
      'A member was killed, or closed without leaving its group.',
      'A member was still processing the records of its last poll.',
      `The group was empty, so the coordinator waited for more members, as ${INITIAL_DELAY_KEY} requires.`,
    ],
    routineWhen: 'A consumer was killed once, or it takes that long between polls by design.',
    action:
      'Close consumers at shutdown, so that they leave their group. Static members, and Kafka Streams with the classic protocol, by ' +
      'default stay in the group when closed. There the session timeout decides how long the others wait. Let a busy member ' +
      'process fewer records for each poll. `summary --rows rebalance` lists the members of each rebalance.',
  },
  causedBy: ['group-unsettled', 'broker-stopped', 'broker-unresponsive', ...networkFindingCodes],
  *find(model) {
    const waitsByGroup = groupBy(slowRebalanceWaits(model), ({ rebalance }) => rebalance.group);
    for (const waits of waitsByGroup.values()) yield findingOf(model, waits);
  },
};

/** The finding about a group's slow rebalances. It describes the longest wait. */
function findingOf(model: Model, waits: NonEmpty<RebalanceWait>): Finding {
  const wait = maxBy(waits, ({ millis }) => millis);
  const { rebalance, reason, awaitedMembers, millis, membersGoneAt, partitions = [] } = wait;
  const { group, participants, lateMembers, absentMembers, first, last } = rebalance;
  const membership = memberships(model).get(group) as Membership;
  const configKeys = reason === 'only-new-members' ? [INITIAL_DELAY_KEY] : [];

  const outlastsOrdinaryRestart = millis >= RESTART_SECONDS * 1000;
  const totalMillis = sumOf(waits, (each) => each.millis);
  const effect = effectOf(wait);
  const { title, text = [], probableCause } = explainWait(model, wait, effect);

  return {
    title,
    text: [
      ...text,
      waits.length > 1 && message`the group had ${waits.length} slow rebalances, and the times shown are those of the longest`,
    ],
    probableCause,
    action: waitAdvice(model, wait),
    about: {
      groups: [group],
      topics: unique(partitions, ({ topic }) => topic),
      clients: awaitedMembers.map(({ lastRequest }) => lastRequest.client),
      configKeys,
    },
    showValuesOf: configKeys,
    count: waits.length,
    first: membersGoneAt ?? first,
    last,
    ...groupFields(membership),
    // Only the requests of the other members show the wait.
    evidence: { view: 'trace', resource: group, clients: [], since: evidenceStartOf(wait) },
    course: waits.flatMap((each) => pendingJoins(model, each)),
    harm: outlastsOrdinaryRestart ? { kind: 'blocked', clients: participants.length, millis: totalMillis, effect } : null,
    subjects: [
      group,
      membership.lastRequest.server,
      ...[...lateMembers, ...absentMembers, ...awaitedMembers].map(({ lastRequest }) => lastRequest.client),
    ],
  };
}

/** The members that still wait for an unfinished rebalance. One that has disconnected may have joined at another coordinator. */
function pendingJoins(model: Model, { rebalance }: RebalanceWait): LastingState[] {
  if (rebalance.generation !== null) return [];

  return rebalance.participants
    .flatMap(({ join }) => join ?? [])
    .filter((join) => connectionOf(model, join)?.outcome === 'open' && wouldShowTraffic(model, join, join.sentAt, null))
    .map(({ server }) => ({ confirmedAt: capturedUntil(model, server), isOver: false }));
}

function effectOf({ rebalance, millis, membersGoneAt }: RebalanceWait): Message {
  const isUnfinished = rebalance.generation === null;
  const verb = isUnfinished ? 'has been waiting' : 'waited';
  // A wait begins before its rebalance if members are gone, and the coordinator has yet to notice.
  const beganBeforeRebalance = membersGoneAt !== undefined;
  return message`${say.group(rebalance.group)} ${verb} ${say.duration(millis)} ${beganBeforeRebalance ? 'for' : 'in'} a rebalance`;
}

/** The evidence starts early enough to include the last request of each member that was gone. */
function evidenceStartOf({ rebalance, awaitedMembers, membersGoneAt }: RebalanceWait): PacketPosition {
  const goneMembers = membersGoneAt ? [...rebalance.absentMembers, ...awaitedMembers] : rebalance.absentMembers;
  return spanOf([rebalance.first, ...goneMembers.map(({ lastRequest }) => lastRequest.sentAt)]).first;
}
