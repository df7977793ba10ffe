import { elapsed } from '../../../request/instants.ts';
import { message } from '../../../wording/message.ts';
import { connectionOf } from '../../entities/connections/connections.ts';
import type { AdminOperation } from '../../entities/operations.ts';
import { PAST_EVENT } from '../../findings/course.ts';
import type { Rule } from '../../findings/rule.ts';
import { adjacentOperations, adminOperations, earlierUsers, isTemporaryTopic } from '../../inference/admin/operations.ts';
import { blamedChanges } from '../../inference/requests/blame.ts';
import { replacements } from '../../inference/topics/replacements.ts';
import { type Model, memoized } from '../../model/model.ts';
import { operationFindings } from '../../wording/admin/operations.ts';

/** A test creates, uses and deletes its topic within this time. */
const TEMPORARY_TOPIC_MILLIS = 60_000;

export const recordsDeleted: Rule = {
  code: 'records-deleted',
  docs: {
    title: 'Topic or records deleted',
    what: 'Somebody deleted a topic or some of its records, or forced an unclean leader election.',
    routineWhen: 'The records were no longer needed.',
    action:
      'Ask whoever did it whether it was intended. Kafka cannot restore the records, so they would have to come from their source or ' +
      'a mirror.',
  },
  *find(model) {
    const losses = adminOperations(model).filter((each) => isReportedHere(model, each));
    const certainLosses = losses.filter((operation) => !mayBeTemporaryTopic(model, operation));
    const doubtfulLosses = losses.filter((operation) => mayBeTemporaryTopic(model, operation));

    for (const finding of operationFindings(model, certainLosses))
      yield { ...finding, course: PAST_EVENT, harm: { kind: 'records-lost', count: finding.count } };

    for (const finding of operationFindings(model, doubtfulLosses)) {
      const topics = finding.count === 1 ? 'the topic' : 'the topics';
      yield { ...finding, doubt: message`the capture begins too late to tell whether the client had just created ${topics} itself` };
    }
  },
};

/** The deletions of topics that were then created again. */
const replacingDeletions = memoized((model) => new Set(replacements(model).map(({ deletion }) => deletion)));

/**
 * Whether this rule reports an operation. Other rules report a topic deletion that made requests fail, or after which the topic was created
 * again.
 */
function isReportedHere(model: Model, operation: AdminOperation): boolean {
  if (operation.kind !== 'topic-deleted') return operation.kind === 'records-deleted' || operation.kind === 'unclean-election';

  const hasLaterCreationOrDeletion = adjacentOperations(model).get(operation)?.next !== undefined;
  const isReplaced = hasLaterCreationOrDeletion || replacingDeletions(model).has(operation);
  const isReportedElsewhere = blamedChanges(model).has(operation) || isReplaced;
  return !isReportedElsewhere && !isTemporaryTopic(model, operation);
}

/**
 * Whether the client may have created the deleted topic just before the capture: it was already connected, deleted the topic early in the
 * capture, and no other client was seen using it.
 */
function mayBeTemporaryTopic(model: Model, operation: AdminOperation): boolean {
  const { request } = operation;
  if (operation.kind !== 'topic-deleted') return false;

  const hasEarlierCreationOrDeletion = adjacentOperations(model).get(operation)?.previous !== undefined;
  if (hasEarlierCreationOrDeletion) return false;

  const isEarly = elapsed(model.capture.start, request.sentAt) < TEMPORARY_TOPIC_MILLIS;
  // A connection without a captured SYN was opened before the capture began.
  const wasAlreadyConnected = connectionOf(model, request)?.synCount === 0;
  return isEarly && wasAlreadyConnected && earlierUsers(operation).every((client) => client === request.client);
}
