import { withoutQuarter } from '../../base/collections.ts';
import { MAX_FETCH_POSITIONS } from '../../limits.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import { elapsed } from '../../request/instants.ts';
import type { Client, RequestInfo } from '../../request/request-info.ts';
import { costInEntries, Store } from './bounded.ts';
import { senderTextLength } from './clients.ts';
import { type SessionRun, StoredFetchPosition } from './fetch-position.ts';
import { type OccurrenceCount, withOccurrence } from './occurrences.ts';
import { takeReplaced } from './replaced.ts';
import type { Resolution } from './resolution.ts';
import { candidates, itemsOf, NO_ITEMS, type SmallIndex, withItem } from './small-index.ts';
import type { Limits } from './store-limits.ts';
import { STORE_NAMES } from './store-names.ts';
import type { Fetched } from './traffic-events.ts';

/** Empty responses at shorter intervals than this indicate a busy loop: client libraries wait 100 ms or more by default. */
export const BUSY_LOOP_MILLIS = 25;
export const FETCH_SESSION_ID_NOT_FOUND = 70;
export const INVALID_FETCH_SESSION_EPOCH = 71;
/** The estimated heap sizes of a `Fetcher` and of a position, which is its state in one partition. */
const FETCHER_BYTES = 1500;
const POSITION_BYTES = 900;

/** A "round" is one Fetch request with its response. These are its fields that don't belong to a partition. */
export interface FetchRound {
  readonly request: RequestInfo;
  readonly minBytes: number;
  readonly maxWaitMs: number;
  readonly isReadCommitted: boolean;
  /** -1 without a fetch session, 0 to open one, and counting up within it (KIP-227). */
  readonly sessionEpoch: number;
  /** The request got a new fetch session without closing an old one. */
  readonly addsSession: boolean;
  /** Null unless the whole response was seen. */
  readonly errorCode: number | null;
}

/** The Fetch requests of one connection, and so of one process, whatever client id it shares with others. */
export class Fetcher {
  latest: FetchRound;
  /** From the software name in the connection's ApiVersions request; null without one. */
  isLibrdkafka: boolean | null = null;
  isClosed = false;
  /** How much of the budget for all positions is taken by those of this connection. */
  positionsCost = 0;
  rounds = 0;
  /** The latest response had neither records nor errors. */
  isEmpty = false;
  /** Whether the latest response had records, and whether any of its partitions had more records available than were returned. */
  hasRecords = false;
  hasBacklog = false;
  reusesSessions = false;
  sessionsAdded = 0;
  sessionsEvicted: OccurrenceCount | null = null;
  wrongEpochs: OccurrenceCount | null = null;
  /** Empty responses that came within {@link BUSY_LOOP_MILLIS} of the previous empty one. */
  busyLoopResponses: OccurrenceCount | null = null;
  /** The times of the last two responses in the current unbroken series of incremental fetches. The positions share this object. */
  run: SessionRun;
  /** By name or id of the topic, and partition. Followers have none. */
  readonly positions = new Map<string, SmallIndex<StoredFetchPosition>>();
  /** The number of characters from the capture that this object keeps in memory. */
  readonly textLength: number;
  #lastEmptyAt: PacketPosition | null = null;
  #finalPositions: readonly StoredFetchPosition[] | null = null;

  constructor(round: FetchRound) {
    this.latest = round;
    this.run = { previous: round.request.answeredAt, last: round.request.answeredAt };
    this.textLength = senderTextLength(round.request);
  }

  position(topic: string, partition: number): StoredFetchPosition | undefined {
    for (const each of candidates(this.positions.get(topic), partition)) if (each.index === partition) return each;
    return undefined;
  }

  allPositions(): readonly StoredFetchPosition[] {
    return this.#finalPositions ?? [...this.positions.values()].flatMap(itemsOf);
  }

  /** Replaces the index of the positions by a plain list, to free memory. No Fetch may be read after this. */
  finish(): void {
    this.#finalPositions = this.allPositions();
    this.positions.clear();
  }

  beginRound(round: FetchRound): void {
    const { request, sessionEpoch, errorCode } = round;

    // Positions take `run.last` as the time until which their state is confirmed. A failed, missed or full Fetch confirms nothing about the
    // partitions that it omits. So it gets a new object, and the times in the old one stop advancing.
    const continuesRun = errorCode === 0 && sessionEpoch > 0 && sessionEpoch === this.latest.sessionEpoch + 1;
    if (continuesRun) {
      this.run.previous = this.run.last;
      this.run.last = request.answeredAt;
    } else {
      this.run = { previous: this.run.last, last: request.answeredAt };
    }

    this.latest = round;
    this.rounds++;

    // `Fetchers.recordPartition` updates these for each partition of the response.
    this.isEmpty = errorCode === 0;
    this.hasRecords = false;
    this.hasBacklog = false;

    if (sessionEpoch > 0) this.reusesSessions = true;
    if (round.addsSession) this.sessionsAdded++;
    if (errorCode === FETCH_SESSION_ID_NOT_FOUND) this.sessionsEvicted = withOccurrence(this.sessionsEvicted, request.answeredAt);
    if (errorCode === INVALID_FETCH_SESSION_EPOCH) this.wrongEpochs = withOccurrence(this.wrongEpochs, request.answeredAt);
  }

