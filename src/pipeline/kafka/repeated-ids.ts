import type { PendingRequest } from './pending.ts';

/**
 * Records how a client repeats its correlation ids. Most clients count them up, but the protocol doesn't require that: a broker responds
 * in order, so a client works even if it sends id 0 every time. Pairing by order works too, until the capture lacks a request or a
 * response. `uncertain-pairing.ts` then needs these facts.
 */
export class RepeatedIds {
  /** A request had the id of a pending one. That one may only seem pending, because its response was lost. */
  werePendingTogether = false;
  /** That happened without a lost response in between, so the client pipelines requests with one id. After a loss they can't be paired. */
  areAmbiguous = false;
  /** Two requests had different ids. */
  haveChanged = false;
  /** The client may use one id for everything: its last two requests had the same, or it has sent only one since it connected. */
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

  /** Whether a gap after this request may hide another one with the same id. */
  mayBeRepeatedInGap({ ordinal }: PendingRequest): boolean {
    return this.#mayBeConstant && ordinal <= this.#lastBeforeGap;
  }
}
