import { groupByFields } from '../../../base/collections.ts';
import { effectMessage, fallbackMessage, isReload, isShortValue, readBackMessage, valueMessage } from '../../../configs/wording.ts';
import { isSameValue } from '../../../protocol/schema/config-verdicts.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { clusterIdOf } from '../../entities/brokers.ts';
import type { Finding, Rule } from '../../findings/rule.ts';
import { batchSentences, caveatSentences, configsInShort, keysInShort, verbOf } from '../../findings/wording/config-changes.ts';
import { inSentences } from '../../findings/wording/sentences.ts';
import { type Batch, batches, type Changes, isBlindDelete } from '../../inference/configs/batches.ts';
import { alterations, conflictingWrites, cutsRetention, isHarmful, riskOf } from '../../inference/configs/config-harm.ts';
import { staticChanges } from '../../inference/configs/static-changes.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../wording/say.ts';
import { findingWithOutcome } from './shared/change-finding.ts';
import { replicasAfter } from './shared/read-back.ts';
import { staticFinding } from './shared/static-finding.ts';

export const configChanged: Rule = {
  code: 'config-changed',
  docs: {
    title: 'Config changed',
    what:
      'A config was changed, and the capture shows no harm from that. If the capture lacks the old value, the finding says that the ' +
      'config was set.',
    routineWhen: 'The change was planned, or it undoes an earlier one.',
    action: 'If trouble began at that time, ask whoever made the change.',
  },
  find(model) {
    const conflicting = new Set(conflictingWrites(model).flat());
    const harmless = alterations(model).filter((change) => change.op !== 'RESET' && !conflicting.has(change) && !isHarmful(change, model));
    const dynamic = batches(model, harmless).map((batch) =>
      findingWithOutcome(model, batch.changes, {
        title: titleOf(batch),
        seen: [
          inSentences(...batchSentences(batch)),
          inSentences(
            remarkOn(batch.changes, model),
            batch.changes.map(readBackMessage).find(Boolean),
            batch.changes.filter(isReload).map(effectMessage)[0],
            ...caveatSentences(batch.changes, model),
          ),
        ],
      }),
    );
    return [...dynamic, ...staticFindings(model)];
  },
};

/** One finding for each cluster: a rolling restart may change many keys of many brokers. */
function staticFindings(model: Model): Finding[] {
  const harmless = staticChanges(model).filter(
    ({ changes }) => riskOf(changes[0], model) === null && !changes.some((change) => cutsRetention(change, model)),
  );
  return groupByFields(harmless, ({ changes }) => clusterIdOf(model, changes[0].server)).map((values) => {
    const keys = keysInShort(values.map(({ changes }) => changes[0]));
    return staticFinding(model, values, { titleOf: (brokers) => message`the static value of ${keys} changed on ${brokers}` });
  });
}

function titleOf({ changes, parts }: Batch): Message {
  const [{ resource, key, from, to, isSecret }] = changes;
  if (changes.some((change) => change.key !== key))
    return message`${configsInShort(changes)} were ${changes.every(isBlindDelete) ? 'deleted' : verbOf(changes)}`;
  const config = message`config ${configsInShort(changes)}`;
  if (changes.every(isBlindDelete)) return message`${config} was deleted`;
  if (changes.every(isReload)) return message`${config} was set again, which reloads the file if it changed`;
  if (parts !== null && to.isSet === false && from.isSet !== false)
    return message`${config} was set ${from.isSet ? 'back ' : ''}to ${fallbackMessage(resource, to)}`;
  const value = parts !== null && !isSecret && to.value !== null && isShortValue(to.value) && valueMessage(key, to.value);
  return message`${config} was ${verbOf(changes)}${value && !isSameValue(from.value, to.value) ? message` to ${value}` : ''}`;
}

function remarkOn(changes: Changes, model: Model): Message | null {
  const replicas = changes.every((change) => replicasAfter(change, model)) && replicasAfter(changes[0], model);
  if (replicas) {
    const before = replicas.before !== null && changes.length === 1 ? message` instead of ${say.number(replicas.before)}` : '';
    return message`a later Metadata response listed ${say.pluralize(replicas.after, 'replica')}${before}`;
  }
  if (changes.every(({ isUndo }) => isUndo)) return literal('this undid the previous change');
  return changes.every(({ effect }) => effect === 'unknown') ? literal('the capture does not show what was set before') : null;
}
