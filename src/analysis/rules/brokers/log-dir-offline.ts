import { type NonEmpty, sumOf, unique } from '../../../base/collections.ts';
import { apiKeysOf } from '../../../protocol/schema/api-keys.ts';
import { KAFKA_STORAGE_ERROR } from '../../../protocol/schema/error-codes.ts';
import { KAFKA_COMMANDS } from '../../../protocol/schema/kafka-commands.ts';
import { isBefore, spanOf } from '../../../request/instants.ts';
import { type Message, message } from '../../../wording/message.ts';
import { type Broker, offlineLogDirsOf } from '../../entities/brokers/brokers.ts';
import { failuresOf } from '../../entities/failures.ts';
import { partitionHistories } from '../../entities/replication/replicas.ts';
import type { Finding, Rule } from '../../findings/rule.ts';
import { outageAtStateChange } from '../../inference/brokers/outages/outages.ts';
import { outOfSyncPeriods } from '../../inference/replication/isr.ts';
import type { OfflineLogDir } from '../../model/brokers/servers.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';

export const logDirOffline: Rule = {
  code: 'log-dir-offline',
  docs: {
    title: 'Offline log directory',
    what:
      'DescribeLogDirs returned KAFKA_STORAGE_ERROR for a log directory. The broker keeps running and serves the replicas in its other ' +
      'directories, but those in this one are offline.',
    causes: ['The disk failed or is full.', 'The volume was unmounted, or the broker lost its permission to write there.'],
    routineWhen: 'The disk is being replaced.',
    action: [
      "Find the I/O error in the broker's log, fix it, and restart the broker. Do not wipe a failed disk until every partition has a leader " +
        'elsewhere, since it may hold the only current copy. In KRaft mode, the broker will not start with a new disk until you format it ' +
        "with this cluster's id (",
      KAFKA_COMMANDS.formatNewLogDirs,
      ').',
    ],
  },
  *find(model) {
    for (const [broker, dirs] of offlineLogDirsOf(model)) yield findingOf(model, broker, dirs);
  },
};

function findingOf(model: Model, broker: Broker, dirs: NonEmpty<OfflineLogDir>): Finding {
  const [{ request }] = dirs;
  const isRepaired = dirs.every((dir) => dir.recoveredAt !== null);
  const repairedAt = isRepaired ? spanOf(dirs.flatMap((dir) => dir.recoveredAt ?? [])).last : null;

  const states = statesWithOfflineReplica(model, broker).filter(({ state }) => repairedAt === null || isBefore(state.since, repairedAt));
  const partitions = new Set(states.map(({ partition }) => partition));
  const outOfSync = outOfSyncPeriods(model).filter((period) => period.broker === broker && partitions.has(period.partition));
  const errors = failuresOf(model).filter((failure) => failure.code === KAFKA_STORAGE_ERROR && failure.broker === broker);

  const paths = unique(dirs, ({ path }) => path);
  const names = message`log ${paths.length === 1 ? 'directory' : 'directories'} ${say.list(paths.map(say.quoted))}`;
  return {
    title: message`${names} of ${say.broker(broker)} ${say.be(paths.length, isRepaired ? 'past' : 'present')} offline`,
    text: [
      message`in DescribeLogDirs, ${say.listener(model, request.server)} reported ${say.error(KAFKA_STORAGE_ERROR)} for its ${names}`,
      partitions.size > 0 && message`the broker is listed as an offline replica of ${say.partitions([...partitions])}`,
      outcomeSentence(paths.length, isRepaired),
      message`the capture does not show why ${paths.length === 1 ? 'the directory' : 'they'} failed`,
    ],
    action: adviceFor(broker),
    followUp: message`find the I/O error in the log of ${say.broker(broker)}, and check the disk's health and free space`,
    about: { brokers: [broker], topics: unique(states, ({ partition }) => partition.topic), errors: [KAFKA_STORAGE_ERROR] },
    count: sumOf(dirs, ({ count }) => count),
    ...spanOf(dirs.map((dir) => ({ first: dir.request.answeredAt, last: dir.last }))),
    course: dirs.map(({ last, recoveredAt }) => ({ confirmedAt: last, isOver: recoveredAt !== null })),
    server: request.server,
    evidence: { view: 'lines', apis: apiKeysOf('DescribeLogDirs'), server: request.server },
    // The directory counts as one partition if the capture doesn't show which partitions it holds.
    harm: { kind: 'data-at-risk', count: Math.max(partitions.size, 1) },
    subjects: [...states.map(({ state }) => state), ...outOfSync, ...errors],
  };
}

/** The states that list a broker's replica as offline (KIP-112), except while the whole broker was down. */
function statesWithOfflineReplica(model: Model, { nodeId, clusterId }: Broker) {
  if (nodeId === null) return [];
  return partitionHistories(model)
    .filter(({ partition }) => partition.topic.clusterId === clusterId)
    .flatMap(({ partition, states }) => states.map((state) => ({ partition, state })))
    .filter(({ state }) => state.offlineReplicas?.includes(nodeId) && outageAtStateChange(model, nodeId, state) === undefined);
}

function outcomeSentence(dirCount: number, isRepaired: boolean): Message {
  if (isRepaired) return message`a later response had no error for ${dirCount === 1 ? 'it' : 'them'}`;
  return message`the broker is running, but a failed directory stays offline until the broker is restarted`;
}

function adviceFor(broker: Broker): Message {
  const warning = message`Do not wipe a failed disk until every partition has a leader elsewhere`;
  const newDisk = message`In KRaft mode, format a new disk with this cluster's id (${KAFKA_COMMANDS.formatNewLogDirs})`;
  return message`fix the I/O error that ${say.broker(broker)} logged, and then restart that broker. ${warning}. ${newDisk}`;
}
