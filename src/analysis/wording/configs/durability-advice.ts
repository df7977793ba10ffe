import type { ConfigChange } from '../../../configs/levels/change.ts';
import { topicKeyOf } from '../../../protocol/schema/config-keys.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import type { Changes } from '../../inference/configs/batches.ts';
import { lowersUnknownMinIsr } from '../../inference/configs/config-harm.ts';
import { outcomesOf } from '../../inference/configs/outcomes.ts';
import { repairsOf } from '../../inference/configs/repairs.ts';
import type { Model } from '../../model/model.ts';
import { joinSentences } from '../sentences.ts';
import { type UndoWords, undoAdvice } from './config-advice.ts';
import { commandsClause } from './config-commands.ts';
import { configsMessage } from './config-names.ts';

/** How to undo changes that put acknowledged records at risk. They are all of the same key. */
export function durabilityAdvice(model: Model, changes: Changes): Message {
  const words = durabilityUndoWords(changes[0]);
  const repairs = repairsOf(model, outcomesOf(model, changes));
  if (repairs.length === 0 || !changes.every((change) => lowersUnknownMinIsr(change, model))) return undoAdvice(model, changes, words);

  // The old value is unknown, but it was higher than the new one.
  const value = String(Number(changes[0].to.value) + 1);
  const raise = message`raise ${configsMessage(repairs)} again, to at least ${literal(value)}`;
  const commands = commandsClause(
    model,
    'set',
    repairs.map((repair) => ({ ...repair, value })),
  );
  return joinSentences(message`${words.instruction(raise)}${commands}`, words.remark);
}

export function durabilityUndoWords({ key }: ConfigChange): UndoWords {
  switch (topicKeyOf(key) ?? key) {
    case 'min.insync.replicas':
      return {
        instruction: (undo) => message`once all replicas are in sync, ${undo}, unless fewer copies are intended`,
        remark: message`while the ISR is smaller than that, writes with acks=all fail`,
      };
    case 'unclean.leader.election.enable':
      return {
        instruction: (undo) => message`once every partition has a leader, ${undo}, unless availability matters more than the records`,
      };
    default:
      return {
        instruction: (undo) => message`if this was a mistake, ${undo} at once`,
        remark: message`deleted records cannot be restored`,
      };
  }
}
