import type { PacketPosition } from '../capture/packet.ts';
import type { PositionTest } from '../tcp/stream-sink.ts';
import type { Frame } from './exchange.ts';

/** A request on its way to an answer. */
export interface PendingRequest {
  // What pairing needs comes first, to be close together in memory: `npm run bench -- --only small`.
  readonly correlationId: number;
  /** A SASL token without a Kafka header: answered by the next frame, whatever it holds. */
  readonly isToken: boolean;
  // Where it waits, and what it takes: {@link PendingRequests}' own.
  isWaiting: boolean;
  before: PendingRequest | null;
  after: PendingRequest | null;
  keptBytes: number;
  readonly apiKey: number;
  /** Its API is asked for: its frames are kept. */
  readonly isAsked: boolean;
  /** Requests of the connection before it. */
  readonly ordinal: number;
  /** Gaps in the response direction when it was sent: more by now means that its answer may be lost. */
  readonly gapsBefore: number;
  /** Packet that completed it; null while it isn't complete. */
  last: PacketPosition | null;
  readonly first: PacketPosition;
  readonly apiVersion: number;
  readonly clientId: Uint8Array | null;
  /** Bytes with the size prefix. */
  readonly bytes: number;
  /** Set for an asked-for API once the frame ended or was damaged. */
  frame: Frame | null;
  /** Its answer, where that came before the frame ended. */
  response: Frame | null;
  /** It asks for no answer: a Produce with acks 0. */
  readonly expectsNoResponse: boolean;
}

/** What a request begins with that doesn't wait yet. */
export const notWaiting = { isWaiting: false, before: null, after: null, keptBytes: 0 } as const;

/** What a request takes beside its client id and its frame, measured on Node 20. */
const REQUEST_BYTES = 512;
/** With fewer that wait it is faster to look at each than to keep an index. */
const INDEXED_FROM = 16;
/** No requests; one list for all who have none. */
export const NO_REQUESTS: readonly PendingRequest[] = [];

/**
 * The requests of a connection that wait for their answers. Brokers answer in order, and ids repeat: an answer belongs to the oldest
 * request with its id. A chain in the order of sending, and an index by id while many wait: `npm run bench -- --only small`, where every packet
 * is a request or an answer.
 */
export class PendingRequests {
  readonly #limit: number;
  readonly #limitBytes: number;
  #oldest: PendingRequest | null = null;
  #newest: PendingRequest | null = null;
  #size = 0;
  #keptBytes = 0;
  #lastClientId: Uint8Array | null = null;
  /** By id, without tokens, oldest first; null while few wait. */
  #byId: Map<number, PendingRequest[]> | null = null;
  /** The latest request that was answered. */
  #lastAnswered = -1;

  constructor(limit: number, limitBytes: number) {
    this.#limit = limit;
    this.#limitBytes = limitBytes;
  }

  get size(): number {
    return this.#size;
  }

  /** The one whose answer is next, if all goes in order. */
  get next(): PendingRequest | null {
    return this.#oldest;
  }

  /** The oldest token; null where none waits. */
  get token(): PendingRequest | null {
    let request = this.#oldest;
    while (request !== null && !request.isToken) request = request.after;
    return request;
  }

  /** Whether one waits whose exchange is asked for, and that began with a packet for which `isAsked` holds. */
  hasOpen(isAsked: PositionTest): boolean {
    let request = this.#oldest;
    while (request !== null && !(request.isAsked && isAsked(request.first))) request = request.after;
    return request !== null;
  }

  /** Memory that they take. */
  get keptBytes(): number {
    return this.#keptBytes;
  }

  /** So much more is kept of a request, if it still waits. */
  keep(request: PendingRequest, bytes: number): void {
    if (!request.isWaiting) return;
    request.keptBytes += bytes;
    this.#keptBytes += bytes;
  }

