import { grouped, sumOf } from '../../../printed/grouped.ts';
import { type Message, message } from '../../../printed/message.ts';
import { topicAt } from '../../entities/topics.ts';
import { partitionOf } from '../../entities/traffic.ts';
import { type Rule, sentBy } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { byClient, lines } from '../../findings/see.ts';
import { elapsed, isAfter, spanOf } from '../../instants.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { FetchPosition, Reset } from '../../model/fetch-position.ts';
import { secondsOf } from '../../model/series.ts';
import { PROPAGATION_MILLIS } from '../../timings.ts';
import { aboutTopic, consumer, likelyName, partitionsIn, positionsOf, readerKey } from './shared/consumers.ts';
import { positionsOfReader } from './shared/readers.ts';

/** A reset, with what other connections add to it. Offsets that the capture doesn't show are -1. */
interface Jump extends Reset {
  readonly topic: string;
  readonly partition: number;
  readonly kind: 'forward' | 'back' | 'beyond' | 'unknown';
  readonly logEnd: number;
}

export const recordsPassedOver: Rule = {
  code: 'records-passed-over',
  docs: {
    what:
      'A consumer fetched an offset that the broker does not have, and got OFFSET_OUT_OF_RANGE. ' +
      'Usually retention deleted the records before the consumer read them.',
    routineWhen: 'The records were purged on purpose, or the topic was recreated on purpose.',
    action:
      'Speed up the consumer, or raise the retention if the disks have room. ' +
      'With auto.offset.reset=latest, the consumer also skipped the records that are left. ' +
      "If it can process records twice, stop the group and reset that partition's offset to the earliest. " +
      'An offset beyond the end of the log comes from another cluster, or from an earlier topic of that name. ' +
      'Correct such an offset where the application stores it.',
  },
  causedBy: ['topic-replaced', 'records-deleted', 'retention-cut'],
  *find(cluster) {
    const all = positionsOf(cluster).flatMap((position) => jumpOf(cluster, position) ?? []);
    const distinct = grouped(all, (jump) => [readerKey(cluster, jump), jump.from]).map(([jump]) => jump);
    for (const jumps of grouped(distinct, ({ origin, topic, kind }) => [origin.client.id, topic, kind])) {
      const [{ origin, topic, kind }] = jumps;
      const [who, where] = [consumer(cluster, jumps[0]), partitionsIn(topic, jumps)];
      // Offsets also count transaction markers and compacted records: hence "up to".
      const skipped = kind === 'forward' ? sumOf(jumps, ({ from, to, skippedBefore }) => to - from + skippedBefore) : 0;
      const effect =
        skipped > 0
          ? message`${who} skipped up to ${say.counted(skipped, 'record')} of ${where}`
          : message`${who} fetched an out-of-range offset of ${where}`;
      yield {
        message: message`${effect}: ${why(jumps)}`,
        count: jumps.length,
        ...spanOf(jumps.flatMap((jump) => [jump.origin.last, jump.last])),
        ...sentBy(origin),
        ...aboutTopic(topic),
        see: lines('Fetch,ListOffsets,OffsetFetch', byClient(origin.client.id)),
        harm: { kind: skipped > 0 ? 'records-lost' : 'failed', count: skipped, effect },
        subjects: [topicAt(cluster, likelyName(cluster, topic), origin.server)],
      };
    }
  },
};

/** Null where the same offset was served later: a follower or a new leader was just behind (KIP-392). */
function jumpOf(cluster: Cluster, position: FetchPosition): Jump | null {
  const { reset, partition } = position;
  if (reset === null) return null;
  const { origin, from } = reset;
  const topic = cluster.topics.name(position.topic);
  const isNext = (other: FetchPosition) => other.reset === null && isAfter(other.origin.first, origin.last);
  const to = reset.to >= 0 ? reset.to : (positionsOfReader(cluster, position).find(isNext)?.firstOffset ?? -1);
  const log = partitionOf(cluster, topic, partition, origin.server);
  const logStart = reset.logStart >= 0 ? reset.logStart : (log?.logStartOffset ?? -1);
  const isInLog = logStart >= 0 && from >= logStart && from <= (log?.highWatermark.at(secondsOf(origin.last)) ?? -1);
  if (to < 0 ? isInLog : to === from) return null;
  const logEnd = log?.highWatermark.at(secondsOf(origin.last)) ?? log?.highWatermark.first?.value ?? -1;
  // A high watermark from long before proves nothing: the log has grown since.
  const isEndKnown = elapsed(log?.highWatermark.seen ?? null, origin.first) < PROPAGATION_MILLIS;
  const unmoved = isEndKnown && from > Math.max(logEnd, logStart) ? 'beyond' : 'unknown';
  return { ...reset, topic, partition, to, logStart, logEnd, kind: from < 0 || to < 0 ? unmoved : to > from ? 'forward' : 'back' };
}

function why(jumps: readonly [Jump, ...Jump[]]): Message {
  const [{ kind, from, to, logStart, logEnd }] = jumps;
  if (kind === 'beyond') return message`offset ${from} is beyond the end of the log, ${logEnd}, and the capture shows no reset`;
  if (kind === 'unknown' && from >= 0 && from < logStart) return message`the log starts at ${logStart}, so offset ${from} has been deleted`;
  if (kind === 'unknown') return message`the capture does not show whether it was deleted, or lies beyond the end of the log`;
  if (kind === 'back')
    return message`offset ${from} was beyond the end of the log, as after a topic is recreated or truncated; it went back to ${to}`;
  if (jumps.some(({ skippedBefore }) => skippedBefore > 0)) return message`its offset fell out of range more than once`;
  if (jumps.some(({ logStart }) => logStart < 0)) return message`its offset was out of range, and it was reset`;
  const deleted = sumOf(jumps, (jump) => Math.max(0, Math.min(jump.logStart, jump.to) - jump.from));
  const kept = sumOf(jumps, (jump) => jump.to - jump.from) - deleted;
  if (kept === 0) return message`they were deleted before it read them, and it went on at the log start offset`;
  return message`${deleted} had been deleted, and it jumped over ${kept} more that are still in the log, most likely by auto.offset.reset=latest`;
}
