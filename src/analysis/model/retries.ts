import type { Batches } from '../../protocol/decode/records/batch-headers.ts';
import { Recent } from '../../protocol/decode/records/recent.ts';
import type { Client } from '../../request/request-info.ts';
import { secondsOf } from './series.ts';
import type { Produced } from './traffic-events.ts';

/** A broker recognises a retry among a producer's last five batches (`ProducerStateEntry.NUM_BATCHES_TO_RETAIN`). */
export const RETAINED_BATCHES = 5;

/** How many runs are kept for each producer and partition. A late response, a lost packet or a new producer epoch begins a new run. */
const KEPT_RUNS = 8;

/** A series of batches with consecutive sequence numbers that a partition accepted from an idempotent producer. */
interface Run {
  /** A proxy sends the same batches as its client, but they are not retries. */
  readonly client: Client;
  readonly epoch: number;
  readonly firstSequence: number;
  nextSequence: number;
  /** The base offset of the latest batch. */
  lastOffset: number;
  /** When the latest batch was sent, in seconds. */
  lastSent: number;
  /** The base sequences of the latest batches, the newest first. Unused slots hold -1. */
  readonly recent: number[];
  /** The runs of a producer and partition form a linked list, the newest first. */
  previous: Run | undefined;
}

/** Recognises a batch that is sent again, even to another broker. `topic` is a serial number that identifies the topic and its cluster. */
export class Retries<Attempt> {
  /** The newest run, by topic, partition and producer id. */
  readonly #runs = new Recent<string, Run>();
  readonly #failed = new Recent<string, Attempt>();

  /** Whether this batch of an idempotent producer was already counted as accepted. If not, and it `isAccepted` now, it is recorded. */
  trackDuplicate(topic: number, event: Produced, isAccepted: boolean): boolean {
    const { producerId, baseSequence } = event.batches;
    if (producerId < 0 || baseSequence < 0) return false;

    const key = `${topic} ${event.partition} ${producerId}`;
    let newestRun = this.#runs.get(key);
    const containingRun = runContaining(event, newestRun);
    // A failed attempt may be reported long after its accepted retry: when its connection ends, or when a frozen broker resumes.
    if (!isAccepted) return containingRun !== undefined;

    if (containingRun !== undefined) {
      if (isAcceptedAgain(event, containingRun)) return true;
      // The sequence numbers have started over, so the earlier runs no longer apply.
      this.#runs.delete(key);
      newestRun = undefined;
    }

    this.#runs.set(key, addToRuns(event, newestRun));
    return false;
  }

  /** Records a failed attempt, which a retry may replace. */
  recordFailedAttempt(topic: number, { partition, batches }: Produced, attempt: Attempt): void {
    this.#failed.set(keyOf(topic, partition, batches), attempt);
  }

  /** Removes and returns the earlier failed attempt to send the same batch. */
  takeFailedAttempt(topic: number, { partition, batches }: Produced): Attempt | undefined {
    if (this.#failed.isEmpty) return undefined;
    const key = keyOf(topic, partition, batches);
    const attempt = this.#failed.get(key);
    if (attempt !== undefined) this.#failed.delete(key);
    return attempt;
  }
}

/** The run that already has the sequence number of a batch. The search also cuts off the list after {@link KEPT_RUNS}. */
function runContaining(event: Produced, newestRun: Run | undefined): Run | undefined {
  const { baseSequence } = event.batches;
  let depth = 1;
  for (let run = newestRun; run !== undefined; run = run.previous) {
    if (depth === KEPT_RUNS) run.previous = undefined;
    if (isOfSameSender(event, run) && baseSequence >= run.firstSequence && baseSequence < run.nextSequence) return run;
    depth++;
  }
  return undefined;
}

function isOfSameSender({ request, batches }: Produced, run: Run): boolean {
  return run.client === request.client && run.epoch === batches.producerEpoch;
}

/** Whether an accepted batch is one that the run has already, and not a new one that reuses a sequence number. */
function isAcceptedAgain({ request, batches, baseOffset }: Produced, run: Run): boolean {
  if (baseOffset > run.lastOffset) return false;

  // After a gap in its TCP stream, a batch may be reported when it is no longer among the recent ones.
  const isReportedLate = secondsOf(request.sentAt) < run.lastSent;
  return isReportedLate || run.recent.includes(batches.baseSequence);
}

/** Adds an accepted batch to the run that it continues, or to a new one. Returns the run that is then the newest. */
function addToRuns(event: Produced, newestRun: Run | undefined): Run {
  if (newestRun === undefined) return beginRun(event, undefined);

  for (let run: Run | undefined = newestRun; run !== undefined; run = run.previous) {
    if (isOfSameSender(event, run) && run.nextSequence === event.batches.baseSequence) {
      extendRun(run, event);
      return newestRun;
    }
  }
  return beginRun(event, newestRun);
}

function beginRun(event: Produced, previous: Run | undefined): Run {
  const { request, batches } = event;
  const run: Run = {
    client: request.client,
    epoch: batches.producerEpoch,
    firstSequence: batches.baseSequence,
    nextSequence: 0,
    lastOffset: 0,
    lastSent: secondsOf(request.sentAt),
    recent: Array(RETAINED_BATCHES).fill(-1),
    previous,
  };
  extendRun(run, event);
  return run;
}

function extendRun(run: Run, { request, batches, baseOffset }: Produced): void {
  run.nextSequence = batches.baseSequence + batches.records;
  run.lastOffset = baseOffset;
  run.lastSent = secondsOf(request.sentAt);

  // The items are shifted in place, because `push` would reserve 16 more slots in each of these many short arrays.
  for (let at = RETAINED_BATCHES - 1; at > 0; at--) run.recent[at] = run.recent[at - 1] as number;
  run.recent[0] = batches.baseSequence;
}

/** Without idempotence, a batch is identified by its checksum, which covers its records and their timestamps. */
function keyOf(topic: number, partition: number, { producerId, producerEpoch, baseSequence, checksum, records }: Batches): string {
  const identity = producerId < 0 ? checksum : `${producerId} ${producerEpoch} ${baseSequence}`;
  return `${topic} ${partition} ${records} ${identity}`;
}
