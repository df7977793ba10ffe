import { groupByFields, maxOf, unique } from '../../../base/collections.ts';
import { agree } from '../../../configs/values.ts';
import { valuesMessage } from '../../../configs/wording.ts';
import { elapsed } from '../../../request/instants.ts';
import { message } from '../../../wording/message.ts';
import type { Rule } from '../../findings/rule.ts';
import { authorMessage, configsInShort, configsMessage, unconfirmedSentence, verbOf } from '../../findings/wording/config-changes.ts';
import { endSentences } from '../../findings/wording/config-outcomes.ts';
import { senderKeyOf } from '../../inference/configs/batches.ts';
import { conflictingWrites } from '../../inference/configs/config-harm.ts';
import * as say from '../../wording/say.ts';
import { changeFinding } from './shared/change-finding.ts';

export const changeUndone: Rule = {
  code: 'change-undone',
  docs: {
    title: 'Conflicting config changes',
    what: 'Two clients keep overwriting the same config, each with its own value.',
    causes: ['One of the clients is a reconciler, such as a Kubernetes operator or Terraform, which restores its desired state.'],
    routineWhen: 'Two scheduled jobs are meant to switch the value back and forth.',
    action: 'Agree on one value. If one of the clients is a reconciler, change the value in its desired state.',
  },
  *find(model) {
    for (const conflicts of groupByFields(conflictingWrites(model), ([one, other]) => [
      senderKeyOf(model, one),
      other?.by?.client.serial,
    ])) {
      const [original, undo = original] = conflicts[0];
      const changes = conflicts.flat();
      const count = maxOf(conflicts, ({ length }) => Math.floor(length / 2));
      const values = conflicts.length === 1 ? valuesMessage(original) : '';
      const delay = say.duration(elapsed(original.at, undo.at));
      const isUndone = conflicts.every((series) => series.every(({ to }, index) => index % 2 === 0 || agree(to, series[1]?.to ?? to)));
      const lastWrites = conflicts.map((series) => series.at(-1) ?? series[0]);
      const [lastAuthor, ...others] = unique(lastWrites, ({ by }) => by?.client);
      yield {
        ...changeFinding(model, changes),
        title: message`two clients keep overwriting ${configsInShort(changes)}`,
        text: [
          message`${authorMessage(original)} ${verbOf([original])} ${configsMessage(changes)}${values}`,
          message`${authorMessage(undo)} ${isUndone ? 'reverted' : 'replaced'} that client's changes ${say.times(count)}, the first time after ${delay}`,
          unconfirmedSentence(original) ?? unconfirmedSentence(undo),
          lastAuthor && others.length === 0 && message`the last of these changes was by ${say.client(lastAuthor)}`,
          ...endSentences(model, lastWrites),
        ],
        count,
        harm: { kind: 'failed', count },
      };
    }
  },
};
