import type { Operation } from '../../entities/operations.ts';
import type { Rule } from '../../findings/rule.ts';
import { operationFindings } from '../../findings/wording/operations.ts';
import { blamedChanges } from '../../inference/requests/blame.ts';
import { adminOperations } from '../../inference/requests/operations.ts';
import { replacementFinding, replacements } from './shared/replacements.ts';

const OF_OTHER_RULES = new Set<Operation['kind']>(['topic-created', 'topic-deleted', 'records-deleted', 'unclean-election']);

export const clusterChanged: Rule = {
  code: 'cluster-changed',
  docs: {
    title: 'Admin operation',
    what: 'Somebody changed ACLs, quotas, passwords, partitions or the offsets of a group, or deleted a group.',
    routineWhen: 'The change was planned.',
    action: 'Nothing needs to be done if you expected the change.',
  },
  *find(cluster) {
    // Replacing a temporary topic loses nothing, but the change of its configs may still matter.
    for (const replacement of replacements(cluster))
      if (replacement.wasTemporary && replacement.changes.length > 0) yield replacementFinding(cluster, replacement);
    const isShown = (each: Operation) => !OF_OTHER_RULES.has(each.kind) && !blamedChanges(cluster).has(each);
    yield* operationFindings(cluster, adminOperations(cluster).filter(isShown));
  },
};
