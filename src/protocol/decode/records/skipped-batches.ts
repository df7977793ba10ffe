import { countWhile } from '../../../base/collections.ts';
import { numberAt } from '../content.ts';
import type { Decoded } from '../decoded.ts';
import type { PartitionOutline } from '../outline.ts';
import { childEntries, memberEntry, NO_ENTRY, nextAt } from '../walk.ts';
import { headersAt } from './batch-headers.ts';

/** The header of a transaction marker. */
export interface Marker {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly offset: number;
  /** Null if only the header of its batch was kept. */
  readonly isAbort: boolean | null;
  /** The first offset of its transaction, if the response lists that as aborted. Only a response to read_committed has such a list. */
  readonly abortedFrom: number | null;
}

/** The batches of a fetched partition that an application never gets (`CompletedFetch.nextFetchedRecord`). */
export interface SkippedBatches {
  readonly markers: Marker[];
  abortedRecords: number;
  /** The offset from which all remaining batches are markers or aborted; -1 if the last batch is neither. */
  skippedFromOffset: number;
}

/** `isScanned`: the frame has `omittedBytes`, so its records fields hold only batch headers. */
export function skippedBatchesOf(response: Decoded, partition: PartitionOutline, isScanned: boolean): SkippedBatches {
  const batch = headersAt(response, partition.records, isScanned);
  const aborted = AbortedTransactions.of(response, partition);
  const skipped: SkippedBatches = { markers: [], abortedRecords: 0, skippedFromOffset: -1 };
  while (batch.next()) {
    const abortedFrom = aborted?.startOf(batch.producerId, batch.lastOffset, batch.isControl) ?? null;
    if (!batch.isControl && abortedFrom === null) skipped.skippedFromOffset = -1;
    else if (skipped.skippedFromOffset < 0) skipped.skippedFromOffset = batch.baseOffset;
    if (batch.isControl) {
      const { producerId, producerEpoch, baseOffset: offset, isAbortMarker: isAbort } = batch;
      skipped.markers.push({ producerId, producerEpoch, offset, isAbort, abortedFrom });
    } else if (abortedFrom !== null) skipped.abortedRecords += batch.records;
  }
  return skipped;
}

/** The aborted transactions that a response lists for a partition, followed through its batches. */
export class AbortedTransactions {
  /** The latest comes first. */
  readonly #upcoming: { producerId: number; firstOffset: number }[];
  /** The first offset of each aborted transaction whose marker is still to come, by producer id. */
  readonly #open = new Map<number, number>();

  /** Null if the response lists none. */
  static of(response: Decoded, { abortedTransactions }: PartitionOutline): AbortedTransactions | null {
    return abortedTransactions === NO_ENTRY ? null : new AbortedTransactions(response, abortedTransactions);
  }

  private constructor(response: Decoded, list: number) {
    this.#upcoming = Array.from(childEntries(response, list), (entry) => ({
      producerId: numberAt(response, memberEntry(response, entry, 'producerId')),
      firstOffset: numberAt(response, memberEntry(response, entry, 'firstOffset')),
    })).sort((one, other) => other.firstOffset - one.firstOffset);
  }

  /** The first offset of a batch's transaction if that was aborted, else null. Call it for each batch, in order. */
  startOf(producerId: number, lastOffset: number, isMarker: boolean): number | null {
    const upcoming = this.#upcoming;
    for (let next = upcoming.at(-1); next && next.firstOffset <= lastOffset; next = upcoming.at(-1)) {
      this.#open.set(next.producerId, next.firstOffset);
      upcoming.pop();
    }
    const firstOffset = this.#open.get(producerId) ?? null;
    if (isMarker) this.#open.delete(producerId);
    return firstOffset;
  }
}

/** The offsets of a partition that a ShareFetch response gives to its client. Its batches may have other records too (KIP-932). */
export class AcquiredOffsets {
  readonly #ranges: { first: number; last: number }[] = [];

  /** Null if the response is cut off before the end of the list. */
  static of(response: Decoded, { records }: PartitionOutline): AcquiredOffsets | null {
    const list = nextAt(response, records);
    const isWhole = response.error === null || (list < response.tapeLength && nextAt(response, list) < response.tapeLength);
    return isWhole ? new AcquiredOffsets(response, list) : null;
  }

  private constructor(response: Decoded, list: number) {
    for (const range of childEntries(response, list)) {
      const offset = (name: string) => numberAt(response, memberEntry(response, range, name));
      this.#ranges.push({ first: offset('firstOffset'), last: offset('lastOffset') });
    }
    this.#ranges.sort((one, other) => one.first - other.first);
  }

  has(offset: number): boolean {
    const range = this.#ranges[countWhile(this.#ranges, ({ first }) => first <= offset) - 1];
    return range !== undefined && offset <= range.last;
  }
}
