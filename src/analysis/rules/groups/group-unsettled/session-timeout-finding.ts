import { maxBy, type NonEmpty, sumOf } from '../../../../base/collections.ts';
import { spanOf } from '../../../../request/instants.ts';
import type { Client } from '../../../../request/request-info.ts';
import { type Message, message } from '../../../../wording/message.ts';
import type { Group } from '../../../entities/groups/groups.ts';
import type { Membership } from '../../../entities/groups/memberships.ts';
import type { Finding, PartialFinding } from '../../../findings/rule.ts';
import { changeBehindRemoval } from '../../../inference/configs/group-changes.ts';
import type { Removal } from '../../../inference/groups/removals.ts';
import { successorOf } from '../../../inference/groups/successors.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { groupChangeFields } from '../../../wording/configs/group-changes.ts';
import { joinSentences } from '../../../wording/sentences.ts';
import { sessionAdvice } from './session-advice.ts';
import { howOften, type LoopRebalances, timeoutFields } from './timeout-findings.ts';

// The finding of `group-unsettled` about members that the coordinator removed, because they sent no heartbeat within the session timeout.

/** The periods in which members of one group sent no heartbeat for longer than their session timeout. */
interface HeartbeatGaps {
  readonly group: Group;
  readonly clients: readonly Client[];
  /** The error codes with which the coordinator refused these members. */
  readonly errors: readonly number[];
  readonly count: number;
  readonly longest: Removal;
}

/** `loop` has the rebalances of the consumers that were removed and rejoined repeatedly, if there were any. */
export function findingOfRemovals(model: Model, membership: Membership, removals: NonEmpty<Removal>, loop: LoopRebalances | null): Finding {
  const longest = maxBy(removals, ({ millis }) => millis);
  // The span covers each gap between heartbeats, and the request that revealed the removal.
  const span = spanOf(removals.flatMap((removal) => [removal, removal.request]));
  const fields = timeoutFields(model, membership, removals, span, loop);
  const { clients, errors } = fields.about;

  const explanation = explainRemovals(model, removals, { group: membership.group, clients, errors, count: removals.length, longest });
  // For a member that got no error, the explanation already says that the consumer joined again.
  const hasRejoinedAfterError = errors.length > 0 && successorOf(model, longest.member) !== undefined;
  const rejoinSentence = hasRejoinedAfterError && message`the same process then joined again as a new member`;

  const millisPerClient = unreadMillis(removals) / clients.length;

  const cause = changeBehindRemoval(model, removals[0]);
  const change =
    cause &&
    groupChangeFields(model, cause, { otherwise: message`look for what keeps ${say.clientsInBrief(clients)} from sending heartbeats` });

  return {
    ...explanation,
    ...fields,
    ...(change && {
      ...change.slots,
      cause: joinSentences(change.slots.cause, explanation.cause),
      outcome: joinSentences(fields.outcome, change.slots.outcome),
      about: { ...fields.about, clients: [...clients, ...change.clients], configKeys: [cause.change.key] },
    }),
    more: [rejoinSentence, ...fields.more],
    harm: millisPerClient > 0 ? { kind: 'blocked', clients: clients.length, millis: millisPerClient, effect: explanation.title } : null,
  };
}

/** For how long in total nobody read the removed members' partitions. A member with an unknown assignment is assumed to have had some. */
function unreadMillis(removals: readonly Removal[]): number {
  return sumOf(removals, ({ member, millis }) => (member.assignment?.partitions === 0 ? 0 : millis));
}

/** The title, the cause and the advice. */
function explainRemovals(model: Model, removals: readonly Removal[], gaps: HeartbeatGaps): PartialFinding {
  const advice = sessionAdvice(model, gaps.clients, gaps.longest);
  if (removals.every(({ wasAlreadyRemoved }) => wasAlreadyRemoved)) return { ...findingOfGapAfterRemoval(gaps), ...advice };
  return { ...findingOfExpiry(gaps), ...advice };
}

function findingOfExpiry(gaps: HeartbeatGaps): PartialFinding {
  const { group, clients, count, longest } = gaps;
  const { timeout } = longest;
  const gap = say.duration(longest.millis);
  const gapSentence = message`${say.clients(clients)} ${gapPhrase(gaps)}`;

  if (timeout === null) {
    const sessions = count === 1 ? 'a session' : say.pluralize(count, 'session');
    return {
      title: message`the coordinator ended ${sessions} of ${say.group(group)} after ${gap} without a heartbeat`,
      seen: [joinSentences(gapSentence, sessionTimeoutSentence(longest)), removalSentences(gaps)],
      probableCause: message`the silence exceeded the session timeout`,
    };
  }

  return {
    title: message`session timeout (${say.duration(timeout.millis)}) expired${howOften(count)} in ${say.group(group)}: no heartbeat for ${gap}`,
    cause: gapSentence,
    // The title has the timeout. It needs a remark only if it was taken from the join of another member.
    seen: [timeout.isOwn ? null : sessionTimeoutSentence(longest), removalSentences(gaps)],
  };
}

/**
 * The member had been removed before the gap between heartbeats that the capture shows. Probably a similar, earlier gap caused the removal,
 * by exceeding either the session timeout or the rebalance timeout.
 */
function findingOfGapAfterRemoval(gaps: HeartbeatGaps): PartialFinding {
  const { group, clients, errors, longest } = gaps;
  return {
    title: message`a member of ${say.group(group)} was removed, and its later heartbeats were ${say.duration(longest.millis)} apart`,
    seen: [
      joinSentences(
        message`${say.clients(clients)} had already been removed, and then ${gapPhrase(gaps)}`,
        sessionTimeoutSentence(longest),
      ),
      message`the coordinator responded with ${say.list(errors.map(say.error))} before and after this gap`,
    ],
    probableCause: message`an earlier gap between heartbeats caused the removal, which is not in the capture`,
  };
}

function removalSentences({ clients, errors, longest: { member } }: HeartbeatGaps): Message {
  const { request: firstRequest, end } = member;
  const wasFirstRequestRefused = end?.request === firstRequest;
  const outcome =
    errors.length > 0
      ? message`the coordinator had removed the ${say.plural(clients.length, 'member')}, and responded with ${say.list(errors.map(say.error))}`
      : message`the consumer then joined as a new member`;
  return joinSentences(
    outcome,
    wasFirstRequestRefused && message`the member's first request in the capture already got this error, so the fault began earlier`,
  );
}

function gapPhrase({ count, longest }: HeartbeatGaps): Message {
  return message`sent neither a heartbeat nor a commit for ${count > 1 ? 'up to ' : ''}${say.duration(longest.millis)}`;
}

function sessionTimeoutSentence({ timeout }: Removal): Message {
  if (timeout === null) return message`the capture does not show the session timeout`;
  return message`${timeout.isOwn ? 'the session timeout is' : 'another member has a session timeout of'} ${say.duration(timeout.millis)}`;
}