  /** Called after all partitions of a response to a consumer have been read. */
  endRound(): void {
    if (!this.isEmpty) return;

    const { answeredAt } = this.latest.request;
    if (elapsed(this.#lastEmptyAt, answeredAt) < BUSY_LOOP_MILLIS)
      this.busyLoopResponses = withOccurrence(this.busyLoopResponses, answeredAt);
    this.#lastEmptyAt = answeredAt;
  }
}

/** How consumers fetch, and where they are in each partition. */
export class Fetchers extends Store {
  /** By `stream`, the number of the connection. */
  readonly #fetchers = this.map<number, Fetcher>(STORE_NAMES.fetchers, MAX_FETCH_POSITIONS, ({ textLength }) => textLength)
    .withEntryBytes(FETCHER_BYTES)
    .keepWhile(({ isClosed }) => !isClosed)
    .onEviction((fetcher) => this.#positionBudget.release(fetcher.positionsCost));
  /** Has an entry for each client that has fetched: its latest response with records, or null if it has got none yet. */
  readonly #lastRecordsByClient = new WeakMap<Client, PacketPosition | null>();
  /**
   * How often ListOffsets returned a log start offset, by client, partition and offset. The key omits the topic, because ListOffsets gives
   * its name and Fetch may give its id.
   */
  readonly #listedStarts = this.map<string, number>('log start offsets that consumers listed', MAX_FETCH_POSITIONS);
  readonly #positionBudget = this.budget(STORE_NAMES.fetchOffsets, MAX_FETCH_POSITIONS, POSITION_BYTES, () => this.#dropClosed());
  readonly #resolution: Resolution;

  constructor(limits: Limits, resolution: Resolution) {
    super(limits);
    this.#resolution = resolution;
  }

  all(): Fetcher[] {
    return [...this.#fetchers.values()];
  }

  of(stream: number): Fetcher | undefined {
    return this.#fetchers.get(stream);
  }

  /** Drops the connections that have long been idle while their client fetched from the same server on another one. */
  forgetReplaced(): void {
    const replacedFetchers = takeReplaced(this.#fetchers, ({ latest }) => latest.request);
    for (const { positionsCost } of replacedFetchers) this.#positionBudget.release(positionsCost);
  }

  recordClose(stream: number): void {
    const fetcher = this.of(stream);
    if (fetcher !== undefined) fetcher.isClosed = true;
  }

  /**
   * Drops a quarter of the closed connections to make room. Those with the most partitions go first, so that few consumers are affected,
   * and those that match the user's filter go last.
   */
  #dropClosed(): void {
    // The lowest worth is dropped first. Costs are positive, so 0 is the highest worth.
    const worthOf = ({ positionsCost, latest }: Fetcher) => (this.limits.priorityOf(latest) === 'chosen' ? 0 : -positionsCost);
    const closedEntries = [...this.#fetchers].filter(([, fetcher]) => fetcher.isClosed && fetcher.positionsCost > 0);
    const [, dropped] = withoutQuarter(closedEntries, ([, fetcher]) => worthOf(fetcher));

    for (const [stream, fetcher] of dropped) {
      this.#fetchers.delete(stream);
      this.#positionBudget.releaseDropped(fetcher.positionsCost, fetcher.allPositions().length);
    }
  }

  /** Records a Fetch, before its partitions are read, and returns the fetcher of its connection. */
  beginRound(stream: number, round: FetchRound): Fetcher {
    const fetcher = this.#fetchers.ensure(stream, () => new Fetcher(round));
    const { client } = round.request;
    if (fetcher.rounds === 0 && !this.#lastRecordsByClient.has(client)) this.#lastRecordsByClient.set(client, null);

    fetcher.beginRound(round);
    return fetcher;
  }

  /** The latest Fetch response so far that gave a client records. */
  lastRecordsAt(client: Client): PacketPosition | null {
    return this.#lastRecordsByClient.get(client) ?? null;
  }

  /** Records that a client asked for the log start offset, as `seekToBeginning` does each time. Ignored until the client has fetched. */
  recordListedStart(client: Client, partition: number, offset: number): void {
    if (!this.#lastRecordsByClient.has(client)) return;
    this.#listedStarts.set(`${client.serial} ${partition} ${offset}`, this.timesListed(client, partition, offset) + 1);
  }

  timesListed(client: Client, partition: number, offset: number): number {
    return this.#listedStarts.get(`${client.serial} ${partition} ${offset}`) ?? 0;
  }

  /** Records one partition of a Fetch response. */
  recordPartition(fetcher: Fetcher, position: StoredFetchPosition | null, event: Fetched): void {
    const { request, batches } = event;
    const { isReadCommitted } = fetcher.latest;
    if (event.errorCode !== 0 || batches.bytes > 0) fetcher.isEmpty = false;

    if (batches.records > 0) {
      if (!fetcher.hasRecords) this.#lastRecordsByClient.set(request.client, request.answeredAt);
      fetcher.hasRecords = true;
      const readableEnd = isReadCommitted ? event.lastStableOffset : event.highWatermark;
      if (batches.nextOffset < readableEnd) fetcher.hasBacklog = true;
    }

    position?.recordResponse(event, isReadCommitted, fetcher.run);
  }

  /** Finds or creates the position in a partition; null if the limit on positions has been reached. */
  ensurePosition(fetcher: Fetcher, topic: string, partition: number): StoredFetchPosition | null {
    const existingPosition = fetcher.position(topic, partition);
    if (existingPosition !== undefined) return existingPosition;

    if (!this.#positionBudget.take(costInEntries(topic.length))) return null;
    fetcher.positionsCost += costInEntries(topic.length);

    const position = new StoredFetchPosition(fetcher.latest.request, topic, partition, this.#resolution);
    fetcher.positions.set(
      topic,
      withItem(fetcher.positions.get(topic) ?? NO_ITEMS, position, ({ index }) => index),
    );
    return position;
  }
}
