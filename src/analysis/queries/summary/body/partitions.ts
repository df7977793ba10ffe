// The clauses on a topic's own line in `summary`. A log (`PartitionLog`) holds the counts of the writes and reads of one partition, with
// null where no request of that kind was seen. A record is unconfirmed if it was sent, but no response shows whether it was written.

import { sumOf } from '../../../../base/collections.ts';
import { spanOf } from '../../../../request/instants.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import type { Clause } from '../../../../wording/table-rows/block-rows.ts';
import { type ClientTopicTraffic, logsOf, type Partition, type PartitionLog, type Topic } from '../../../entities/topics/topics.ts';
import { blindSpotOf } from '../../../inference/capture/blind-spots.ts';
import * as say from '../../../names/say.ts';
import { rangeMessage } from '../../../wording/range.ts';
import { indexedLookup, offsetsAbout } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { partitionsText } from '../../shared/tables/figures.ts';
import { growthOf, partitionsOf, writtenCounter } from '../../shared/topics/partition-counts.ts';
import { type Clauses, clause, hidesRequests, unusualClause } from './clauses.ts';
import { countsText, spreadText } from './record-spread.ts';

interface Replication {
  readonly partition: Partition;
  readonly replicaCount: number;
  readonly inSyncCount: number;
}

/** `logsOfTopics(facts, topics)` returns the counts of writes and reads for each partition of those topics. */
export const logsOfTopics = indexedLookup(
  ({ model, scope }) => [...logsOf(model, scope.filteredCounts.volumes.traffic).values()],
  ({ topic }) => [topic],
);

/** A topic's partitions and replicas, and how the written records are spread over them. `traffic` is that of the topic. */
export function partitionClauses(facts: ScopeFacts, topic: Topic, traffic: readonly ClientTopicTraffic[]): Clauses {
  return [...replicaClauses(facts, topic), ...writtenClauses(facts, topic, traffic)];
}

function replicaClauses(facts: ScopeFacts, topic: Topic): Clauses {
  const partitions = partitionsOf(facts, topic);
  if (partitions.length === 0) return [];

  const replications = partitions.flatMap((partition) => replicationOf(facts, partition) ?? []);
  const size = say.joined(', ', say.pluralize(partitions.length, 'partition'), replicasText(replications));
  return [clause(size), underReplicatedClause(facts, replications)];
}

function replicationOf(facts: ScopeFacts, partition: Partition): Replication | null {
  const { replicas, isr } = facts.leaders.stateMembers(partition);
  if (replicas === null) return null;
  return { partition, replicaCount: replicas.length, inSyncCount: isr?.length ?? replicas.length };
}

/** `3 replicas`, `2 to 3 replicas` */
function replicasText(replications: readonly Replication[]): Message | null {
  if (replications.length === 0) return null;

  const counts = replications.map(({ replicaCount }) => replicaCount);
  const noun = counts.every((count) => count === 1) ? 'replica' : 'replicas';
  return message`${rangeMessage(counts, say.number)} ${noun}`;
}

function underReplicatedClause(facts: ScopeFacts, replications: readonly Replication[]): Clause | null {
  const underReplicated = replications.filter(({ inSyncCount, replicaCount }) => inSyncCount < replicaCount);
  const seenTimes = underReplicated.flatMap(({ partition }) => facts.leaders.stateSeenAt(partition) ?? []);
  if (seenTimes.length === 0) return null;

  const inSyncCounts = underReplicated.map(({ inSyncCount }) => inSyncCount);
  const partitions = partitionsText(underReplicated.map(({ partition }) => partition.index));
  const { first, last } = spanOf(seenTimes);
  return unusualClause(
    message`only ${rangeMessage(inSyncCounts, say.number)} in sync in ${partitions} as of ${facts.timeText(first, last)}`,
  );
}

function writtenClauses(facts: ScopeFacts, topic: Topic, traffic: readonly ClientTopicTraffic[]): Clauses {
  if (!traffic.some(({ role }) => role === 'producer')) return [noWriteClause(facts, topic, traffic)];

  const logs = logsOfTopics(facts, [topic]).sort((one, other) => one.index - other.index);
  const hasConfirmedRecords = logs.some(({ recordsProduced }) => recordsProduced);
  if (!hasConfirmedRecords) return [noneConfirmedClause(facts, logs)];

  const countWritten = writtenCounter(facts, topic, traffic);
  const counts = logs.flatMap((log) => {
    const writtenCount = isProvablyUnwritten(facts, log) ? { value: 0 } : countWritten(log.partition);
    return writtenCount === null ? [] : [{ index: log.index, ...writtenCount }];
  });

  const unconfirmedCount = sumOf(logs, ({ recordsUnconfirmed }) => recordsUnconfirmed ?? 0);
  return [clause(spreadText(facts, counts)), unconfirmedCount > 0 && clause(message`${say.number(unconfirmedCount)} more unconfirmed`)];
}

/** For a topic without producers. Null if the filter or the capture may hide them. */
function noWriteClause(facts: ScopeFacts, topic: Topic, traffic: readonly ClientTopicTraffic[]): Clause | null {
  if (hidesRequests(facts) || blindSpotOf(facts.model, 'writes', { topics: [topic] }) !== null) return null;

  const hasGrown = logsOfTopics(facts, [topic]).some(({ partition }) => growthOf(facts, partition) > 0);
  if (hasGrown) return clause(literal('its writers are outside the capture'));

  // "No write seen" would seem to contradict the lines of the readers below it.
  const isRead = traffic.some(({ role }) => role === 'consumer') || offsetsAbout(facts, [topic]).length > 0;
  return isRead ? null : clause(literal('no write seen'));
}

/** `partition 0 was sent 20 records, none confirmed` */
function noneConfirmedClause(facts: ScopeFacts, logs: readonly PartitionLog[]): Clause | null {
  const counts = logs.flatMap(({ index, recordsUnconfirmed }) => (recordsUnconfirmed ? { index, value: recordsUnconfirmed } : []));
  if (counts.length === 0) return null;

  const verb = counts.length === 1 ? 'was sent' : 'were sent';
  return clause(message`${countsText(facts, counts, verb)}, none confirmed`);
}

/** A partition that was only fetched got no record if its log did not grow. */
function isProvablyUnwritten(facts: ScopeFacts, { partition, recordsProduced, bytesConsumed }: PartitionLog): boolean {
  const isOnlyFetched = recordsProduced === null && bytesConsumed !== null;
  return isOnlyFetched && growthOf(facts, partition) === 0 && !hidesRequests(facts);
}
