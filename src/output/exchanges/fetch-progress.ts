import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { Outline } from '../../protocol/decode/outline.ts';
import { elapsed } from '../../request/instants.ts';
import { PauseDetector } from '../../request/pause-detector.ts';
import { endOfRun, fetchesOutsideRun } from '../../wording/exchanges/offset-jumps.ts';
import { addPartition, Partitions, type PartitionTransfer, type Transfer } from '../../wording/exchanges/transfer.ts';
import { hasRecords } from '../../wording/exchanges/transfer-text.ts';

const READ_COMMITTED = 1;
export const NONE_BLOCKED: readonly PartitionTransfer[] = [];

/** An exchange, as later lines refer to it. */
export interface ExchangeRef {
  readonly number: number;
  readonly at: PacketPosition;
}

/** A time in which a consumer gets no records of a partition, although the partition has some beyond its position. */
export interface Wait {
  readonly since: ExchangeRef;
  readonly position: number;
  /** The latest response for the partition. */
  latest: PartitionTransfer;
  isForTransaction: boolean;
  isReported: boolean;
}

export type FetchEvent =
  | { readonly kind: 'skipped'; readonly part: PartitionTransfer; readonly expectedOffset: number }
  | { readonly kind: 'blocked' | 'resumed'; readonly part: PartitionTransfer; readonly wait: Wait; readonly millis: number };

/** Follows the fetches of one connection through their partitions, and finds where the consumer skips records or can't get any. */
export class FetchProgress {
  /** The totals of each partition since its offset last jumped. */
  readonly #runs = new Partitions();
  /** By the entry in `#runs`. */
  readonly #waits = new Map<PartitionTransfer, Wait>();
  /** Short waits are normal for a topic with transactions, so only an unusually long one counts. */
  readonly #usualWaits = new Map<PartitionTransfer, PauseDetector>();

  /** Must get each complete exchange once, in order. */
  add(transfer: Transfer, request: Outline, exchange: ExchangeRef): FetchEvent[] {
    const events: FetchEvent[] = [];
    for (const part of transfer.partitions.all) {
      const run = this.#runs.ensure(part.topic, part.partition);
      if (fetchesOutsideRun(part, run)) {
        const expectedOffset = endOfRun(run);
        if (part.offset > expectedOffset) events.push({ kind: 'skipped', part, expectedOffset });
        forgetOffsets(run);
      }

      addPartition(run, part);
      if (part.isUncounted) forgetOffsets(run);
      this.#endWait(run, part, exchange, events);
      if (!hasRecords(part)) this.#noteWait(run, part, request, exchange);
    }

    for (const [run, wait] of this.#waits) {
      const millis = elapsed(wait.since.at, exchange.at);
      if (!isStillFetched(run, transfer, request)) this.#waits.delete(run);
      else if (!wait.isReported && this.#usualWaitsOf(run).isUnusual(millis)) {
        wait.isReported = true;
        events.push({ kind: 'blocked', part: wait.latest, wait, millis });
      }
    }
    return events;
  }

  /** The partitions that were reported as blocked, and still are. */
  get blocked(): readonly PartitionTransfer[] {
    if (this.#waits.size === 0) return NONE_BLOCKED;
    return [...this.#waits.values()].filter(({ isReported }) => isReported).map(({ latest }) => latest);
  }

  /** Exchanges are missing, so the next offsets are not compared with the earlier ones. */
  noteMissing(): void {
    for (const run of this.#runs.all) forgetOffsets(run);
  }

  /** Records end a wait, and so does another fetch offset. */
  #endWait(run: PartitionTransfer, part: PartitionTransfer, { at }: ExchangeRef, events: FetchEvent[]): void {
    const wait = this.#waits.get(run);
    if (wait === undefined) return;

    const hasMoved = part.offset >= 0 && part.offset !== wait.position;
    if (!hasMoved && !hasRecords(part)) return;

    this.#waits.delete(run);
    const millis = elapsed(wait.since.at, at);
    this.#usualWaitsOf(run).recordGap(millis);
    if (wait.isReported && hasRecords(part)) events.push({ kind: 'resumed', part, wait, millis });
  }

  #noteWait(run: PartitionTransfer, part: PartitionTransfer, { isolationLevel }: Outline, since: ExchangeRef): void {
    // In a fetch session, a response omits the partitions that are unchanged, and a request those whose offset is (KIP-227).
    const { highWatermark, lastStableOffset } = part;
    if (highWatermark < 0) return;

    const readableEnd = isolationLevel === READ_COMMITTED && lastStableOffset >= 0 ? lastStableOffset : highWatermark;
    const position = run.offset >= 0 ? run.offset : readableEnd;
    if (position >= highWatermark) {
      this.#waits.delete(run);
      return;
    }

    const wait = this.#waits.getOrInsert(run, { since, position, latest: part, isForTransaction: false, isReported: false });
    wait.latest = part;
    wait.isForTransaction = position >= readableEnd;
  }

  #usualWaitsOf(run: PartitionTransfer): PauseDetector {
    return this.#usualWaits.getOrInsertComputed(run, () => {
      const detector = new PauseDetector();
      // Until the capture shows otherwise, it is usual not to wait.
      detector.recordGap(0);
      return detector;
    });
  }
}

function forgetOffsets(run: PartitionTransfer): void {
  run.offset = -1;
  run.first = -1;
  run.next = -1;
}

/** A full request names all its partitions. An incremental one names those that it drops; their topics are not compared, as they may be ids. */
function isStillFetched({ topic, partition }: PartitionTransfer, { partitions }: Transfer, { sessionEpoch, forgotten }: Outline): boolean {
  if (partitions.find(topic, partition) !== undefined) return true;
  return sessionEpoch > 0 && !forgotten.some((each) => each.partitions.some((dropped) => dropped.partition === partition));
}
