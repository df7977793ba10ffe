import { groupBy, maxOf, type NonEmpty, unique } from '../../../../base/collections.ts';
import { OFFSET_COMMIT } from '../../../../protocol/schema/api-keys.ts';
import { compareTimes, isAfter, type Span, spanOf } from '../../../../request/instants.ts';
import type { Client } from '../../../../request/request-info.ts';
import { type Message, message } from '../../../../wording/message.ts';
import { offsetsByGroup } from '../../../entities/consumers/offsets.ts';
import { countResponses, type Failure, failuresOf } from '../../../entities/failures.ts';
import type { Group } from '../../../entities/groups/groups.ts';
import type { CountedSpan, Membership } from '../../../entities/groups/memberships.ts';
import { type Course, hasEnded, type RepeatedFailure } from '../../../findings/course.ts';
import { pausesBetween } from '../../../findings/repetitions.ts';
import type { PollTimeout } from '../../../inference/groups/poll-timeouts.ts';
import { formerMemberErrors, type Removal } from '../../../inference/groups/removals.ts';
import { laterJoinOf } from '../../../inference/groups/successors.ts';
import { kindOfMember } from '../../../inference/groups/timeouts.ts';
import { intermittentSuccesses } from '../../../inference/requests/successes.ts';
import { type Model, memoized } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { offsetsInPartitions } from '../../../wording/consumers/partition-offsets.ts';
import { groupFields, rebalanced } from '../../../wording/groups/group-findings.ts';
import { joinSentences } from '../../../wording/sentences.ts';
import { nextTimeouts } from './next-timeouts.ts';
import { hasCommittedBeyond, repeatedRecordsSentence, rewindsAfter } from './rewinds.ts';

// What the findings of `group-unsettled` about session timeouts and about poll timeouts have in common.

/** The rebalances of consumers that kept rejoining. */
export interface LoopRebalances {
  readonly span: CountedSpan;
  /** The same as a part of a course. A stable group counts as its success. */
  readonly loop: RepeatedFailure;
  /** A sentence if the group was stable for long afterwards. */
  readonly outcome: Message | null;
}

const failuresByGroup = memoized((model) => groupBy(failuresOf(model), ({ group }) => group));

/** The fields that both kinds of timeout have. `impact` and `more` describe the consequences. */
export function timeoutFields(
  model: Model,
  membership: Membership,
  timeouts: NonEmpty<Removal | PollTimeout>,
  span: Span,
  rejoinLoop: LoopRebalances | null,
) {
  const { group } = membership;
  const clients = unique(timeouts, ({ request }) => request.client);
  const refusals = refusalsOf(model, group, new Set(clients));
  const refusedCommits = refusals.filter(({ request, last }) => request.apiKey === OFFSET_COMMIT && isAfter(last, span.first));

  const isConsumerWithoutCommits = !mayHaveCommitted(model, group) && kindOfMember(model, timeouts[0].member) === 'consumer';

  // A rewind is a partition in which a client went back and fetched records again.
  const rewinds = rewindsAfter(model, group, clients, timeouts[0].request);
  const mayOnlyHavePrefetched = refusedCommits.length === 0 && (rewinds.length === 0 || hasCommittedBeyond(model, group, rewinds));
  const repeats = repeatedRecordsSentence(model, group);

  return {
    impact: joinSentences(
      refusedCommitsSentence(refusedCommits),
      isConsumerWithoutCommits && message`the capture shows no successful commit by the group`,
      repeats,
      repeats && mayOnlyHavePrefetched && message`that does not prove that they were processed twice, because consumers prefetch records`,
    ),
    outcome: rejoinLoop?.outcome,
    more: [
      rewinds.length > 0 && message`the group went back to ${offsetsInPartitions(rewinds)}`,
      rejoinLoop && rebalanced(group, rejoinLoop.span),
    ],
    about: {
      groups: [group],
      topics: unique(rewinds, ({ partition }) => partition.topic),
      clients,
      errors: unique(refusals, ({ code }) => code),
    },
    count: timeouts.length,
    ...spanOf(rejoinLoop ? [span, rejoinLoop.span.last] : [span]),
    // Without a commit, the group's lag goes on growing. So this finding can cause others until the capture ends.
    ...(isConsumerWithoutCommits && { until: model.capture.end }),
    course: [...nextTimeouts(model, membership, timeouts), ...repeatedTimeouts(model, group, timeouts, rejoinLoop)],
    ...groupFields(membership),
    subjects: [group, ...clients],
  };
}

/** The errors that these clients got because they were no longer members. */
function refusalsOf(model: Model, group: Group, clients: ReadonlySet<Client>): Failure[] {
  const failures = failuresByGroup(model).get(group) ?? [];
  return failures.filter(({ code, request }) => formerMemberErrors.has(code) && clients.has(request.client));
}

function mayHaveCommitted(model: Model, group: Group): boolean {
  const offsets = offsetsByGroup(model).get(group) ?? [];
  // An unsettled commit belongs to a transaction whose outcome the capture may not show, so it may have succeeded.
  return offsets.some(({ commits, unsettledCommits }) => commits + unsettledCommits > 0);
}

function refusedCommitsSentence(refusedCommits: readonly Failure[]): Message | null {
  if (refusedCommits.length === 0) return null;

  const errors = unique(refusedCommits, ({ code }) => code).map(say.error);
  return message`${say.pluralize(countResponses(refusedCommits), 'commit')} failed with ${say.list(errors)}`;
}

/** ` twice`, or nothing for a single time. */
export function howOften(count: number): Message | '' {
  return count > 1 ? message` ${say.times(count)}` : '';
}

/** A consumer has recovered if it commits again, or if its group became stable. Either must outlast the time that a timeout takes. */
function repeatedTimeouts(
  model: Model,
  group: Group,
  timeouts: NonEmpty<Removal | PollTimeout>,
  rejoinLoop: LoopRebalances | null,
): Course {
  const timeToFailMillis = maxOf(timeouts, (timeout) => ('intervalMillis' in timeout ? (timeout.intervalMillis ?? 0) : 0));
  const stablePeriod = rejoinLoop?.loop.successes ?? null;

  const parts = Array.from(
    groupBy(timeouts, ({ request }) => request.client),
    ([client, own]) => {
      const times = own.map(({ request }) => request.sentAt).sort(compareTimes);
      const latestClient = laterJoinOf(model, group, (own.at(-1) ?? own[0]).request)?.client ?? client;
      const successes = intermittentSuccesses(model, { client: latestClient, apiKey: OFFSET_COMMIT }, timeToFailMillis);
      const isSettled = stablePeriod !== null && rejoinLoop?.outcome;
      return { ...spanOf(times), count: times.length, pauses: pausesBetween(times), successes: isSettled ? stablePeriod : successes };
    },
  );
  return rejoinLoop === null || hasEnded(parts) ? parts : [...parts, rejoinLoop.loop];
}
