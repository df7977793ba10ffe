import { Recent } from '../../protocol/decode/records/recent.ts';
import { isAfter } from '../../request/instants.ts';
import type { Produced } from './traffic-events.ts';

export const MESSAGE_TOO_LARGE = 10;

interface Split {
  readonly refused: Produced;
  /** Records that were not sent again yet. */
  left: number;
  hasBegun: boolean;
}

/** Kafka's limit of in-flight requests for an idempotent producer, and the Java producer's default without idempotence. */
const MOST_IN_FLIGHT = 5;

/**
 * Tracks batches that were rejected as too large. The Java producer splits them and sends the parts (KIP-126); other clients may drop them.
 */
export class Splits {
  readonly #open = new Recent<string, Split[]>();

  /** Whether a batch holds records of one that was refused as too large. */
  isPart(event: Produced): boolean {
    const { records } = event.batches;
    const maySplit = event.errorCode === MESSAGE_TOO_LARGE && records > 1;
    if (this.#open.isEmpty && !maySplit) return false;
    const key = `${event.request.endpoint} ${event.partition} ${event.topic}`;
    const open = this.#open.get(key) ?? [];
    const split = open.find((each) => belongsTo(event, each));
    if (split === undefined) {
      if (maySplit) this.#open.set(key, [...open, { refused: event, left: records, hasBegun: false }].slice(-MOST_IN_FLIGHT));
      return false;
    }
    split.hasBegun = true;
    if (!maySplit) split.left -= records;
    if (open.every(({ left }) => left === 0)) this.#open.delete(key);
    return true;
  }
}

/** Parts keep the sequence numbers and the timestamps of their records (`ProducerBatch.split`). */
function belongsTo({ request, batches: part }: Produced, { refused, left, hasBegun }: Split): boolean {
  const whole = refused.batches;
  if (part.records > left || part.maxTimestamp > whole.maxTimestamp || isAfter(refused.request.answeredAt, request.sentAt)) return false;
  if (!hasBegun && part.baseTimestamp !== whole.baseTimestamp) return false;
  // Without sequence numbers, a batch whose records all have the same millisecond can't be distinguished from the batches after it.
  if (whole.producerId < 0) return whole.baseTimestamp < whole.maxTimestamp;
  const skipped = part.baseSequence - whole.baseSequence;
  const isSameProducer = part.producerId === whole.producerId && part.producerEpoch === whole.producerEpoch;
  return isSameProducer && skipped >= 0 && skipped + part.records <= whole.records;
}
