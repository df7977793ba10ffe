import type { PendingRequest, PendingRequests } from './pending.ts';

/**
 * Finds the request that a server answered with a wrong correlation id. A server responds in order, so if both directions are complete,
 * each response belongs to the oldest request that has none yet. The two are not paired, since no client would accept that response.
 */
export class WrongIds {
  /** The connection has had requests whose ids are unknown, and any response may belong to one of them. */
  hasUnknownRequests = false;
  /** The range of the ids of all requests so far, which is empty at first. */
  #lowestId = 1;
  #highestId = 0;
  /** The latest response that was paired. Its size is -1 until there is one. */
  #lastResponseId = 0;
  #lastResponseSize = -1;
  #lastMarked: PendingRequest | null = null;

  noteRequest(correlationId: number): void {
    const isFirst = this.#lowestId > this.#highestId;
    if (isFirst || correlationId < this.#lowestId) this.#lowestId = correlationId;
    if (isFirst || correlationId > this.#highestId) this.#highestId = correlationId;
  }

  noteResponse(correlationId: number, size: number): void {
    this.#lastResponseId = correlationId;
    this.#lastResponseSize = size;
  }

  /** The request whose response was expected when one came with the id of no pending request; null if there is another explanation. */
  expectedRequest(pending: PendingRequests, correlationId: number, size: number): PendingRequest | null {
    if (this.hasUnknownRequests || this.#mayAnswerEarlierRequest(correlationId, size)) return null;

    const expected = this.#lastMarked?.isWaiting ? this.#lastMarked.after : pending.next;
    if (expected === null || expected.isToken || pending.isOvertaken(expected)) return null;
    return expected;
  }

  /** Records that a whole response with this id came in place of the request's own. */
  mark(request: PendingRequest, correlationId: number): void {
    request.wrongResponseId = correlationId;
    this.#lastMarked = request;
  }

  /** The response may be a duplicate, or answer a Produce with acks=0, or a request that was dropped at a limit. */
  #mayAnswerEarlierRequest(correlationId: number, size: number): boolean {
    if (correlationId === this.#lastResponseId && this.#lastResponseSize >= 0) return size === this.#lastResponseSize;
    return correlationId >= this.#lowestId && correlationId <= this.#highestId;
  }
}
