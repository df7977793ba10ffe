import type { Rule } from '../../findings/rule.ts';
import { replacementFinding, replacements } from './shared/replacements.ts';

export const topicReplaced: Rule = {
  code: 'topic-replaced',
  docs: {
    title: 'Topic deleted and created again',
    what: 'A topic was deleted and created again. The new topic has the same name, but none of the old records.',
    routineWhen: 'The topic is used only for tests.',
    action: "Ask whoever did it. The consumers' committed offsets are gone too, and the new topic may have different configs.",
  },
  *find(cluster) {
    for (const replacement of replacements(cluster))
      if (!replacement.wasTemporary) yield { ...replacementFinding(cluster, replacement), harm: { kind: 'records-lost', count: 1 } };
  },
};
