import type { Dice } from '../dice.ts';
import type { Network } from '../network.ts';
import type { Coordinator } from './coordinator.ts';
import type { Log } from './log.ts';
import type { Story } from './story.ts';

/** What the clients and the one broker share. */
export interface World {
  readonly story: Story;
  readonly dice: Dice;
  readonly network: Network;
  readonly log: Log;
  readonly coordinator: Coordinator;
  /** When a producer last exited because of an error. */
  lastFailureAt: number | null;
}
