import type { ConfigChange } from '../../../configs/levels/change.ts';
import { isReload, readBackMessage } from '../../../configs/wording/changes.ts';
import { isSameOrNull } from '../../../protocol/schema/config-verdicts.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import type { Rule } from '../../findings/rule.ts';
import type { Changes } from '../../inference/configs/batches.ts';
import { repeatsAmong } from '../../inference/configs/redundant-writes.ts';
import { changeFinding } from '../../wording/configs/change-finding.ts';
import { valueWithSourceMessage } from '../../wording/configs/config-at-incident.ts';
import { authorMessage, repeatsAction } from '../../wording/configs/config-changes.ts';
import { configsInShort } from '../../wording/configs/config-names.ts';

export const changeRedundant: Rule = {
  code: 'change-redundant',
  docs: {
    title: 'Redundant config change',
    what: 'A client set configs to the values that they already had, or deleted overrides that did not exist.',
    routineWhen: "A reconciler writes its desired state in every round, or a keystore's path is set again to make a broker reload it.",
    action:
      'If a change was intended, check the resource and the key. Otherwise make the client compare before it writes, and spell each ' +
      'value as the broker describes it.',
  },
  *find(model) {
    for (const changes of repeatsAmong(model.configs.changes(), model)) {
      const finding = changeFinding(model, changes);
      // Setting the path of a keystore or truststore to its current value makes the broker reload the file.
      const reloads = changes.filter(isReload);
      // A broker may describe a value in another spelling than the client wrote.
      const spellingDifference = changes.map(readBackMessage).find(Boolean);

      yield {
        ...finding,
        title: titleOf(changes, reloads),
        text: [
          message`${authorMessage(changes[0])} ${repeatsAction(changes)}`,
          reasonOf(changes),
          spellingDifference,
          spellingDifference && literal('a tool that compares them as text always sees a difference'),
        ],
        action: actionOf(changes, reloads),
        evidence: { ...finding.evidence, clients: finding.about.clients },
      };
    }
  },
};

const areSubtractions = (changes: Changes) => changes.every(({ op }) => op === 'SUBTRACT');

function titleOf(changes: Changes, reloads: readonly ConfigChange[]): Message {
  if (reloads.length > 0) return message`config ${configsInShort(reloads)} was set again, which reloads the file if it changed`;
  if (areSubtractions(changes)) return message`an attempt to remove an item from ${configsInShort(changes)} changed nothing`;
  return message`writing ${configsInShort(changes)} changed nothing`;
}

/** Undefined for the general advice. */
function actionOf(changes: Changes, reloads: readonly ConfigChange[]) {
  if (reloads.length > 0) return 'Nothing needs to be done if the reload was intended.';
  return areSubtractions(changes) ? 'If the list still has the item, set the whole list without it.' : undefined;
}

/** Why the writes changed nothing. */
function reasonOf(changes: Changes): Message {
  // `conflictingRead` is a response after the previous change that did not have the new value.
  const repeatsUnconfirmedChange = changes.some(({ previous }) => previous?.conflictingRead);
  if (repeatsUnconfirmedChange) return literal('an earlier request had asked for the same, and no response confirms that it took effect');

  if (areSubtractions(changes))
    return literal('SUBTRACT removes only an item that matches exactly, including its spaces, and there was none');
  if (changes.every(({ op }) => op === 'DELETE')) return nothingToDeleteSentence(changes);
  if (changes.some(({ op }) => op === 'DELETE'))
    return literal('each config already had the requested value, or had no override to delete');

  const isOneKey = changes.every(({ key }) => key === changes[0].key);
  return message`${isOneKey ? 'the' : 'each'} config already had the requested value`;
}

function nothingToDeleteSentence(changes: Changes): Message {
  const [{ resource, key, to, isSecret }] = changes;
  const isOneValue = changes.every((change) => change.key === key && isSameOrNull(key, change.to.value, to.value));
  if (!isOneValue || to.value === null || isSecret) return message`there was no override to delete`;
  return message`there was no override to delete, so the value is still ${valueWithSourceMessage(resource, key, to)}`;
}
