import { maxOf, unique } from '../../../../base/collections.ts';
import { type Message, message } from '../../../../wording/message.ts';
import type { Partition } from '../../../entities/topics/topics.ts';
import type { ShareStop } from '../../../inference/consumers/lag/share-stops.ts';
import type { TopicLag } from '../../../inference/consumers/lag/topic-lag.ts';
import type { Model } from '../../../model/model.ts';
import { secondsAt } from '../../../model/statistics/series.ts';
import * as say from '../../../names/say.ts';

export const ADD_MEMBERS = message`add members. A share group can use more members than the topic has partitions`;

/** The partitions that a share group has stopped reading. */
function stopsOf({ partitions }: TopicLag): (ShareStop & { readonly partition: Partition })[] {
  return partitions.flatMap(({ shareStop, log }) => (shareStop && log ? { ...shareStop, partition: log.partition } : []));
}

/** Null unless a share group has stopped reading some partitions. */
export function stopSentence(model: Model, topicLag: TopicLag): Message | null {
  const stops = stopsOf(topicLag);
  if (stops.length === 0) return null;

  const seconds = secondsAt(model.capture.end) - maxOf(stops, ({ lastAcquiredAt }) => lastAcquiredAt);
  const partitions = say.partitions(stops.map(({ partition }) => partition).sort((one, other) => one.index - other.index));
  return message`no member acquired new records from ${partitions} in the last ${say.duration(seconds * 1000)}`;
}

/** Null unless a share group has stopped reading some partitions. */
export function stopAdvice(topicLag: TopicLag): Message | null {
  const stops = stopsOf(topicLag);
  if (stops.length === 0) return null;

  const silentClients = unique(stops, ({ silentClient }) => silentClient).filter((client) => client !== null);
  if (silentClients.length === 0) return message`check whether the group's members still run, and start them if they should`;
  return message`check the log and a thread dump of ${say.clientsInBrief(silentClients)}, which stopped fetching without acknowledging its records. Restart it if it hangs or has exited`;
}
