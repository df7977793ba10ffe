import { PAST_EVENT } from '../../findings/course.ts';
import type { Rule } from '../../findings/rule.ts';
import { sentence } from '../../findings/sentences.ts';
import { replacements } from '../../inference/topics/replacements.ts';
import { failuresDuring, GENERAL_ADVICE, replacementAdvice, replacementFinding } from '../../wording/topics/replacement-finding.ts';

export const topicReplaced: Rule = {
  code: 'topic-replaced',
  docs: {
    title: 'Topic deleted and created again',
    what:
      'A topic was deleted and created again, as the requests, a new topic id or later responses about the topic show. The new topic has ' +
      'none of the old records, and may lack the old configs.',
    routineWhen: 'The topic is used only for tests.',
    action: sentence(GENERAL_ADVICE),
  },
  *find(model) {
    for (const replacement of replacements(model).filter(({ wasTemporary }) => !wasTemporary)) {
      // A new topic id alone is no harm: a client that lists all topics also sees those that tests elsewhere create and delete.
      const isOfConcern = replacement.deletion || replacement.topic.traffic.length > 0 || failuresDuring(model, replacement).length > 0;
      yield {
        ...replacementFinding(model, replacement),
        action: replacementAdvice(model, replacement),
        course: PAST_EVENT,
        harm: isOfConcern ? { kind: 'records-lost', count: 1 } : null,
      };
    }
  },
};
