import { message } from '../../printed/message.ts';
import { blamedChanges } from '../findings/blame.ts';
import { aboutChanges, batches, batchMessage } from '../findings/config-changes.ts';
import { alterations, cutsRetention, fights, riskOf } from '../findings/config-harm.ts';
import type { Rule } from '../findings/rule.ts';

export const configChanged: Rule = {
  code: 'config-changed',
  docs: {
    what: 'A config was changed, and the capture shows no harm from it.',
    routineWhen: 'The change was planned, or it undoes an earlier one.',
    action: 'If trouble began at that time, ask whoever made the change.',
  },
  find(cluster) {
    const fought = new Set(fights(cluster).flat());
    const harmless = alterations(cluster).filter(
      (change) =>
        change.op !== 'RESET' &&
        !fought.has(change) &&
        !blamedChanges(cluster).has(change) &&
        !cutsRetention(change, cluster) &&
        riskOf(change, cluster) === null,
    );
    return batches(harmless).map((batch) => ({
      ...aboutChanges(batch.changes),
      message: message`${batchMessage(batch)}${batch.changes.every(({ isUndo }) => isUndo) ? ', which undid the previous change' : ''}`,
    }));
  },
};
