import { grouped, type NonEmpty } from '../../../base/collections.ts';
import { message } from '../../../contract/message.ts';
import { apiKeysOf } from '../../../protocol/schema/api-keys.ts';
import { partitionOf } from '../../entities/traffic.ts';
import { type Finding, type Rule, sentBy } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { partitionAt } from '../../inference/consumers/consumers.ts';
import { positionsOfReader } from '../../inference/consumers/readers.ts';
import { isAfter, spanOf } from '../../instants.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { GroupStart } from '../../model/group-starts.ts';
import { aboutConsumers, consumerOf, fullNames, shortName } from './shared/wording.ts';

export const beganAtEnd: Rule = {
  code: 'began-at-end',
  docs: {
    title: 'Consumer began at the end of the log',
    what: "A consumer's group had no committed offset, so the consumer began at the end of the log. It does not read the earlier records.",
    routineWhen: 'The application wants only new records.',
    action:
      'If the group needs the older records and can process the newer ones twice, stop it. ' +
      'Then reset its offsets with kafka-consumer-groups (--dry-run first). For the future, set auto.offset.reset=earliest.',
  },
  *find(cluster) {
    const all = cluster.groupStarts.all().filter((start) => skipsRecords(cluster, start));
    const keyOf = (start: GroupStart) => [
      consumerOf(cluster, start).group ?? start.origin.client.serial,
      partitionAt(cluster, start).topic,
    ];
    for (const starts of grouped(all, keyOf)) yield describe(cluster, starts);
  },
};

/**
 * Whether the consumer skipped existing records. `endOffsets` and `currentLag` also ask for the end offset, without seeking to it, so only
 * the first Fetch shows where the consumer began.
 */
function skipsRecords(cluster: Cluster, start: GroupStart): boolean {
  const { origin, topic, partition, end } = start;
  if (end === null || end <= (partitionOf(cluster, topic, partition, origin.server)?.logStartOffset ?? 0)) return false;
  const position = positionsOfReader(cluster, start).find((each) => isAfter(each.origin.first, origin.first));
  return position !== undefined && position.firstOffset >= end;
}

function describe(cluster: Cluster, starts: NonEmpty<GroupStart>): Finding {
  const [start] = starts;
  const { topic } = partitionAt(cluster, start);
  const consumers = starts.map((each) => consumerOf(cluster, each));
  const partitions = starts.map((each) => partitionAt(cluster, each));
  const about = { ...aboutConsumers(consumers), topics: [topic] };
  return {
    title: message`${shortName(consumerOf(cluster, start))} skipped the existing records of ${say.topic(topic)}`,
    text: [
      message`${fullNames(consumers)} had no committed offset in ${say.partitions(partitions)}`,
      message`reading began at the end of the log (auto.offset.reset), so the earlier records were skipped`,
    ],
    about,
    count: starts.length,
    ...spanOf(starts.map(({ origin }) => origin.last)),
    ...sentBy(start.origin),
    resourceTypeName: 'TOPIC',
    resourceName: topic.name,
    evidence: { view: 'lines', apis: apiKeysOf('Fetch', 'ListOffsets', 'OffsetFetch'), clients: about.clients },
  };
}
