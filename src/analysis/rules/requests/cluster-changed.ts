import type { Rule } from '../../findings/rule.ts';
import type { Operation } from '../../model/operations.ts';
import { blamedChanges } from './shared/blame.ts';
import { adminOperations, operationFindings, replacements } from './shared/operations.ts';

const OF_OTHER_RULES = new Set<Operation['kind']>(['topic-created', 'topic-deleted', 'records-deleted', 'unclean-election']);

export const clusterChanged: Rule = {
  code: 'cluster-changed',
  docs: {
    what: "Somebody changed ACLs, quotas, passwords, partitions or a group's offsets, or deleted a group.",
    routineWhen: 'It is planned work.',
    action: 'Nothing, if you expected it.',
  },
  find(cluster) {
    const isShown = (each: Operation) => !OF_OTHER_RULES.has(each.kind) && !blamedChanges(cluster).has(each);
    return [...replacements(cluster, true), ...operationFindings(cluster, adminOperations(cluster).filter(isShown))];
  },
};
