import { MAX_POLL_RECORDS } from './client-models.ts';
import { FIRST_OFFSET, type Partition, sumOf } from './partition.ts';
import { TICK_SECONDS } from './story.ts';
import type { World } from './world.ts';

const MAX_RECORDS_PER_SECOND = 100;
/** Keeps a slow member of a quiet topic from looking like one that hangs. */
const MIN_RECORDS_PER_SECOND = 0.5;
/** An application that mixes up its commits sends an old offset in every fourth, as the recorded one did. */
const OLD_COMMIT_INTERVAL = 4;
const OLD_COMMIT_RECORDS = 60;

/** The code that polls a consumer and processes its records. It sends nothing itself. */
export class Application {
  isHung = false;
  paused: Partition | null = null;
  maxPollRecords = MAX_POLL_RECORDS;
  readonly #world: World;
  #hangsAtNextRecord = false;
  /** Null while its commits are right. */
  #mixedUpCommits: number | null = null;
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

  hangAtNextRecord(): void {
    this.#hangsAtNextRecord = true;
  }

  mixUpCommits(): void {
    this.#mixedUpCommits = 0;
  }

  /** By how many records its next commit is too low. */
  takeCommitShortfall(): number {
    if (this.#mixedUpCommits === null) return 0;
    return ++this.#mixedUpCommits % OLD_COMMIT_INTERVAL === 0 ? OLD_COMMIT_RECORDS : 0;
  }

  pause(partition: Partition): void {
    this.paused = partition;
  }

  recover(): void {
    this.isHung = false;
    this.#hangsAtNextRecord = false;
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

  /** After a poll timeout, the work on a batch goes on, but nobody will commit it. */
  loseRecords(): void {
    const endsAt = this.#batch?.endsAt ?? 0;
    this.discardRecords();
    if (endsAt > this.#world.network.now) this.#batch = { records: [], endsAt };
  }

  /** Processes as many records as fit in a tick, or begins a batch. */
  process(assignment: readonly Partition[]): void {
    if (!this.isPolling || !this.isBusy) return;

    if (this.#hangsAtNextRecord) {
      this.hang();
      return;
    }

    const { story, network } = this.#world;
    if (story.workload.kind === 'handler') {
      const records = this.#take(this.maxPollRecords);
      this.#batch = { records, endsAt: network.now + records.length * story.workload.recordSeconds };
      return;
    }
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
