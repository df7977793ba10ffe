import { FIRST_OFFSET, type Partition, sumOf } from './partition.ts';
import { TICK_SECONDS } from './story.ts';
import type { World } from './world.ts';

const MAX_RECORDS_PER_SECOND = 100;
/** Keeps a slow member of a quiet topic from looking like one that hangs. */
const MIN_RECORDS_PER_SECOND = 0.5;

/** The code that polls a consumer and processes its records. It sends nothing itself. */
export class Application {
  isHung = false;
  paused: Partition | null = null;
  readonly #world: World;
  /** The partition of each fetched record that awaits processing, oldest first. */
  #queue: Partition[] = [];
  #batch: { readonly records: readonly Partition[]; readonly endsAt: number } | null = null;
  #relativeSpeed: number | null = null;
  /** The fraction of a record that was processed in earlier ticks. */
  #carry = 0;

  constructor(world: World) {
    this.#world = world;
  }

  get isPolling(): boolean {
    return !this.isHung && this.#batch === null;
  }

  get isSlow(): boolean {
    return this.#relativeSpeed !== null && this.#relativeSpeed < 1;
  }

  get isBusy(): boolean {
    return !this.isHung && this.#queue.some((partition) => partition !== this.paused);
  }

  hang(): void {
    this.isHung = true;
  }

  pause(partition: Partition): void {
    this.paused = partition;
  }

  recover(): void {
    this.isHung = false;
    this.paused = null;
  }

  /** `relativeSpeed` is a multiple of the rate at which its partitions are written. */
  limitSpeed(relativeSpeed: number): void {
    this.#relativeSpeed = relativeSpeed;
  }

  receive(partition: Partition, recordCount: number): void {
    for (let index = 0; index < recordCount; index++) this.#queue.push(partition);
  }

  discardRecords(): void {
    this.#queue = [];
    this.#batch = null;
  }

  /** Processes as many records as fit in a tick, or begins a batch. */
  process(assignment: readonly Partition[]): void {
    if (!this.isPolling || !this.isBusy) return;

    const { story, network } = this.#world;
    if (story.workload.kind === 'batches') {
      this.#batch = { records: this.#take(Infinity), endsAt: network.now + story.workload.batchSeconds };
      return;
    }

    const capacity = this.#carry + TICK_SECONDS * this.#recordsPerSecond(assignment);
    this.#carry = capacity % 1;
    for (const partition of this.#take(Math.floor(capacity))) partition.position++;
  }

  /** Returns whether a batch ended in this tick. */
  finishBatchIfDue(): boolean {
    if (this.isHung || this.#batch === null || this.#world.network.now < this.#batch.endsAt) return false;

    for (const partition of this.#batch.records) partition.position++;
    this.#batch = null;
    return true;
  }

  #take(maxCount: number): Partition[] {
    const taken: Partition[] = [];
    const remaining: Partition[] = [];
    for (const partition of this.#queue) {
      if (taken.length < maxCount && partition !== this.paused) taken.push(partition);
      else remaining.push(partition);
    }

    this.#queue = remaining;
    return taken;
  }

  #recordsPerSecond(assignment: readonly Partition[]): number {
    if (this.#relativeSpeed === null) return MAX_RECORDS_PER_SECOND;

    const writtenPerSecond = sumOf(assignment, ({ logEnd }) => logEnd - FIRST_OFFSET) / this.#world.network.now;
    return Math.max(MIN_RECORDS_PER_SECOND, this.#relativeSpeed * writtenPerSecond);
  }
}
