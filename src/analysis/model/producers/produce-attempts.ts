import type { Batches } from '../../../protocol/decode/records/batch-headers.ts';
import { PRODUCE } from '../../../protocol/schema/api-keys.ts';
import { errorFacts } from '../../../protocol/schema/error-table.ts';
import type { ProduceOutcome } from '../../../protocol/schema/produce-outcome.ts';
import { secondsOf } from '../statistics/series.ts';
import { ADD, type CountFactor, countVolume, type StoredPartitionLog, type StoredTraffic, SUBTRACT } from '../traffic/traffic-entries.ts';
import type { Produced } from '../traffic/traffic-events.ts';
import { Retries } from './retries.ts';
import { Splits } from './splits.ts';

/** One attempt to send a batch, as it was counted. */
interface Attempt {
  readonly clientTraffic: StoredTraffic;
  readonly log: StoredPartitionLog;
  readonly outcome: ProduceOutcome;
  readonly batches: Batches;
  readonly time: number;
}

/**
 * Counts produced records once, however often they are sent, in the totals of their client and topic (`clientTraffic`) and of their
 * partition (`log`). Each attempt is counted at once, and subtracted again if a retry follows. For example, a refused batch of 10 records
 * counts as 10 refused; after its successful retry, the totals are 0 refused and 10 accepted.
 *
 * An attempt is "unconfirmed" if it may or may not have been written, as when it has no response. `topicSerial` identifies a topic and its
 * cluster.
 */
export class ProduceAttempts {
  #retries = new Retries<Attempt>();
  readonly #splits = new Splits();

  /** Returns whether a copy of this idempotent batch was accepted before. An accepted batch is remembered for later calls. */
  trackDuplicate(topicSerial: number, event: Produced, outcome: ProduceOutcome): boolean {
    return this.#retries.trackDuplicate(topicSerial, event, outcome === 'accepted');
  }

  /** Counts a batch, and takes back what an earlier attempt counted for the same records. Returns whether it is a part of a split batch. */
  countLatestAttempt(
    clientTraffic: StoredTraffic,
    log: StoredPartitionLog,
    event: Produced,
    outcome: ProduceOutcome,
    topicSerial: number,
  ): boolean {
    const { request, batches } = event;
    const previousAttempt = this.#retries.takeFailedAttempt(topicSerial, event);
    if (previousAttempt !== undefined) countAttempt(previousAttempt, SUBTRACT);

    // An unconfirmed attempt may have been written even though its retry is refused. In that case the unconfirmed attempt is put back into
    // the totals, instead of the retry.
    const staysUnconfirmed = previousAttempt?.outcome === 'unconfirmed' && outcome === 'refused';
    const attempt = staysUnconfirmed ? previousAttempt : { clientTraffic, log, outcome, batches, time: secondsOf(request.sentAt) };

    // A producer may split a batch that was refused as too large, and send the parts. All records of the large batch were counted as
    // refused, so each part subtracts its own records from that count.
    const isPartOfSplit = previousAttempt === undefined && this.#splits.recordBatch(event);
    if (isPartOfSplit) countAttempt({ ...attempt, outcome: 'refused' }, SUBTRACT);

    countAttempt(attempt, ADD);
    if (mayBeReplaced(event, outcome)) this.#retries.recordFailedAttempt(topicSerial, event, attempt);
    return isPartOfSplit;
  }

  /** Frees the memory for recognising retries. */
  forgetRetries(): void {
    this.#retries = new Retries();
  }
}

/**
 * Whether a retry should replace this attempt in the counts. Without idempotence, an unconfirmed batch and its retry may both be in the
 * log.
 */
function mayBeReplaced({ batches, errorCode }: Produced, outcome: ProduceOutcome): boolean {
  if (outcome === 'unconfirmed') return batches.producerId >= 0;
  return outcome === 'refused' && errorFacts(PRODUCE, errorCode ?? 0).kind === 'retriable';
}

/** Adds an attempt to the counts of its client and its partition, or subtracts it from them. */
function countAttempt({ clientTraffic, log, outcome, batches, time }: Attempt, factor: CountFactor): void {
  log.recordsProduced ??= 0;
  log.bytesProduced ??= 0;
  log.recordsRefused ??= 0;
  log.recordsUnconfirmed ??= 0;

  const records = factor * batches.records;
  switch (outcome) {
    case 'accepted':
      log.recordsProduced += records;
      log.bytesProduced += factor * batches.bytes;
      break;
    case 'unconfirmed':
      log.recordsUnconfirmed += records;
      clientTraffic.recordsUnconfirmed += records;
      break;
    case 'refused':
      log.recordsRefused += records;
      clientTraffic.recordsRefused += records;
      break;
  }
  if (outcome !== 'refused') countVolume(clientTraffic, time, batches, factor);
}
