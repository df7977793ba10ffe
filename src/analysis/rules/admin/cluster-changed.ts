import type { NonEmpty } from '../../../base/collections.ts';
import { spanOf } from '../../../request/instants.ts';
import { message } from '../../../wording/message.ts';
import type { AdminOperation } from '../../entities/operations.ts';
import { type Finding, type Rule, resourceFields } from '../../findings/rule.ts';
import { adminOperations } from '../../inference/admin/operations.ts';
import { writtenPartitions } from '../../inference/producers/added-partitions.ts';
import { blamedChanges } from '../../inference/requests/blame.ts';
import { type PartitionIncrease, unrequestedIncreases } from '../../inference/topics/partition-increases.ts';
import { replacements } from '../../inference/topics/replacements.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { operationFindings } from '../../wording/admin/operations.ts';
import {
  groupIncreasesByCounts,
  increaseMessage,
  increaseSourceSentences,
  newPartitionsSentence,
} from '../../wording/topics/partition-increases.ts';
import { changedConfigs, replacementFinding } from '../../wording/topics/replacement-finding.ts';

const REPORTED_BY_OTHER_RULES = new Set<AdminOperation['kind']>(['topic-created', 'topic-deleted', 'records-deleted', 'unclean-election']);

export const clusterChanged: Rule = {
  code: 'cluster-changed',
  docs: {
    title: 'Admin operation',
    what:
      'Somebody changed ACLs, quotas, passwords, partitions or the offsets of a group, or deleted a group. ' +
      'A higher partition count is also reported if only Metadata responses show it. ' +
      'The finding also reports a temporary topic that was deleted and created again with different configs.',
    routineWhen: 'The change was planned.',
    action: 'Nothing needs to be done if you expected the change.',
  },
  *find(model) {
    // A replacement is a topic that was deleted and created again. If the old topic was only temporary, nothing was lost, but a difference
    // between the configs of the old and the new topic may still matter.
    for (const replacement of replacements(model))
      if (replacement.wasTemporary && changedConfigs(model, replacement).length > 0) yield replacementFinding(model, replacement);

    // A change that is blamed for failed requests is reported by `change-broke-requests`.
    const isReportedHere = (each: AdminOperation) => !REPORTED_BY_OTHER_RULES.has(each.kind) && !blamedChanges(model).has(each);
    yield* operationFindings(model, adminOperations(model).filter(isReportedHere));

    for (const increases of groupIncreasesByCounts(unrequestedIncreases(model))) yield increaseFinding(model, increases);
  },
};

/**
 * The finding about topics whose partition count rose without a captured request for that. `from` and `to` are the responses that listed
 * the old and the new count. The clients that got these responses had no part in the change, so the finding names no client.
 */
function increaseFinding(model: Model, increases: NonEmpty<PartitionIncrease>): Finding {
  const [{ topic, from, to }] = increases;
  const topics = increases.map((each) => each.topic);
  const { first, last } = spanOf(increases.flatMap((each) => [each.from.request.answeredAt, each.to.request.answeredAt]));

  return {
    title: increaseMessage(increases),
    text: [
      message`brokers listed ${say.pluralize(from.count, 'partition')} for ${say.topics(topics)}, and later ${say.number(to.count)}`,
      ...increaseSourceSentences(increases),
      newPartitionsSentence(topics.flatMap((each) => writtenPartitions(model, each, from.count, to.count))),
    ],
    action:
      'If the order of each key matters, check the records around that time: a key may continue in another partition. Partitions cannot be removed.',
    about: { topics },
    ...resourceFields(topic),
    count: increases.length,
    first,
    last,
    proof: to.request.sentAt,
    evidence: { view: 'lines', apis: new Set([from.request.apiKey, to.request.apiKey]), resource: topic, since: from.request.sentAt },
  };
}
