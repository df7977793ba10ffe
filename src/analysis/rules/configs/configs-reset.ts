import { message } from '../../../printed/message.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import type { ConfigChange } from '../../model/configs/facts.ts';
import { isSameValue } from '../../model/configs/values.ts';
import {
  aboutChanges,
  authorMessage,
  batches,
  keysMessage,
  resourcesMessage,
  undoneMessage,
  valueMessage,
} from './shared/config-changes.ts';
import { alterations, cutsRetention, riskOf } from './shared/config-harm.ts';

export const configsReset: Rule = {
  code: 'configs-reset',
  docs: {
    what: 'An AlterConfigs request removed overrides that it did not name: this API replaces all configs of a resource.',
    routineWhen: 'The client holds the whole desired state, and the overrides were meant to go.',
    action: 'Set the lost values again, and move the client to IncrementalAlterConfigs (KIP-339).',
  },
  *find(cluster) {
    const resets = alterations(cluster).filter(({ op, from, to }) => op === 'RESET' && !isSameValue(from.value, to.value));
    for (const { changes, parts } of batches(resets)) {
      const named = changes.flatMap(({ by, key }) => (key === changes[0].key ? (by?.edits ?? []) : []));
      const isCut = changes.some((change) => cutsRetention(change, cluster));
      const risk = isCut ? 'records will be deleted sooner' : changes.map((change) => riskOf(change, cluster)).find(Boolean);
      const what = message`${authorMessage(changes[0])} reset ${parts ? say.listed(parts.map(lostMessage)) : keysMessage(changes)}`;
      const why = message`its AlterConfigs named ${named.length === 0 ? 'no configs' : message`only ${keysMessage(named)}`}`;
      // Leaving a key out is the only way in which this API can take back a client's own override.
      const isMeant = changes.every(
        ({ isUndo, by, previous }) =>
          isUndo && ((by?.apiKey === previous?.by?.apiKey && by?.client === previous?.by?.client) || named.length === 0),
      );
      yield {
        ...aboutChanges(cluster, changes),
        message: message`${what} of ${resourcesMessage(changes)} to the default: ${why}${risk ? message`; ${risk}` : ''}${undoneMessage(changes)}`,
        harm: isMeant ? null : { kind: isCut ? 'records-lost' : 'data-at-risk', count: changes.length },
      };
    }
  },
};

function lostMessage({ key, from, isSecret }: ConfigChange) {
  return from.value === null || isSecret ? say.configKey(key) : message`${say.configKey(key)} (was ${valueMessage(key, from.value)})`;
}
