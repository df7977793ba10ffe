import { withoutQuarter } from '../../../base/collections.ts';
import { MAX_FETCH_POSITIONS } from '../../../limits.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import type { Client } from '../../../request/request-info.ts';
import { takeReplaced } from '../connections/replaced.ts';
import { costInEntries, Store } from '../memory/bounded.ts';
import { NO_ITEMS, withItem } from '../memory/small-index.ts';
import type { Limits } from '../memory/store-limits.ts';
import { STORE_NAMES } from '../memory/store-names.ts';
import type { Resolution } from '../statistics/resolution.ts';
import type { Fetched } from '../traffic/traffic-events.ts';
import { StoredFetchPosition } from './fetch-position.ts';
import type { FetchRound } from './fetch-round.ts';
import { Fetcher } from './fetcher.ts';

/** The estimated heap sizes of a fetcher (the state of one connection that fetches) and of its position in one partition. */
const FETCHER_BYTES = 1500;
const POSITION_BYTES = 1100;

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
    const replacedFetchers = takeReplaced(this.#fetchers, ({ latestRound }) => latestRound.request);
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
    const ascendingDropOrder = ({ positionsCost, latestRound }: Fetcher) => {
      const matchesFilter = this.limits.priorityOf(latestRound) === 'chosen';
      return matchesFilter ? 0 : -positionsCost;
    };
    const closedEntries = [...this.#fetchers].filter(([, fetcher]) => fetcher.isClosed && fetcher.positionsCost > 0);
    const [, dropped] = withoutQuarter(closedEntries, ([, fetcher]) => ascendingDropOrder(fetcher));

    for (const [stream, fetcher] of dropped) {
      this.#fetchers.delete(stream);
      this.#positionBudget.releaseDropped(fetcher.positionsCost, fetcher.allPositions().length);
    }
  }

  /** Records a Fetch, before its partitions are read, and returns the fetcher of its connection. */
  beginRound(stream: number, round: FetchRound): Fetcher {
    const fetcher = this.#fetchers.ensure(stream, () => new Fetcher(round));
    const { client } = round.request;
    const isFirstFetchOfClient = fetcher.rounds === 0 && !this.#lastRecordsByClient.has(client);
    if (isFirstFetchOfClient) this.#lastRecordsByClient.set(client, null);

    fetcher.beginRound(round);
    return fetcher;
  }

  /** The latest Fetch response so far that gave a client records. */
  lastRecordsAt(client: Client): PacketPosition | null {
    return this.#lastRecordsByClient.get(client) ?? null;
  }

  /** Records that a client asked for the log start offset, as `seekToBeginning` does each time. Ignored until the client has fetched. */
  recordListedStart(client: Client, partition: number, offset: number): void {
    const hasFetched = this.#lastRecordsByClient.has(client);
    if (!hasFetched) return;
    this.#listedStarts.set(`${client.serial} ${partition} ${offset}`, this.countLogStartLookups(client, partition, offset) + 1);
  }

  countLogStartLookups(client: Client, partition: number, offset: number): number {
    return this.#listedStarts.get(`${client.serial} ${partition} ${offset}`) ?? 0;
  }

  /** Records one partition of a Fetch response, both in its position and in the fetcher's flags about the whole response. */
  recordPartition(fetcher: Fetcher, position: StoredFetchPosition | null, event: Fetched): void {
    const { request, batches } = event;
    const { isReadCommitted } = fetcher.latestRound;
    if (event.errorCode !== 0 || batches.bytes > 0) fetcher.isEmpty = false;

    if (batches.records > 0) {
      const isFirstPartitionWithRecords = !fetcher.hasRecords;
      if (isFirstPartitionWithRecords) this.#lastRecordsByClient.set(request.client, request.answeredAt);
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

    const cost = costInEntries(topic.length);
    if (!this.#positionBudget.take(cost)) return null;
    fetcher.positionsCost += cost;

    const { request, throttleMillis } = fetcher.latestRound;
    const position = new StoredFetchPosition(request, topic, partition, this.#resolution);
    position.wasFirstFetchThrottled = throttleMillis !== null;

    const topicPositions = withItem(fetcher.positions.get(topic) ?? NO_ITEMS, position, ({ index }) => index);
    fetcher.positions.set(topic, topicPositions);
    return position;
  }
}
