import { indexed } from '../../printed/grouped.ts';
import { message, plain } from '../../printed/message.ts';
import { valuesMessage } from '../findings/config-changes.ts';
import { isTrial, neighbours, operationFindings } from '../findings/operations.ts';
import type { Finding, Rule } from '../findings/rule.ts';
import * as say from '../findings/say.ts';
import * as see from '../findings/see.ts';
import { elapsed } from '../instants.ts';

export const topicReplaced: Rule = {
  code: 'topic-replaced',
  docs: {
    what: 'A topic was deleted and created again. It has its old name, and none of its records.',
    routineWhen: 'It is a topic for tests.',
    action: "Ask whoever did it. Consumers' committed offsets are gone too, and the new topic may have other configs.",
  },
  *find(cluster) {
    const configs = indexed(
      cluster.configs.changes().filter(({ op, effect }) => op === 'CREATE' && effect !== 'none'),
      ({ resource }) => resource.name,
    );
    for (const [deleted, { next: created }] of neighbours(cluster)) {
      if (deleted.kind !== 'topic-deleted' || created?.kind !== 'topic-created') continue;
      const changed = (configs.get(deleted.topic) ?? []).filter(({ by }) => by?.first.number === created.origin.first.number);
      const isTest = isTrial(cluster, deleted);
      if (isTest && changed.length === 0) continue;
      const [finding] = operationFindings([deleted]) as [Finding];
      const who = created.origin.client === deleted.origin.client ? '' : message`${say.sender(created.origin)} `;
      const outcome = say.joined(
        ', and it changed ',
        message`its records are gone`,
        changed.length > 0 && say.listed(changed.map((each) => message`${plain(each.key)}${valuesMessage(each)}`)),
      );
      yield {
        ...finding,
        message: message`${finding.message}, and ${who}created it again ${say.duration(elapsed(deleted.origin.first, created.origin.first))} later: ${outcome}`,
        see: see.lines('DeleteTopics,CreateTopics'),
        harm: isTest ? null : { kind: 'records-lost', amount: 1 },
      };
    }
  },
};
