import type { Dice } from './dice.ts';
import type { Network } from './network.ts';
import type { Partition } from './partition.ts';
import type { Story } from './story.ts';

/** What the producer, the consumers and the coordinator share. After a story is played, it holds all packets and true offsets. */
export interface World {
  readonly story: Story;
  readonly dice: Dice;
  readonly network: Network;
  readonly partitions: readonly Partition[];
}
