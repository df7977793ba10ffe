import { Recent } from '../../../protocol/decode/records/recent.ts';
import { isBefore } from '../../../request/instants.ts';
import type { Produced } from '../traffic/traffic-events.ts';

export const MESSAGE_TOO_LARGE = 10;

/** A batch that was refused as too large, and whose records the producer may send again in smaller parts. */
interface Split {
  readonly refused: Produced;
  /** How many of its records have not been sent again yet. */
  remainingRecords: number;
  /** The first part has been sent. */
  hasBegun: boolean;
}

/**
 * How many refused batches are remembered for each connection and partition. An idempotent producer has at most five requests in flight,
 * and by default so has the Java producer without idempotence.
 */
const MOST_IN_FLIGHT = 5;

/**
 * Tracks batches that were rejected as too large. The Java producer splits them and sends the parts (KIP-126); other clients may drop them.
 */
export class Splits {
  /** By connection and partition. */
  readonly #openSplits = new Recent<string, Split[]>();

  /** Records a produced batch. Returns whether it is a part of an earlier batch that was refused as too large. */
  recordBatch(event: Produced): boolean {
    const { records } = event.batches;
    const needsSplit = event.errorCode === MESSAGE_TOO_LARGE && records > 1;
    if (this.#openSplits.isEmpty && !needsSplit) return false;

    const key = `${event.request.endpoint} ${event.partition} ${event.topic}`;
    const splits = this.#openSplits.get(key) ?? [];
    const parent = splits.find((each) => isPartOf(event, each));
    if (parent !== undefined) {
      parent.hasBegun = true;
      // A part that is still too large is split again, so its records remain to be sent.
      if (!needsSplit) parent.remainingRecords -= records;
      if (splits.every(({ remainingRecords }) => remainingRecords === 0)) this.#openSplits.delete(key);
      return true;
    }

    if (needsSplit) {
      const newSplit = { refused: event, remainingRecords: records, hasBegun: false };
      this.#openSplits.set(key, [...splits, newSplit].slice(-MOST_IN_FLIGHT));
    }
    return false;
  }
}

/** Parts keep the sequence numbers and the timestamps of their records (`ProducerBatch.split`). */
function isPartOf({ request, batches: part }: Produced, { refused, remainingRecords, hasBegun }: Split): boolean {
  const whole = refused.batches;
  const isSentBeforeRefusal = isBefore(request.sentAt, refused.request.answeredAt);
  if (isSentBeforeRefusal) return false;

  const exceedsWhole = part.records > remainingRecords || part.maxTimestamp > whole.maxTimestamp;
  if (exceedsWhole) return false;

  // The first part begins with the first record of the whole batch.
  if (!hasBegun && part.baseTimestamp !== whole.baseTimestamp) return false;

  const lacksSequenceNumbers = whole.producerId < 0;
  if (lacksSequenceNumbers) {
    // Timestamps are the only evidence. If all refused records share one millisecond, a new batch of that millisecond would match too.
    const areTimestampsConclusive = whole.baseTimestamp < whole.maxTimestamp;
    return areTimestampsConclusive;
  }

  const isSameProducer = part.producerId === whole.producerId && part.producerEpoch === whole.producerEpoch;
  const indexInWhole = part.baseSequence - whole.baseSequence;
  return isSameProducer && indexInWhole >= 0 && indexInWhole + part.records <= whole.records;
}
