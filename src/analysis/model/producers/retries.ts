import type { Batches } from '../../../protocol/decode/records/batch-headers.ts';
import { Recent } from '../../../protocol/decode/records/recent.ts';
import type { Client } from '../../../request/request-info.ts';
import { secondsOf } from '../statistics/series.ts';
import type { Produced } from '../traffic/traffic-events.ts';

/** A broker recognises a retry among a producer's last five batches (`ProducerStateEntry.NUM_BATCHES_TO_RETAIN`). */
export const RETAINED_BATCHES = 5;

/**
 * A "run" is a series of batches with consecutive sequence numbers that a partition accepted from an idempotent producer. For example,
 * batches with the sequence numbers 0-9 and 10-14 form a run with `firstSequence` 0 and `nextSequence` 15.
 */
interface SequenceRun {
  /**
   * A capture at a proxy shows each batch twice: from the producer, and from the proxy. The second is no retry, so each has its own runs.
   */
  readonly client: Client;
  readonly epoch: number;
  readonly firstSequence: number;
  nextSequence: number;
  /** The base offset of the latest batch. */
  lastBaseOffset: number;
  /** When the latest batch was sent, in seconds. */
  lastSentSeconds: number;
  /** The base sequences of the latest batches, the newest first. Unused slots hold -1. */
  readonly recentSequences: number[];
  /** The runs of a producer and partition form a linked list, the newest first. */
  previous: SequenceRun | undefined;
}

/** How many runs are kept for each producer and partition. A late response, a lost packet or a new producer epoch begins a new run. */
const KEPT_RUNS = 8;

/**
 * Recognises a batch that is sent again, even to another broker. `Attempt` is what the caller stores about a failed attempt.
 * `topicSerial` identifies the topic and its cluster.
 */
export class Retries<Attempt> {
  /** The newest run, by topic, partition and producer id. */
  readonly #runs = new Recent<string, SequenceRun>();
  readonly #failedAttempts = new Recent<string, Attempt>();

  /** Returns whether an idempotent batch is a copy of one that was already accepted. Otherwise remembers the batch, if `isAccepted`. */
  trackDuplicate(topicSerial: number, event: Produced, isAccepted: boolean): boolean {
    const { producerId, baseSequence } = event.batches;
    if (producerId < 0 || baseSequence < 0) return false;

    const key = `${topicSerial} ${event.partition} ${producerId}`;
    const newestRun = this.#runs.get(key);
    const containingRun = findRunAndTrimList(event, newestRun);
    if (containingRun === undefined) {
      if (isAccepted) this.#runs.set(key, addToRuns(event, newestRun));
      return false;
    }

    // A failed attempt is a copy too. It can get here after its accepted retry: when its connection ends, or a frozen broker responds.
    const isDuplicate = !isAccepted || isAcceptedAgain(event, containingRun);
    if (isDuplicate) return true;

    // A new batch reuses a sequence number. So the producer's numbering has started over, and the earlier runs no longer apply.
    this.#runs.delete(key);
    this.#runs.set(key, beginRun(event));
    return false;
  }

  /** Records a failed attempt, which a retry may replace. */
  recordFailedAttempt(topicSerial: number, { partition, batches }: Produced, attempt: Attempt): void {
    this.#failedAttempts.set(keyOf(topicSerial, partition, batches), attempt);
  }

  /** Removes and returns the earlier failed attempt to send the same batch. */
  takeFailedAttempt(topicSerial: number, { partition, batches }: Produced): Attempt | undefined {
    if (this.#failedAttempts.isEmpty) return undefined;
    const key = keyOf(topicSerial, partition, batches);
    const attempt = this.#failedAttempts.get(key);
    if (attempt !== undefined) this.#failedAttempts.delete(key);
    return attempt;
  }
}

/**
 * Finds the run that already has the sequence number of a batch. To bound memory, a search that gets as far as run number {@link KEPT_RUNS}
 * drops all older runs.
 */
function findRunAndTrimList(event: Produced, newestRun: SequenceRun | undefined): SequenceRun | undefined {
  const { baseSequence } = event.batches;
  let depth = 1;
  for (let run = newestRun; run !== undefined; run = run.previous) {
    if (depth === KEPT_RUNS) run.previous = undefined;
    if (isOfSameSender(event, run) && baseSequence >= run.firstSequence && baseSequence < run.nextSequence) return run;
    depth++;
  }
  return undefined;
}

function isOfSameSender({ request, batches }: Produced, run: SequenceRun): boolean {
  return run.client === request.client && run.epoch === batches.producerEpoch;
}

/** Whether an accepted batch is one that the run has already, and not a new one that reuses a sequence number. */
function isAcceptedAgain({ request, batches, baseOffset }: Produced, run: SequenceRun): boolean {
  // A broker answers a duplicate with the offset of the first copy.
  const isNewlyWritten = baseOffset > run.lastBaseOffset;
  if (isNewlyWritten) return false;

  // A broker recognises only duplicates of its most recent batches. But a gap in a TCP stream delays decoding, so a batch may get here
  // after batches that were sent later, and that have pushed its sequence number out of `recentSequences`.
  const isReportedLate = secondsOf(request.sentAt) < run.lastSentSeconds;
  return isReportedLate || run.recentSequences.includes(batches.baseSequence);
}

/** Adds an accepted batch to the run that it continues, or to a new one. Returns the run that is then the newest. */
function addToRuns(event: Produced, newestRun: SequenceRun | undefined): SequenceRun {
  if (newestRun === undefined) return beginRun(event);

  for (let run: SequenceRun | undefined = newestRun; run !== undefined; run = run.previous) {
    if (isOfSameSender(event, run) && run.nextSequence === event.batches.baseSequence) {
      extendRun(run, event);
      return newestRun;
    }
  }
  return beginRun(event, newestRun);
}

function beginRun({ request, batches, baseOffset }: Produced, previous?: SequenceRun): SequenceRun {
  const recentSequences: number[] = Array(RETAINED_BATCHES).fill(-1);
  recentSequences[0] = batches.baseSequence;
  return {
    client: request.client,
    epoch: batches.producerEpoch,
    firstSequence: batches.baseSequence,
    nextSequence: batches.baseSequence + batches.records,
    lastBaseOffset: baseOffset,
    lastSentSeconds: secondsOf(request.sentAt),
    recentSequences,
    previous,
  };
}

function extendRun(run: SequenceRun, { request, batches, baseOffset }: Produced): void {
  run.nextSequence = batches.baseSequence + batches.records;
  run.lastBaseOffset = baseOffset;
  run.lastSentSeconds = secondsOf(request.sentAt);

  // The items are shifted in place, because `push` would reserve 16 more slots in each of these many short arrays.
  for (let at = RETAINED_BATCHES - 1; at > 0; at--) run.recentSequences[at] = run.recentSequences[at - 1] as number;
  run.recentSequences[0] = batches.baseSequence;
}

/** Without idempotence, a batch is identified by its checksum, which covers its records and their timestamps. */
function keyOf(topicSerial: number, partition: number, { producerId, producerEpoch, baseSequence, checksum, records }: Batches): string {
  const identity = producerId < 0 ? checksum : `${producerId} ${producerEpoch} ${baseSequence}`;
  return `${topicSerial} ${partition} ${records} ${identity}`;
}
