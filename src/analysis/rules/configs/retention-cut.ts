import { message } from '../../../printed/message.ts';
import type { Rule } from '../../findings/rule.ts';
import { instantAt, secondsOf } from '../../model/series.ts';
import { aboutChanges, batches, batchMessage, undoneMessage } from './shared/config-changes.ts';
import { alterations, cutsRetention, DELETION_MILLIS } from './shared/config-harm.ts';

export const retentionCut: Rule = {
  code: 'retention-cut',
  docs: {
    what: 'The retention time or size of a topic, or its default, was lowered. Brokers delete the segments beyond it at their next retention check.',
    routineWhen: 'It was done to free disk space, and no consumer needs the older records.',
    action: 'If it was a mistake, restore the value at once: the check runs every log.retention.check.interval.ms, 5 minutes by default.',
  },
  find: (cluster) =>
    batches(alterations(cluster).filter((change) => change.op !== 'RESET' && cutsRetention(change, cluster))).map((batch) => ({
      ...aboutChanges(cluster, batch.changes),
      message: message`${batchMessage(batch, 'cut')}${undoneMessage(batch.changes)}`,
      until: instantAt(secondsOf(batch.changes[0].at) + DELETION_MILLIS / 1000),
      harm: { kind: 'records-lost', count: batch.changes.length },
    })),
};
