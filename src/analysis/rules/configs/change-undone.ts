import { groupByFields, maxOf, type NonEmpty, unique } from '../../../base/collections.ts';
import { agree } from '../../../configs/semantics/values.ts';
import { valuesMessage } from '../../../configs/wording/changes.ts';
import { elapsed } from '../../../request/instants.ts';
import { message } from '../../../wording/message.ts';
import { recurrences } from '../../findings/repetitions.ts';
import type { Finding, Rule } from '../../findings/rule.ts';
import type { Changes } from '../../inference/configs/batches.ts';
import { senderKeyOf } from '../../inference/configs/change-events.ts';
import { conflictingWrites } from '../../inference/configs/conflicting-writes.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { changeFinding } from '../../wording/configs/change-finding.ts';
import { authorMessage, changedOrSet, unconfirmedSentence } from '../../wording/configs/config-changes.ts';
import { configsInShort, configsMessage } from '../../wording/configs/config-names.ts';
import { finalValueSentences } from '../../wording/configs/config-outcomes.ts';

export const changeUndone: Rule = {
  code: 'change-undone',
  docs: {
    title: 'Conflicting config changes',
    what: 'Two clients keep overwriting the same config, each with its own value.',
    causes: ['One of the clients is a reconciler, such as a Kubernetes operator or Terraform, which restores its desired state.'],
    routineWhen: 'Two scheduled jobs are meant to switch the value back and forth.',
    action: 'Agree on one value. If one of the clients is a reconciler, change the value in its desired state.',
  },
  find(model) {
    // A conflict is a series of changes in which two clients take turns, so its first two changes identify both clients.
    const byClientPair = groupByFields(conflictingWrites(model), ([first, second]) => [
      senderKeyOf(model, first),
      second?.madeBy?.client.serial,
    ]);
    return byClientPair.map((conflicts) => findingOf(model, conflicts));
  },
};

/** Each conflict is the series of changes to one config. The two clients take turns in it, so every second change is an overwrite. */
function findingOf(model: Model, conflicts: NonEmpty<Changes>): Finding {
  const changes = conflicts.flat();
  const [firstSeries] = conflicts;
  const original = firstSeries[0];
  const overwrite = firstSeries[1] ?? original;
  const overwriteCount = maxOf(conflicts, (series) => overwritesIn(series).length);

  const lastChanges = conflicts.map((series) => series.at(-1) ?? series[0]);
  const lastAuthors = unique(lastChanges, ({ madeBy }) => madeBy?.client);
  const soleLastAuthor = lastAuthors.length === 1 ? lastAuthors[0] : null;

  const values = conflicts.length === 1 ? valuesMessage(original) : '';
  const overwrote = conflicts.every(isAlwaysSetBack) ? 'reverted' : 'replaced';
  const delay = say.duration(elapsed(original.at, overwrite.at));
  return {
    ...changeFinding(model, changes),
    title: message`two clients keep overwriting ${configsInShort(changes)}`,
    text: [
      message`${authorMessage(original)} ${changedOrSet([original])} ${configsMessage(changes)}${values}`,
      message`${authorMessage(overwrite)} ${overwrote} that client's changes ${say.times(overwriteCount)}, the first time after ${delay}`,
      unconfirmedSentence(original) ?? unconfirmedSentence(overwrite),
      soleLastAuthor && message`the last of these changes was by ${say.client(soleLastAuthor)}`,
      ...finalValueSentences(model, lastChanges),
    ],
    count: overwriteCount,
    course: conflicts.flatMap((series) =>
      recurrences(
        overwritesIn(series).map(({ at }) => at),
        null,
      ),
    ),
    harm: { kind: 'failed', count: overwriteCount },
  };
}

/** The changes of the second client. */
function overwritesIn(series: Changes) {
  return series.filter((_, index) => index % 2 === 1);
}

/** Whether the second client wrote the same value each time, and that is the original value as far as the capture shows it. */
function isAlwaysSetBack(series: Changes): boolean {
  const originalValue = series[0].from;
  const [first, ...others] = overwritesIn(series);
  return first === undefined || (agree(first.key, first.to, originalValue) && others.every(({ to }) => agree(first.key, to, first.to)));
}
