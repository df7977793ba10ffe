import { PAST_EVENT } from '../../findings/course.ts';
import type { Rule } from '../../findings/rule.ts';
import { replacements } from '../../inference/topics/replacements.ts';
import { failuresDuring, replacementFinding } from '../../wording/topics/replacement-finding.ts';

export const topicReplaced: Rule = {
  code: 'topic-replaced',
  docs: {
    title: 'Topic deleted and created again',
    what: 'A topic was deleted and created again, as the requests or a new topic id show. The new topic has none of the old records.',
    routineWhen: 'The topic is used only for tests.',
    action:
      "Find out whether it was intended; Kafka cannot restore the records or the committed offsets. Check the new topic's configs, " +
      'and restart any client that still fails. A job that keeps offsets in its own checkpoints must drop those of the old topic, ' +
      'or it may skip new records.',
  },
  *find(model) {
    for (const replacement of replacements(model).filter(({ wasTemporary }) => !wasTemporary)) {
      // A new topic id alone is no harm: a client that lists all topics also sees those that tests elsewhere create and delete.
      const isOfConcern = replacement.deletion || replacement.topic.traffic.length > 0 || failuresDuring(model, replacement).length > 0;
      yield {
        ...replacementFinding(model, replacement),
        course: PAST_EVENT,
        harm: isOfConcern ? { kind: 'records-lost', count: 1 } : null,
      };
    }
  },
};
