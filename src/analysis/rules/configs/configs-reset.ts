import type { ConfigChange, ConfigWrite } from '../../../configs/facts.ts';
import { fallbackMessage, valueMessage } from '../../../configs/wording.ts';
import { isSameValue } from '../../../protocol/schema/config-verdicts.ts';
import { literal, message } from '../../../wording/message.ts';
import type { Rule } from '../../findings/rule.ts';
import { mayDeleteRecords, undoMessage } from '../../findings/wording/config-advice.ts';
import {
  authorMessage,
  configsInShort,
  keysMessage,
  replacementAction,
  unconfirmedSentence,
} from '../../findings/wording/config-changes.ts';
import { inSentences } from '../../findings/wording/sentences.ts';
import { batches } from '../../inference/configs/batches.ts';
import { alterations, cutsRetention, riskOf } from '../../inference/configs/config-harm.ts';
import * as say from '../../wording/say.ts';
import { findingWithOutcome } from './shared/change-finding.ts';

export const configsReset: Rule = {
  code: 'configs-reset',
  docs: {
    title: 'Overrides reset by AlterConfigs',
    what: 'An AlterConfigs request removed overrides that it did not name, because this API replaces all configs of a resource.',
    routineWhen: 'The client holds the whole desired state, and the overrides were meant to go.',
    action: 'Set the lost values again, and move the client to IncrementalAlterConfigs (KIP-339).',
  },
  *find(model) {
    const resets = alterations(model).filter(({ op, from, to }) => op === 'RESET' && !isSameValue(from.value, to.value));
    for (const { changes, parts } of batches(model, resets)) {
      const [first] = changes;
      const named = changes.flatMap(({ by, key }) => (key === first.key ? (by?.edits ?? []) : []));
      const isCut = changes.some((change) => cutsRetention(change, model));
      const risk = changes.map((change) => riskOf(change, model)).find(Boolean);
      const isMeant = changes.every((change) => isDeliberateUndo(change, named));
      const lost = parts ? say.list(parts.map(lostMessage)) : keysMessage(changes);
      const fallback = changes.length === 1 ? fallbackMessage(first.resource, first.to) : literal('the default');
      const cost = !isCut && !risk && changes.some(({ key }) => mayDeleteRecords(key)) ? ', which may delete records' : '';
      yield {
        ...findingWithOutcome(model, changes, {
          title: message`AlterConfigs reset ${configsInShort(changes)} to ${fallback}`,
          cause: inSentences(
            message`${authorMessage(first)} ${replacementAction(changes, named)}`,
            message`that API replaces all configs, so this reset ${lost} to ${fallback}`,
            unconfirmedSentence(first),
          ),
          impact: isCut ? literal('records are then deleted sooner') : risk?.consequence,
          action: message`unless the reset was intended, ${undoMessage(changes)}${cost}. Move the client to IncrementalAlterConfigs, which leaves other configs alone`,
          keys: named.map(({ key }) => key),
          afterUndo:
            'The lost values are back. Move the client to IncrementalAlterConfigs (KIP-339), so that it does not reset them again.',
        }),
        harm: isMeant ? null : { kind: isCut ? 'records-lost' : 'data-at-risk', count: changes.length },
      };
    }
  },
};

/** Whether a reset was an intentional undo. With AlterConfigs, leaving a key out is the only way to remove an override. */
function isDeliberateUndo({ isUndo, by, previous }: ConfigChange, named: ConfigWrite['edits']): boolean {
  const isOwnOverride = by?.apiKey === previous?.by?.apiKey && by?.client === previous?.by?.client;
  return isUndo && (isOwnOverride || named.length === 0);
}

function lostMessage({ key, from, isSecret }: ConfigChange) {
  return from.value === null || isSecret ? say.configKey(key) : message`${say.configKey(key)} (was ${valueMessage(key, from.value)})`;
}
