import { grouped } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import { partitionOf } from '../../entities/traffic.ts';
import { type Rule, sentBy } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { byClient, lines } from '../../findings/see.ts';
import { isAfter, spanOf } from '../../instants.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { GroupStart } from '../../model/group-starts.ts';
import { aboutTopic, consumer, partitionsIn } from './shared/consumers.ts';
import { positionsOfReader } from './shared/readers.ts';

export const beganAtEnd: Rule = {
  code: 'began-at-end',
  docs: {
    what: "A consumer's group had no committed offset, so the consumer began at the end of the log. It does not read the earlier records.",
    routineWhen: 'The application wants only new records.',
    action:
      'If the group needs the older records and can process the newer ones twice, stop it. ' +
      'Then reset its offsets with kafka-consumer-groups (--dry-run first). For the future, set auto.offset.reset=earliest.',
  },
  *find(cluster) {
    const all = cluster.groupStarts.all().filter((start) => skipsRecords(cluster, start));
    for (const starts of grouped(all, ({ origin, topic }) => [
      cluster.groups.groupOf(origin.client, topic) ?? origin.client.serial,
      topic,
    ])) {
      const [{ origin, topic }] = starts;
      const who = say.listed(starts.map((start) => consumer(cluster, start)));
      yield {
        message: message`${who} had no committed offset in ${partitionsIn(topic, starts)} and began at the end, skipping the earlier records (auto.offset.reset)`,
        count: starts.length,
        ...spanOf(starts.map((start) => start.origin.last)),
        ...sentBy(origin),
        ...aboutTopic(topic),
        see: lines('Fetch,ListOffsets,OffsetFetch', byClient(starts.map((start) => start.origin.client.id))),
      };
    }
  },
};

/** `endOffsets` and `currentLag` ask for the end without going there: only the first Fetch shows where a consumer began. */
function skipsRecords(cluster: Cluster, start: GroupStart): boolean {
  const { origin, topic, partition, end } = start;
  if (end === null || end <= (partitionOf(cluster, topic, partition, origin.server)?.logStartOffset ?? 0)) return false;
  const position = positionsOfReader(cluster, start).find((each) => isAfter(each.origin.first, origin.first));
  return position !== undefined && position.firstOffset >= end;
}
