import { join } from 'node:path';

export interface Partition {
  readonly topic: string;
  readonly partition: number;
}

export interface PartitionState extends Partition {
  readonly leader: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
}

/** A record, and what its producer reported: an offset or an exception. Each record has a different value. */
export interface Sent extends Partition {
  readonly value: string;
  /** How often its topic had been created again. */
  readonly generation: number;
  readonly offset?: number;
  readonly error?: string;
}

export interface FinalLog extends Partition {
  readonly logStartOffset: number;
  /** The value at each offset from 0. Those below the log start offset were read before DeleteRecords. */
  readonly values: readonly string[];
  readonly committed: number;
  /** The values that the partition had when its topic was deleted. */
  readonly deletedValues: readonly string[];
}

export const LEADER_CHANGES = ['election', 'stop', 'kill', 'freeze'] as const;
/** The captures lack the requests of a hidden recreation. */
export const FAULT_KINDS = [...LEADER_CHANGES, 'reassignment', 'DeleteRecords', 'recreation', 'hidden recreation'] as const;
export type FaultKind = (typeof FAULT_KINDS)[number];

export interface Injected {
  readonly kind: FaultKind;
  readonly topic: string;
  /** The address of the target's leader, without a port. */
  readonly host: string;
}

export interface RetentionWrite {
  readonly topic: string;
  readonly clientId: string;
  readonly value: string;
  /** The writes of one round were sent at the same time. */
  readonly round: number;
  readonly generation: number;
}

/** What Kafka's Java clients reported about one seed. */
export interface Truth {
  /** What was done to the cluster, and when. */
  readonly events: readonly string[];
  readonly faults: readonly Injected[];
  /** In the order in which the controller applied them. */
  readonly retentionWrites: readonly RetentionWrite[];
  readonly group: string;
  readonly sent: readonly Sent[];
  readonly logs: readonly FinalLog[];
  /** The final state of all partitions, including that of `__consumer_offsets`. */
  readonly states: readonly PartitionState[];
}

/** The captures of a seed: the clients' connections alone, and together with replication and the controller's. */
export const VIEWS = ['clients', 'cluster'] as const;
export type View = (typeof VIEWS)[number];

export const truthPath = (folder: string, seed: number): string => join(folder, `${seed}.truth.json`);
export const capturePath = (folder: string, seed: number, view: View): string => join(folder, `${seed}.${view}.pcap`);
export const nameOf = ({ topic, partition }: Partition): string => `${topic}-${partition}`;

export function inPartition<Item extends Partition>(items: readonly Item[], { topic, partition }: Partition): Item[] {
  return items.filter((item) => item.topic === topic && item.partition === partition);
}

/** How many records the producers' logs prove lost: of those acknowledged with the same offset, only one can be in the log. */
export function provenLost(sent: readonly Sent[]): number {
  const places = sent.filter(({ offset = -1 }) => offset >= 0).map((record) => `${nameOf(record)} ${record.generation} ${record.offset}`);
  return places.length - new Set(places).size;
}

/** After these exceptions, the capture may have an acknowledgement that the producer never read. */
const NO_RESPONSE = /NetworkException|TimeoutException/;

/** The bounds on the records that a partition acknowledged and lost. Those that were deleted with their topic are not lost. */
export function countsOf(truth: Truth, log: FinalLog): Record<'produced' | 'lost', { least: number; most: number }> {
  const sent = inPartition(truth.sent, log);
  const possiblyAcknowledged = sent.filter(({ error }) => error === undefined || NO_RESPONSE.test(error));
  const kept = new Set([...log.values, ...log.deletedValues]);
  return {
    produced: { least: sent.filter(({ error }) => error === undefined).length, most: possiblyAcknowledged.length },
    lost: { least: provenLost(sent), most: possiblyAcknowledged.filter(({ value }) => !kept.has(value)).length },
  };
}
