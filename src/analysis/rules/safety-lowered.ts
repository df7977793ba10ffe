import { grouped } from '../../printed/grouped.ts';
import { message } from '../../printed/message.ts';
import { aboutChanges, batches, batchMessage, undoneMessage } from '../findings/config-changes.ts';
import { alterations, riskOf } from '../findings/config-harm.ts';
import type { Rule } from '../findings/rule.ts';

export const safetyLowered: Rule = {
  code: 'safety-lowered',
  docs: {
    what: 'A config change puts acknowledged records at risk: a lower min.insync.replicas, unclean leader election, a cleanup.policy that removes more, or remote storage turned off.',
    routineWhen: 'Durability was traded for availability on purpose, for the length of an outage.',
    action: 'Ask whoever made the change, and restore the value when it is no longer needed.',
  },
  *find(cluster) {
    const risky = alterations(cluster).filter((change) => change.op !== 'RESET' && riskOf(change) !== null);
    for (const batch of grouped(risky, riskOf).flatMap(batches)) {
      const { changes } = batch;
      yield {
        ...aboutChanges(changes),
        message: message`${batchMessage(batch)}: ${riskOf(changes[0]) ?? ''}${undoneMessage(changes)}`,
        harm: { kind: 'data-at-risk', amount: changes.length },
      };
    }
  },
};
