import { Recent } from '../../protocol/decode/records/recent.ts';
import type { Client } from '../../request/request-info.ts';
import { secondsOf } from './series.ts';
import type { Batches, Produced } from './traffic-events.ts';

/** A broker recognises a retry among a producer's last five batches (`ProducerStateEntry.NUM_BATCHES_TO_RETAIN`). */
export const RETAINED_BATCHES = 5;

/** Late responses and lost packets leave gaps between runs, and each producer epoch begins a new one. */
const KEPT_RUNS = 8;

/** A series of batches with consecutive sequence numbers that a partition accepted from an idempotent producer. */
interface Run {
  /** A proxy sends the same batches as its client, but they are not retries. */
  readonly client: Client;
  readonly epoch: number;
  readonly firstSequence: number;
  nextSequence: number;
  lastOffset: number;
  /** When the latest batch was sent, in seconds. */
  lastSent: number;
  /** The base sequences of the latest batches. */
  readonly recent: number[];
  previous: Run | undefined;
}

/** Recognises a batch that is sent again, even to another broker. `topic` is a serial number that identifies the topic and its cluster. */
export class Retries<Attempt> {
  readonly #runs = new Recent<string, Run>();
  readonly #failed = new Recent<string, Attempt>();

  /** Whether this batch of an idempotent producer was already counted as accepted. If not, and it `isAccepted` now, it is recorded. */
  isDuplicate(topic: number, event: Produced, isAccepted: boolean): boolean {
    const { request, partition, batches, baseOffset } = event;
    const { producerId, producerEpoch: epoch, baseSequence: sequence, records } = batches;
    if (producerId < 0 || sequence < 0) return false;
    const key = `${topic} ${partition} ${producerId}`;
    const latest = this.#runs.get(key);
    const sent = secondsOf(request.sentAt);
    let run: Run | undefined;
    for (let each = latest, depth = 1; each !== undefined; each = each.previous, depth++) {
      if (depth === KEPT_RUNS) each.previous = undefined;
      if (each.client !== request.client || each.epoch !== epoch) continue;
      if (each.nextSequence === sequence) run ??= each;
      if (sequence < each.firstSequence || sequence >= each.nextSequence) continue;
      // A failed attempt may be reported long after its retry: when its connection ends, or when a frozen broker resumes.
      // A gap in its stream can delay an accepted one too.
      if (!isAccepted || (baseOffset <= each.lastOffset && (each.recent.includes(sequence) || sent < each.lastSent))) return true;
      // The sequence numbers have started over, so the earlier runs no longer apply.
      this.#runs.delete(key);
      return this.isDuplicate(topic, event, isAccepted);
    }
    if (!isAccepted) return false;
    const isContinued = run !== undefined;
    run ??= {
      client: request.client,
      epoch,
      firstSequence: sequence,
      nextSequence: 0,
      lastOffset: 0,
      lastSent: sent,
      recent: Array(RETAINED_BATCHES).fill(-1),
      previous: latest,
    };
    run.nextSequence = sequence + records;
    run.lastOffset = baseOffset;
    run.lastSent = sent;
    // `push` would reserve 16 more slots in each of these many short arrays.
    for (let at = RETAINED_BATCHES - 1; at > 0; at--) run.recent[at] = run.recent[at - 1] as number;
    run.recent[0] = sequence;
    this.#runs.set(key, isContinued ? (latest as Run) : run);
    return false;
  }

  /** Records a failed attempt, which a retry may replace. */
  failed(topic: number, { partition, batches }: Produced, attempt: Attempt): void {
    this.#failed.set(keyOf(topic, partition, batches), attempt);
  }

  /** Removes and returns the earlier failed attempt to send the same batch. */
  replaced(topic: number, { partition, batches }: Produced): Attempt | undefined {
    if (this.#failed.isEmpty) return undefined;
    const key = keyOf(topic, partition, batches);
    const attempt = this.#failed.get(key);
    if (attempt !== undefined) this.#failed.delete(key);
    return attempt;
  }
}

/** Without idempotence, a batch is identified by its checksum, which covers its records and their timestamps. */
function keyOf(topic: number, partition: number, { producerId, producerEpoch, baseSequence, checksum, records }: Batches): string {
  return `${topic} ${partition} ${records} ${producerId < 0 ? checksum : `${producerId} ${producerEpoch} ${baseSequence}`}`;
}
