import { MAX_PRODUCERS } from '../../limits.ts';
import { elapsed } from '../instants.ts';
import { BoundedMap, type Limits } from './bounded.ts';
import { type Origin, originText } from './clients.ts';
import { Gauge, type Resolution, secondsOf } from './series.ts';
import type { PartitionEvent, Produced } from './traffic-events.ts';

const KEPT_STARTS = 64;
/** Delays are rounded to this, so that the series of a healthy producer hardly changes. */
const DELAY_STEP_MILLIS = 100;

/** The accepted Produce requests of one connection. */
export interface Sender {
  readonly origin: Origin;
  /** Milliseconds from a batch's newest timestamp to its acknowledgement, plus the offset between two clocks. */
  readonly delay: Gauge;
  /** The sum of response and throttle times. */
  waitedMillis: number;
  newestTimestamp: number;
  latest: Origin | null;
}

/** What a transactional producer wrote to a partition. */
export interface TransactionalWriter extends PartitionEvent {
  readonly transactionalId: string;
  /** Of its latest batch. */
  origin: Origin;
  /** The first and the latest offsets at which a transaction may have begun: a marker always leaves a gap behind its last batch. */
  readonly starts: number[];
  nextOffset: number;
}

/** What rules need of producers besides their volume. */
export class Producers {
  readonly senders: BoundedMap<number, Sender>;
  readonly writers: BoundedMap<string, TransactionalWriter>;
  readonly #resolution: Resolution;

  constructor(limits: Limits, resolution: Resolution) {
    this.senders = new BoundedMap(limits, 'producing connections', MAX_PRODUCERS, ({ origin }) => originText(origin));
    this.writers = new BoundedMap(limits, 'partitions of transactional producers', MAX_PRODUCERS);
    this.#resolution = resolution;
  }

  /** `stream` is the number of the connection. */
  acknowledged(stream: number, event: Produced, transactionalId?: string | null, throttleMillis = 0): void {
    if (transactionalId) this.#wroteInTransaction(transactionalId, event);
    const { origin } = event;
    const { maxTimestamp } = event.batches;
    const sender = this.senders.ensure(stream, () => ({
      origin,
      delay: new Gauge(this.#resolution),
      waitedMillis: 0,
      newestTimestamp: 0,
      latest: null,
    }));
    if (sender.latest === origin) return;
    sender.latest = origin;
    sender.waitedMillis += elapsed(origin.first, origin.last) + throttleMillis;
    if (maxTimestamp <= sender.newestTimestamp) return;
    sender.newestTimestamp = maxTimestamp;
    sender.delay.set(origin.last, Math.round((secondsOf(origin.last) * 1000 - maxTimestamp) / DELAY_STEP_MILLIS) * DELAY_STEP_MILLIS);
  }

  #wroteInTransaction(transactionalId: string, { origin, topic, partition, baseOffset, batches }: Produced): void {
    const create = () => ({ transactionalId, origin, topic, partition, starts: [], nextOffset: -1 });
    const writer = this.writers.ensure(`${origin.client.serial} ${partition} ${topic} ${transactionalId}`, create);
    if (baseOffset !== writer.nextOffset && writer.starts.push(baseOffset) > KEPT_STARTS) writer.starts.splice(1, 1);
    writer.nextOffset = baseOffset + batches.records;
    writer.origin = origin;
  }
}
