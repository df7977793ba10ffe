import { MAX_PRODUCERS } from '../../limits.ts';
import { type Attempt, Resends } from '../../protocol/decode/records/resends.ts';
import type { Limits } from './bounded.ts';
import type { Brokers } from './brokers.ts';
import { type Origin, originText } from './clients.ts';
import { PerClusterStore } from './per-cluster.ts';
import { secondsOf } from './series.ts';
import type { Topics } from './topics.ts';
import type { Produced } from './traffic-events.ts';

/** The batches that one client sent twice to one topic. */
export interface Repeats {
  /** The two copies of the first batch that was sent twice. */
  readonly original: Produced;
  readonly retry: Produced;
  /** The broker acknowledged both copies, so the duplicate is certain. */
  readonly isProven: boolean;
  batches: number;
  records: number;
  latest: Origin;
}

/** Counts the batches that non-idempotent producers wrote twice, or may have written twice. */
export class Duplicates extends PerClusterStore {
  readonly repeats = this.perCluster<string, Repeats>('topics with duplicated batches', MAX_PRODUCERS, ({ retry }) =>
    originText(retry.origin),
  );
  readonly #resends = new Resends<Attempt & { readonly event: Produced }>();
  readonly #topics: Topics;

  constructor(limits: Limits, brokers: Brokers, topics: Topics) {
    super(limits, brokers);
    this.#topics = topics;
  }

  /** `stream` is the number of the connection. */
  sent(stream: number, event: Produced): void {
    const { origin, topic, partition, acks, errorCode, baseOffset } = event;
    const { checksum, maxTimestamp, producerId } = event.batches;
    // Without timestamps, identical batches may simply hold identical values and be no retry.
    if (producerId >= 0 || maxTimestamp <= 0 || acks === 0) return;
    const resend = this.#resends.check({
      client: origin.client,
      stream,
      topic,
      partition,
      // The same batch in another topic or cluster is no retry, and must not displace this one.
      checksum: checksum ^ this.#topics.serialOf(topic, origin.server),
      maxTimestamp,
      errorCode,
      baseOffset,
      sentAt: secondsOf(origin.first) * 1000,
      answeredAt: secondsOf(origin.last) * 1000,
      event,
    });
    if (resend !== null && resend.kind !== 'retry') this.#count(resend.original.event, resend.retry.event, resend.kind === 'duplicate');
  }

  #count(original: Produced, retry: Produced, isProven: boolean): void {
    const { origin, topic, batches } = retry;
    const create = () => ({ original, retry, isProven, batches: 0, records: 0, latest: origin });
    const repeats = this.repeats.ensure(origin.server, `${origin.client.serial} ${isProven} ${topic}`, create);
    repeats.batches++;
    repeats.records += batches.records;
    repeats.latest = origin;
  }
}
