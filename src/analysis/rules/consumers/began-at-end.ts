import { grouped, type NonEmpty } from '../../../base/collections.ts';
import { message } from '../../../contract/message.ts';
import { apiKeysOf } from '../../../protocol/schema/api-keys.ts';
import { type GroupStart, groupStartsOf } from '../../entities/positions.ts';
import { type Finding, findingFrom, type Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { positionsOfReader } from '../../inference/consumers/readers.ts';
import { isAfter, spanOf } from '../../instants.ts';
import type { Cluster } from '../../model/cluster.ts';
import { aboutConsumers, fullNames, shortName } from './shared/wording.ts';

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
    const all = groupStartsOf(cluster).filter((start) => skipsRecords(cluster, start));
    const keyOf = (start: GroupStart) => [start.group ?? start.origin.client.serial, start.topic];
    for (const starts of grouped(all, keyOf)) yield describe(starts);
  },
};

/**
 * Whether the consumer skipped existing records. `endOffsets` and `currentLag` also ask for the end offset, without seeking to it, so only
 * the first Fetch shows where the consumer began.
 */
function skipsRecords(cluster: Cluster, start: GroupStart): boolean {
  const { origin, partition, end } = start;
  if (end === null || end <= (partition.log?.logStartOffset ?? 0)) return false;
  const position = positionsOfReader(cluster, start).find((each) => isAfter(each.origin.first, origin.first));
  return position !== undefined && position.firstOffset >= end;
}

function describe(starts: NonEmpty<GroupStart>): Finding {
  const [start] = starts;
  const { topic } = start;
  const origins = starts.map(({ origin }) => origin);
  const partitions = starts.map((each) => each.partition);
  const about = { ...aboutConsumers(starts), topics: [topic] };
  return findingFrom(origins, {
    title: message`${shortName(start)} skipped the existing records of ${say.topic(topic)}`,
    text: [
      message`${fullNames(starts)} had no committed offset in ${say.partitions(partitions)}`,
      message`reading began at the end of the log (auto.offset.reset), so the earlier records were skipped`,
    ],
    about,
    ...spanOf(origins.map(({ last }) => last)),
    resource: topic,
    evidence: { view: 'lines', apis: apiKeysOf('Fetch', 'ListOffsets', 'OffsetFetch'), clients: about.clients },
  });
}
