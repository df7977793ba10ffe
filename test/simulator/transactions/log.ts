/** A batch of one record, or a transaction marker. */
export interface Entry {
  readonly offset: number;
  readonly kind: 'record' | 'transactional' | 'marker';
  readonly producerId: number;
  readonly producerEpoch: number;
  /** For a transactional record, it is set when the marker is written. */
  isAborted: boolean;
}

export type ProducerEpoch = Pick<Entry, 'producerId' | 'producerEpoch'>;

interface AbortedTransaction {
  readonly producerId: number;
  readonly firstOffset: number;
  readonly markerOffset: number;
}

/** The true state of partition 0 of topic "orders", which has one replica. */
export class Log {
  readonly #entries: Entry[] = [];
  /** By producer id, the records of its open transaction. */
  readonly #open = new Map<number, Entry[]>();
  readonly #aborted: AbortedTransaction[] = [];

  get end(): number {
    return this.#entries.length;
  }

  get lastStableOffset(): number {
    return Math.min(this.end, ...this.openTransactions().map(({ offset }) => offset));
  }

  /** The first record of each. */
  openTransactions(): Entry[] {
    return [...this.#open.values()].flatMap((records) => records.slice(0, 1));
  }

  append(kind: Entry['kind'], { producerId, producerEpoch }: ProducerEpoch): number {
    const entry = { offset: this.end, kind, producerId, producerEpoch, isAborted: false };
    this.#entries.push(entry);
    if (kind === 'transactional') this.#open.getOrInsertComputed(producerId, () => []).push(entry);
    return entry.offset;
  }

  writeMarker(producer: ProducerEpoch, isCommit: boolean): void {
    const { producerId } = producer;
    const markerOffset = this.append('marker', producer);
    const records = this.#open.get(producerId) ?? [];
    this.#open.delete(producerId);
    if (isCommit || records[0] === undefined) return;

    for (const record of records) record.isAborted = true;
    this.#aborted.push({ producerId, firstOffset: records[0].offset, markerOffset });
  }

  /** With read_committed, a broker sends aborted records too, and lists their transactions for the consumer to drop them. */
  readCommitted(offset: number): { entries: Entry[]; aborted: AbortedTransaction[] } {
    const end = this.lastStableOffset;
    return {
      entries: this.#entries.slice(offset, end),
      aborted: this.#aborted.filter(({ firstOffset, markerOffset }) => markerOffset >= offset && firstOffset < end),
    };
  }
}
