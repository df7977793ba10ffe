import type { PartitionKey } from '../replication/leader-signs.ts';

/** The partitions below this index have numbers as keys, which need no allocation. */
const NUMBERED_PARTITIONS = 4096;

/**
 * Combines a topic's serial number and a partition's index into a map key. For topic 2, partition 5 has the key 2 * 4096 + 5, and partition
 * 5000 has the key "2 5000". {@link serialIn} and {@link partitionIn} take a key apart again.
 */
export function stateKey(serial: number, partition: number): PartitionKey {
  return partition >= 0 && partition < NUMBERED_PARTITIONS ? serial * NUMBERED_PARTITIONS + partition : `${serial} ${partition}`;
}

export function serialIn(key: PartitionKey): number {
  return typeof key === 'string' ? Number(key.split(' ')[0]) : Math.floor(key / NUMBERED_PARTITIONS);
}

export function partitionIn(key: PartitionKey): number {
  return typeof key === 'string' ? Number(key.split(' ')[1]) : key % NUMBERED_PARTITIONS;
}
