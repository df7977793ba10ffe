import { type NonEmpty, unique } from '../../../../base/collections.ts';
import { elapsed, spanOf } from '../../../../request/instants.ts';
import type { Client } from '../../../../request/request-info.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import type { Membership } from '../../../entities/groups/memberships.ts';
import type { Finding } from '../../../findings/rule.ts';
import { finalRequestOf, type Rejoin } from '../../../inference/groups/rejoin-chains.ts';
import { mostly, type RejoinLoop } from '../../../inference/groups/rejoins.ts';
import * as say from '../../../names/say.ts';
import { groupFields, rebalanced } from '../../../wording/groups/group-findings.ts';
import type { LoopRebalances } from './timeout-findings.ts';

// A loop is one consumer that rejoined its group repeatedly, each time as a new member.

/** The finding about loops that no timeout explains. The longest loop is first. */
export function findingOfLoops(membership: Membership, loops: NonEmpty<RejoinLoop>, { span, loop, outcome }: LoopRebalances): Finding {
  const { group } = membership;
  const rejoins = loops.flatMap((loop) => loop.rejoins);
  const clients = rejoins.map(({ newMember }) => newMember.request.client);
  const kind = kindOf(loops[0]);
  const millis = elapsed(span.first, span.last);
  const effect = rebalanced(group, span);

  // The evidence needs a start of its own only if a member departed before the first rebalance.
  const departures = rejoins.map(({ oldMember }) => finalRequestOf(oldMember).sentAt);
  const earliest = spanOf([span.first, ...departures]).first;
  const evidenceStart = earliest === span.first ? null : earliest;

  return {
    title: message`${effect} as ${loops.length === 1 ? 'a consumer' : 'consumers'} kept rejoining`,
    seen: [
      message`${whoRejoins(loops)} ${departureVerb(rejoins, loops.length)} and rejoined ${say.times(rejoins.length)}`,
      kind !== 'removed-or-fenced' && leaveReasonSentence(loops[0]),
    ],
    outcome,
    ...causeAndAdvice(kind, clients),
    followUp: message`if the reason for the rejoins is not known, look in the log of ${say.clientsInBrief(clients)}`,
    about: { groups: [group], clients: [...clients, ...rejoins.map(({ oldMember }) => oldMember.request.client)] },
    ...span,
    course: [loop],
    ...groupFields(membership, evidenceStart),
    harm: loops.every((each) => isHarmless(each) || mayBeJob(each)) ? null : { kind: 'blocked', clients: loops.length, millis, effect },
    doubt: loops.some(mayBeJob)
      ? message`the capture lacks the log ends, so each run may have read all available records, as a job does`
      : null,
    subjects: [group, ...clients],
  };
}

type LoopKind = 'same-process' | 'removed-or-fenced' | 'restarts';

function kindOf({ rejoins }: RejoinLoop): LoopKind {
  if (mostly(rejoins, ({ isSameProcess }) => isSameProcess)) return 'same-process';
  if (mostly(rejoins, ({ oldMember }) => oldMember.end !== null && oldMember.end.how !== 'left')) return 'removed-or-fenced';
  return 'restarts';
}

function whoRejoins(loops: NonEmpty<RejoinLoop>): Message {
  const latestClientOf = ({ rejoins }: RejoinLoop) => (rejoins.at(-1) as Rejoin).newMember.request.client;
  if (loops.length > 1) return message`${say.pluralize(loops.length, 'consumer')} (${say.clients(loops.map(latestClientOf))})`;

  const [loop] = loops;
  const { id, host } = latestClientOf(loop);
  const hasIdChanged = loop.rejoins.some(({ oldMember }) => oldMember.request.client.id !== id);
  if (hasIdChanged) return message`a consumer on ${say.host(host)}, last seen as client ${say.clientId(id)},`;
  return say.clientOnHost({ id, host });
}

/** `left`, `was removed` or `was fenced` if all the old members ended in that way, and otherwise `dropped out`. */
function departureVerb(rejoins: readonly Rejoin[], consumerCount: number): Message {
  const [ending, ...otherEndings] = unique(rejoins, ({ oldMember }) => oldMember.end?.how);
  if (otherEndings.length > 0 || ending === undefined) return literal('dropped out');
  if (ending === 'left') return literal('left');
  return message`${say.be(consumerCount, 'past')} ${literal(ending)}`;
}

function leaveReasonSentence({ rejoins }: RejoinLoop): Message | null {
  const reason = rejoins.map(({ oldMember }) => oldMember.end?.reason).find(Boolean);
  return reason ? message`the consumer left with the reason ${say.quoted(reason)}` : null;
}

function causeAndAdvice(kind: LoopKind, clients: readonly Client[]): Pick<Finding, 'probableCause' | 'action'> {
  const who = say.clientsInBrief(clients);
  if (kind === 'restarts') {
    return {
      probableCause: message`the consumer keeps restarting`,
      action: message`find the reason for the restarts in the log and the exit status of ${who}. If the application creates a consumer for each task, keep one open instead`,
    };
  }
  return {
    action: message`find the reason for the rejoins in the log of ${who}, and look for code that unsubscribes or blocks between polls`,
  };
}

/** The consumer is a new process each time, and commits all available records before it ends. */
function isHarmless({ commitsAllRecords, rejoins }: RejoinLoop): boolean {
  return commitsAllRecords === true && !rejoins.some(({ isSameProcess }) => isSameProcess);
}

/** The consumer is a new process each time, advances its offsets and leaves. Only the leaders would show whether records remained. */
function mayBeJob({ commitsAllRecords, rejoins }: RejoinLoop): boolean {
  const isOrderlyRun = ({ isSameProcess, oldMember }: Rejoin) => !isSameProcess && oldMember.end?.how === 'left';
  return commitsAllRecords === null && rejoins.every(isOrderlyRun) && (rejoins.at(-1) as Rejoin).oldMember.advancedAt !== null;
}
