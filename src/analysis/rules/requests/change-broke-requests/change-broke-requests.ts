import { groupBy } from '../../../../base/collections.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import type { Failure } from '../../../entities/failures.ts';
import { type Finding, type Rule, senderFields } from '../../../findings/rule.ts';
import { causingChanges, doubtAbout } from '../../../inference/requests/blame.ts';
import { isConfigChange, type SuspectChange } from '../../../inference/requests/suspects.ts';
import { reportedErrors } from '../../../inference/requests/triage.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { errorCourse } from '../../../wording/requests/error-course.ts';
import { harmOf } from '../../../wording/requests/error-findings.ts';
import { impactSentence } from '../../../wording/requests/error-impact.ts';
import { type ErrorSummary, summarize } from '../../../wording/requests/error-summary.ts';
import { joinSentences } from '../../../wording/sentences.ts';
import { accessChangeFields } from './access-change.ts';
import { adviceAfterRecovery, adviceAfterUndo, changeAdvice } from './change-advice.ts';
import { type ChangeDescription, describeChange } from './change-description.ts';
import { changeOutcome } from './change-outcome.ts';
import { withQuotaOutcome } from './quota-change.ts';

export const changeBrokeRequests: Rule = {
  code: 'change-broke-requests',
  docs: {
    title: 'Requests failed after a change',
    what: 'Somebody changed a config, an ACL, a quota or a password, or deleted a topic. Requests then failed with the error that Kafka gives after such a change.',
    routineWhen: 'The change was meant to stop those clients.',
    action: 'Ask why the change was made. Then undo it, or adapt the clients.',
  },
  isMarkedAsNotice: true,
  causedBy: ['topic-replaced'],
  *find(model) {
    for (const [causingChange, errors] of groupBy(reportedErrors(model), ({ failure }) => causingChanges(model).get(failure))) {
      if (causingChange === undefined) continue;

      const summary = summarize(errors);
      yield withQuotaOutcome(model, causingChange, summary, findingOf(model, causingChange, summary));
    }
  },
};

function findingOf(model: Model, causingChange: SuspectChange, summary: ErrorSummary): Finding {
  const { change, request, at } = causingChange;
  const description = describeChange(model, causingChange, summary.failure);
  const outcome = changeOutcome(model, causingChange, summary);
  const author = request ? [request.client] : [];
  const isTopicDeletion = !isConfigChange(change) && change.kind === 'topic-deleted';

  // A change to all brokers, or to an ACL with a prefix or wildcard, hurts topics that it doesn't name.
  const changedTopics = description.about.topics ?? [];
  const hurtTopics = summary.isOnlyThrottled ? [] : summary.resources.about.topics;
  const otherTopics = hurtTopics.filter((topic) => !changedTopics.includes(topic));

  // The rule `throttled` reports the impact of throttling, so here that is only a detail.
  const impact = joinSentences(
    impactSentence(summary, { hasCount: true }),
    otherTopics.length > 0 && message`the failed requests were for ${say.topics(hurtTopics)}`,
  );

  return {
    title: message`${symptomMessage(summary)} after ${description.titleClause}`,
    ...causeFields(description, doubtOf(model, causingChange, summary.failures)),
    impact: summary.isOnlyThrottled ? null : impact,
    outcome: outcome.sentence,
    more: [summary.isOnlyThrottled && impact, ...outcome.furtherSentences],
    about: {
      ...description.about,
      topics: [...changedTopics, ...otherTopics],
      clients: [...summary.clients, ...author, ...outcome.clients],
      errors: summary.codes,
    },
    action: outcome.isUndone ? adviceAfterUndo(summary) : changeAdvice(model, causingChange, summary),
    followUp: outcome.isUndone ? adviceAfterUndo(summary) : adviceAfterRecovery(summary),
    count: summary.count,
    first: at,
    last: summary.last,
    course: errorCourse(model, summary.failures),
    ...(request && senderFields(request)),
    ...description.resourceFields,
    evidence: description.evidence,
    // Deleting a topic deletes its records, so it ranks as a loss. The count of 1 stands for the topic, not for a record.
    harm: isTopicDeletion ? { kind: 'records-lost', count: 1 } : harmOf(summary),
    // Another finding with this change among its subjects, such as `topic-replaced`, becomes the cause of this finding.
    explainedBy: [change],
    // In the other direction, these let other findings be linked to this one as its symptoms.
    subjects: [causingChange, change, ...summary.clients],
    ...accessChangeFields(model, summary, outcome),
  };
}

/** The words before "after" in a title such as `Produce failed 3 times after max.message.bytes of topic "a" was changed`. */
function symptomMessage({ isOnlyThrottled, responses, apis, errors }: ErrorSummary): Message {
  if (isOnlyThrottled) return message`requests were throttled ${say.times(responses)}`;
  if (errors[0].family === 'login') return message`the login failed ${say.times(responses)}`;
  return message`${apis.length === 1 ? say.api(errors[0].failure.request.apiKey) : 'requests'} failed ${say.times(responses)}`;
}

/** Why the capture can't prove that the change caused the failures; null if it proves that for at least one. */
function doubtOf(model: Model, causingChange: SuspectChange, failures: readonly Failure[]): Message | null {
  const doubts = failures.map((failure) => doubtAbout(model, causingChange, failure));
  const [firstDoubt] = doubts;
  const isAnyProven = doubts.includes(null);
  return firstDoubt && !isAnyProven ? literal(firstDoubt) : null;
}

/** A change that is not the proven cause is reported as an observation. */
function causeFields(
  { sentence, detail, probableCause }: ChangeDescription,
  doubt: Message | null,
): Pick<Finding, 'cause' | 'seen' | 'probableCause'> {
  if (doubt === null) return { cause: sentence, seen: [detail], probableCause };
  return { seen: [sentence, detail], probableCause: message`the change caused this, although ${doubt}` };
}
