import { message } from '../../../printed/message.ts';
import type { Rule } from '../../findings/rule.ts';
import { aboutChanges, batches, batchMessage, type Changes } from './shared/config-changes.ts';
import { alterations, conflictingWrites, isHarmful } from './shared/config-harm.ts';

export const configChanged: Rule = {
  code: 'config-changed',
  docs: {
    what: 'A config was changed, or set where the capture lacks its old value, and the capture shows no harm from it.',
    routineWhen: 'The change was planned, or it undoes an earlier one.',
    action: 'If trouble began at that time, ask whoever made the change.',
  },
  find(cluster) {
    const fought = new Set(conflictingWrites(cluster).flat());
    const harmless = alterations(cluster).filter((change) => change.op !== 'RESET' && !fought.has(change) && !isHarmful(change, cluster));
    return batches(harmless).map((batch) => ({
      ...aboutChanges(cluster, batch.changes),
      message: message`${batchMessage(batch)}${remarkOn(batch.changes)}`,
    }));
  },
};

function remarkOn(changes: Changes) {
  if (changes.every(({ isUndo }) => isUndo)) return ', which undid the previous change';
  return changes.every(({ effect }) => effect === 'unknown') ? '; the capture does not show what was set before' : '';
}
