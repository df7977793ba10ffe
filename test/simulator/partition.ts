import { TICK_SECONDS, type Topic } from './story.ts';

/** The log end and the committed offset when a story begins. */
export const FIRST_OFFSET = 1000;

/** The true state of a partition after one tick. */
export interface Sample {
  readonly at: number;
  readonly committed: number;
  readonly lag: number;
  /** The host of the running member to which it is assigned. */
  readonly host: number | null;
  /** Nobody would process a record: the partition is paused, or its member hangs, or it has none. */
  readonly isBlocked: boolean;
  /** Its member processes records more slowly than they are written. */
  readonly isMemberSlow: boolean;
  /** Its member is working off a backlog, in any partition. */
  readonly isMemberBusy: boolean;
}

/** The offsets `[from, to)` in one Fetch response. */
export interface Delivery {
  readonly at: number;
  readonly host: number;
  readonly from: number;
  readonly to: number;
}

export class Partition {
  readonly topic: Topic;
  readonly index: number;
  /** One sample for each tick. */
  readonly history: Sample[] = [];
  readonly deliveries: Delivery[] = [];
  logEnd = FIRST_OFFSET;
  lastStableOffset = FIRST_OFFSET;
  committed = FIRST_OFFSET;
  /** The next offset that its member will fetch. */
  fetchOffset = FIRST_OFFSET;
  /** The next offset that its member will process. */
  position = FIRST_OFFSET;

  constructor(topic: Topic, index: number) {
    this.topic = topic;
    this.index = index;
  }

  sampleAt(time: number): Sample {
    const sample = this.history[tickOf(time)];
    if (!sample) throw new Error(`the story ends before second ${time}`);
    return sample;
  }

  writeTimeOf(offset: number): number {
    const lastTickWithout = this.history.findLastIndex(({ committed, lag }) => committed + lag <= offset);
    return (lastTickWithout + 1) * TICK_SECONDS;
  }

  /** Includes the samples at both ends. */
  samplesBetween(from: number, to: number): Sample[] {
    return this.history.slice(tickOf(from), tickOf(to) + 1);
  }
}

const tickOf = (time: number) => Math.max(0, Math.floor(time / TICK_SECONDS));

export function sumOf<Item>(items: readonly Item[], amountOf: (item: Item) => number): number {
  return items.reduce((total, item) => total + amountOf(item), 0);
}
