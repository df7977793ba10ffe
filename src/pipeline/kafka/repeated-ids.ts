import type { PendingRequest } from './pending.ts';

/** Whether a client repeats its correlation ids. A broker answers in order, so that works until the capture lacks a request or a response. */
export class RepeatedIds {
  /** A request had the id of a pending one. That one may only seem pending, because its response was lost. */
  werePendingTogether = false;
  /** That happened without a lost response in between, so the client pipelines requests with one id. After a loss they can't be paired. */
  areAmbiguous = false;
  /** Two requests had different ids. */
  haveChanged = false;
  /** The last two requests had the same id, or the connection's first request is the only one so far. */
  #mayBeConstant = false;
  #lastId: number | null = null;
  #lastOrdinal = -1;
  /** The ordinal of the last request before the latest gap in the requests; -1 without one. */
  #lastBeforeGap = -1;

  isLastId(correlationId: number): boolean {
    return correlationId === this.#lastId;
  }

  noteRequest({ correlationId, ordinal }: PendingRequest, isFirstOfConnection: boolean): void {
    this.haveChanged ||= this.#lastId !== null && correlationId !== this.#lastId;
    this.#mayBeConstant = isFirstOfConnection || correlationId === this.#lastId;
    this.#lastId = correlationId;
    this.#lastOrdinal = ordinal;
  }

  /** A request has the id of a pending one. `isAfterGap`: response bytes were lost between the two. */
  notePendingId(isAfterGap: boolean): void {
    this.werePendingTogether = true;
    this.areAmbiguous ||= !isAfterGap;
  }

  noteRequestGap(): void {
    this.#lastBeforeGap = this.#lastOrdinal;
  }

  /** Whether a later request with the same id may be lost. */
  mayBeRepeatedInGap({ ordinal }: PendingRequest): boolean {
    return this.#mayBeConstant && ordinal <= this.#lastBeforeGap;
  }
}
