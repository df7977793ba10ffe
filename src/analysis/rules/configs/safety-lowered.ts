import { grouped } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import type { Rule } from '../../findings/rule.ts';
import { blamedChanges } from '../requests/shared/blame.ts';
import { aboutChanges, batches, batchMessage, undoneMessage } from './shared/config-changes.ts';
import { alterations, riskOf } from './shared/config-harm.ts';

export const safetyLowered: Rule = {
  code: 'safety-lowered',
  docs: {
    what: 'A config change puts acknowledged records at risk: a lower min.insync.replicas, unclean leader election, a cleanup.policy that removes more, or remote storage turned off.',
    routineWhen: 'Durability was traded for availability on purpose, for the length of an outage.',
    action:
      'Ask whoever made the change. Restore cleanup.policy at once if it was a mistake. ' +
      'Before raising min.insync.replicas again, check that every ISR is that large, or writes will fail.',
  },
  causedBy: ['change-broke-requests'],
  *find(cluster) {
    const risky = alterations(cluster).filter((change) => change.op !== 'RESET' && riskOf(change, cluster) !== null);
    for (const batch of grouped(risky, (change) => riskOf(change, cluster)).flatMap(batches)) {
      const { changes } = batch;
      yield {
        ...aboutChanges(cluster, changes),
        message: message`${batchMessage(batch)}: ${riskOf(changes[0], cluster) ?? ''}${undoneMessage(changes)}`,
        explainedBy: changes.every((change) => blamedChanges(cluster).has(change)) ? changes : [],
        harm: { kind: 'data-at-risk', count: changes.length },
      };
    }
  },
};