  add(request: PendingRequest): void {
    request.isWaiting = true;
    request.before = this.#newest;
    if (this.#newest === null) this.#oldest = request;
    else this.#newest.after = request;
    this.#newest = request;
    this.#size++;
    this.keep(request, REQUEST_BYTES + (request.clientId === this.#lastClientId ? 0 : (request.clientId?.length ?? 0)));
    this.#lastClientId = request.clientId;
    if (this.#byId !== null) addTo(this.#byId, request);
    else if (this.#size === INDEXED_FROM) this.#byId = this.#index();
  }

  #index(): Map<number, PendingRequest[]> {
    const byId = new Map<number, PendingRequest[]>();
    for (let request = this.#oldest; request !== null; request = request.after) addTo(byId, request);
    return byId;
  }

  /** Takes the oldest out if there are too many, or they take too much; null if not. */
  takeExcess(): PendingRequest | null {
    const isTooMuch = this.#size > this.#limit || (this.#keptBytes > this.#limitBytes && this.#size > 1);
    const oldest = isTooMuch ? this.#oldest : null;
    if (oldest !== null) this.#remove(oldest);
    return oldest;
  }

  /** Those with that id, oldest first. Borrowed. */
  withId(correlationId: number): readonly PendingRequest[] {
    if (this.#byId !== null) return this.#byId.get(correlationId) ?? NO_REQUESTS;
    let found: PendingRequest[] | null = null;
    for (let request = this.#oldest; request !== null; request = request.after) {
      if (request.correlationId !== correlationId || request.isToken) continue;
      if (found === null) found = [request];
      else found.push(request);
    }
    return found ?? NO_REQUESTS;
  }

  /** The oldest with that id; null where there is none. */
  oldestWithId(correlationId: number): PendingRequest | null {
    let request = this.#oldest;
    if (this.#byId !== null && request?.correlationId !== correlationId) return this.#byId.get(correlationId)?.[0] ?? null;
    while (request !== null && (request.correlationId !== correlationId || request.isToken)) request = request.after;
    return request;
  }

  /** The newest with that id; null where there is none. */
  newestWithId(correlationId: number): PendingRequest | null {
    if (this.#byId !== null) return this.#byId.get(correlationId)?.at(-1) ?? null;
    let request = this.#newest;
    while (request !== null && (request.correlationId !== correlationId || request.isToken)) request = request.before;
    return request;
  }

  hasId(correlationId: number): boolean {
    return this.oldestWithId(correlationId) !== null;
  }

  /** Takes out an answered request. */
  answered(request: PendingRequest): void {
    this.#lastAnswered = Math.max(this.#lastAnswered, request.ordinal);
    this.#remove(request);
  }

  /** Whether a later request was answered before it. */
  isPassedOver(request: PendingRequest): boolean {
    return request.ordinal < this.#lastAnswered;
  }

  /** Takes out all. */
  drain(): PendingRequest[] {
    const all: PendingRequest[] = [];
    for (let request = this.#oldest; request !== null; request = this.#oldest) {
      this.#remove(request);
      all.push(request);
    }
    return all;
  }

  #remove(request: PendingRequest): void {
    const { before, after } = request;
    if (!request.isWaiting) return;
    if (before === null) this.#oldest = after;
    else before.after = after;
    if (after === null) this.#newest = before;
    else after.before = before;
    this.#size--;
    this.#keptBytes -= request.keptBytes;
    request.isWaiting = false;
    request.before = null;
    request.after = null;
    request.keptBytes = 0;
    if (this.#size === 0) this.#lastClientId = null;
    if (this.#byId === null) return;
    if (this.#size === 0) this.#byId = null;
    else removeFrom(this.#byId, request);
  }
}

function addTo(byId: Map<number, PendingRequest[]>, request: PendingRequest): void {
  if (request.isToken) return;
  const same = byId.get(request.correlationId);
  if (same === undefined) byId.set(request.correlationId, [request]);
  else same.push(request);
}

function removeFrom(byId: Map<number, PendingRequest[]>, request: PendingRequest): void {
  const same = byId.get(request.correlationId);
  if (same === undefined || request.isToken) return;
  if (same.length === 1) byId.delete(request.correlationId);
  else same.splice(same.indexOf(request), 1);
}
