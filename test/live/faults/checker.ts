import { BROKERS } from '../cluster/cluster.ts';
import { between, checkRow, type Row, rowsOf, select, unknownOr } from './rows.ts';
import { countsOf, type FinalLog, inPartition, nameOf, type PartitionState, type Truth, type View } from './truth.ts';

/** Lists where the rows for a complete capture say less than the truth, or something else. */
export async function mismatchesOf(truth: Truth, capture: string, view: View): Promise<string[]> {
  const traffic = await rowsOf('traffic', capture);
  const mismatches = truth.logs.flatMap((log) => checkPartition(truth, log, traffic));
  for (const topic of new Set(truth.logs.map((log) => log.topic))) {
    const page = await rowsOf('describe', '--topic', topic, capture);
    const logs = truth.logs.filter((log) => log.topic === topic);
    const found = logs.flatMap((log) => [...checkPartition(truth, log, page), ...checkReplicas(truth, log, page, view)]);
    mismatches.push(...found.map((text) => `describe --topic: ${text}`));
  }
  return [
    ...mismatches,
    ...checkBrokers(truth, await rowsOf('describe', '--rows', 'broker', capture)),
    ...checkFinding(traffic, await rowsOf('summary', capture)),
  ];
}

function checkPartition(truth: Truth, log: FinalLog, rows: readonly Row[]): string[] {
  const { topic, partition, logStartOffset, committed } = log;
  const { leader, replicas, isr } = inPartition(truth.states, log)[0] as PartitionState;
  const highWatermark = log.values.length;
  const { produced, lost } = countsOf(truth, log);
  const [recordsProduced, recordsLost] = [between(produced.least, produced.most), between(lost.least, lost.most)];
  return [
    ...checkRow(
      rows,
      { type: 'partition', topic, partition },
      { recordsProduced, recordsLost, leader, replicas, isr, logStartOffset, highWatermark },
    ),
    ...checkRow(rows, { type: 'lag', group: truth.group, topic, partition }, { committed, highWatermark, lag: highWatermark - committed }),
  ];
}

function checkReplicas(truth: Truth, log: FinalLog, rows: readonly Row[], view: View): string[] {
  const { topic, partition, leader, replicas, isr } = inPartition(truth.states, log)[0] as PartitionState;
  const end = log.values.length;
  return BROKERS.flatMap((broker) => {
    const key = { type: 'replica', topic, partition, broker };
    if (broker === leader || !replicas.includes(broker))
      return select(rows, key).map(() => `broker ${broker} has a replica row, but does not follow ${nameOf(log)}`);
    const isInSync = isr.includes(broker);
    // The last records were written with acks=all, so exactly the followers in the ISR have fetched them.
    const progress = isInSync
      ? { fetchOffset: end, lag: 0 }
      : { fetchOffset: unknownOr(between(0, end - 1)), lag: unknownOr(between(1, end)) };
    const visible = view === 'cluster' ? progress : { fetchOffset: null, lag: null, delayMs: null };
    return checkRow(rows, key, { isInSync, isAdding: unknownOr(false), ...visible });
  });
}

function checkBrokers({ states }: Truth, rows: readonly Row[]): string[] {
  return BROKERS.flatMap((broker) => {
    const leads = states.filter(({ leader }) => leader === broker).length;
    const preferredFor = states.filter(({ replicas }) => replicas[0] === broker).length;
    return checkRow(rows, { type: 'broker', broker }, { leads, preferredFor });
  });
}

/** The finding must agree with `recordsLost`, which {@link checkPartition} compares with the truth. */
function checkFinding(traffic: readonly Row[], summary: readonly Row[]): string[] {
  const isLost = select(traffic, { type: 'partition' }).some((row) => Number(row['recordsLost']) > 0);
  const isReported = select(summary, { type: 'finding', code: 'records-lost' }).length > 0;
  if (isLost === isReported) return [];
  return [isLost ? 'records-lost is missing' : 'records-lost is reported, but no partition lost records'];
}
