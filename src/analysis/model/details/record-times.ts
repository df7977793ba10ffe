/** A record counts as old if its timestamp is more than this before the time of the capture. */
export const OLD_RECORD_MILLIS = 300_000;

/**
 * The range of the timestamps in some batch headers, in milliseconds since 1970. A header has only the first and the highest timestamp of
 * its batch, so a record inside a batch may be older than `oldest`.
 */
export class RecordTimes {
  oldest = Number.POSITIVE_INFINITY;
  newest = Number.NEGATIVE_INFINITY;
  /** The number of records in batches without a timestamp. */
  missing = 0;

  /** Adds one batch. A negative timestamp means that the batch has none. */
  add(records: number, firstTimestamp: number, maxTimestamp: number): void {
    if (maxTimestamp < 0) {
      this.missing += records;
      return;
    }

    if (firstTimestamp >= 0) this.oldest = Math.min(this.oldest, firstTimestamp);
    this.oldest = Math.min(this.oldest, maxTimestamp);
    this.newest = Math.max(this.newest, maxTimestamp);
  }
}
