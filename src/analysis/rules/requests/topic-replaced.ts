import type { Rule } from '../../findings/rule.ts';
import { replacements } from './shared/operations.ts';

export const topicReplaced: Rule = {
  code: 'topic-replaced',
  docs: {
    what: 'A topic was deleted and created again. It has its old name, and none of its records.',
    routineWhen: 'It is a topic for tests.',
    action: "Ask whoever did it. Consumers' committed offsets are gone too, and the new topic may have other configs.",
  },
  find: (cluster) => Array.from(replacements(cluster, false), (finding) => ({ ...finding, harm: { kind: 'records-lost', count: 1 } })),
};
