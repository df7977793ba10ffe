// Working clients produce, fetch, commit and send heartbeats all the time. Their offsets advance, so these exchanges seldom repeat an
// earlier one exactly. An exchange is routine if the earlier ones on its connection predict it, and `--api all` only counts those.
// The rules for pauses and for jumps of offsets are those of `trace`.

import { utf8Text } from '../../base/wire/text.ts';
import { MemoryLimit } from '../../configs/recent/memory-limit.ts';
import { delayMillis, LATE_MILLIS, throttleMillis } from '../../contract/exchange-timing.ts';
import { MAX_STEADY_TRAFFIC_BYTES } from '../../limits.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import type { Exchange, Frame } from '../../pipeline/kafka/exchange.ts';
import type { Decoded } from '../../protocol/decode/decoded.ts';
import { hasEncodingFault } from '../../protocol/decode/malformed.ts';
import { outlineOf } from '../../protocol/decode/outline.ts';
import { shareTransfersOf } from '../../protocol/decode/shares.ts';
import { viewOf } from '../../protocol/decode/views.ts';
import { apiKeysOf, FETCH } from '../../protocol/schema/api-keys.ts';
import { apiNameOf } from '../../protocol/schema/enums.ts';
import { SIZE_PREFIX_BYTES } from '../../protocol/schema/headers.ts';
import { elapsed, isAfter } from '../../request/instants.ts';
import { PauseDetector } from '../../request/pause-detector.ts';
import { Describer } from '../../wording/exchanges/describer.ts';
import { isUnusual, type PartitionTransfer, type Transfer } from '../../wording/exchanges/transfer.ts';
import { hasRecords } from '../../wording/exchanges/transfer-text.ts';
import { clientOf } from './client-list.ts';
import { type ExchangeRef, type FetchEvent, FetchProgress, NONE_BLOCKED } from './fetch-progress.ts';
import { type FieldChange, LastValues } from './last-values.ts';
import { clientKeyOf } from './repeats.ts';
import type { ExchangeView } from './view.ts';

const steadyApis = apiKeysOf(
  'Produce',
  'Fetch',
  'OffsetCommit',
  'ShareFetch',
  'ShareAcknowledge',
  'Heartbeat',
  'ConsumerGroupHeartbeat',
  'ShareGroupHeartbeat',
  'StreamsGroupHeartbeat',
  'BrokerHeartbeat',
);

/** A running client sends these even if it is idle, unlike writes and commits. So their end is worth a line. */
export const continualApis = new Set([...steadyApis].filter((apiKey) => /(Fetch|Heartbeat)$/.test(apiNameOf(apiKey))));

/** The estimated memory of the maps of a series, without its groups, topics and partitions. */
const SERIES_BYTES = 1500;
const NO_EVENTS: readonly FetchEvent[] = [];

/** How an exchange of steady traffic compares with the earlier ones of its API on its connection. */
export interface SteadyComparison {
  readonly isRoutine: boolean;
  /** Whether it differs from the earlier ones in one of the following three ways. */
  readonly hasNews: boolean;
  readonly changes: readonly FieldChange[];
  readonly pause: Silence | null;
  readonly fetchEvents: readonly FetchEvent[];
  /** The partitions in which the consumer is blocked after this Fetch. */
  readonly blocked: readonly PartitionTransfer[];
  /** Null for a heartbeat. */
  readonly transfer: Transfer | null;
}

/** An unusually long time without an exchange of a series. */
export interface Silence {
  readonly after: ExchangeRef;
  readonly millis: number;
}

/** Fetches or heartbeats that ended long before their connection or the input did. */
export interface Stop extends Silence {
  readonly apiKey: number;
  readonly client: string;
  readonly server: string;
  readonly captureStart: PacketPosition | null;
}

/** The exchanges of one API on one connection, for as long as the version, the client id and the principal stay the same. */
interface Series extends Omit<Stop, keyof Silence> {
  readonly identity: string;
  readonly values: LastValues;
  readonly timing: Timing;
  /** Null for other APIs than Fetch. */
  readonly progress: FetchProgress | null;
  /** Whether the previous exchange succeeded. False before the first. */
  hasLastSucceeded: boolean;
}

/** The times of a series. A client's series of writes or commits share them, since a producer may send to one broker at a time. */
interface Timing {
  readonly pauses: PauseDetector;
  last: ExchangeRef | null;
  /** Whether requests were lost or filtered out since the previous exchange. */
  mayLackExchanges: boolean;
}

interface Connection {
  readonly seriesByApi: Map<number, Series>;
  /** The stream offset at which the last request ended. */
  requestsEnd: number;
}

export interface SteadyOptions extends ExchangeView {
  /** A filter hides the exchanges that don't name certain topics or groups. */
  readonly choosesResources: boolean;
}

export class SteadyTraffic {
  readonly #describer = new Describer();
  readonly #options: SteadyOptions;
  #limit = new MemoryLimit(MAX_STEADY_TRAFFIC_BYTES);
  /** By the number of the connection. */
  readonly #connections = new Map<number, Connection>();
  /** By client and API. */
  readonly #sharedTimings = new Map<string, Timing>();
  /** The last request of each capture point. They may end at different times. */
  readonly #latestByTap: PacketPosition[] = [];

  constructor(options: SteadyOptions) {
    this.#options = options;
  }

  /** Must get each exchange once, in order. Null for other APIs, and for an exchange that is incomplete or malformed. */
  add(decoded: DecodedExchange, hasRecordFault: boolean): SteadyComparison | null {
    const { number, exchange, status, request, response } = decoded;
    this.#noteRequest(exchange);
    if (!steadyApis.has(exchange.apiKey)) return null;

    const transfer = this.#describer.transfer(decoded);
    const series = this.#seriesOf(decoded);
    const current = { number, at: exchange.first };
    const pause = recordTime(series.timing, exchange, current);
    if (status !== 'complete' || request === null || response === null || hasEncodingFault(request) || hasEncodingFault(response)) {
      series.hasLastSucceeded = false;
      series.progress?.noteMissing();
      return null;
    }

    const { isNew, changes } = series.values.update(request, response);
    const fetchEvents = (transfer && series.progress?.add(transfer, outlineOf(request), current)) ?? NO_EVENTS;
    const hasNews = changes.length > 0 || pause !== null || fetchEvents.length > 0;
    const hasSucceeded = !hasRecordFault && !response.hasErrorCode;
    const isRoutine = hasSucceeded && series.hasLastSucceeded && !isNew && !hasNews && !isNotable(decoded, response, transfer);
    series.hasLastSucceeded = hasSucceeded;
    return { isRoutine, hasNews, changes, pause, fetchEvents, blocked: series.progress?.blocked ?? NONE_BLOCKED, transfer };
  }

  /** Forgets a connection that has closed, and returns what had stopped before that. */
  close(stream: number): Stop[] {
    const series = [...(this.#connections.get(stream)?.seriesByApi.values() ?? [])];
    this.#connections.delete(stream);
    return series.flatMap((each) => this.#stopOf(each) ?? []);
  }

  closeAll(): Stop[] {
    return [...this.#connections.keys()].flatMap((stream) => this.close(stream));
  }

  #stopOf({ apiKey, client, server, captureStart, timing, hasLastSucceeded }: Series): Stop | null {
    const { last, pauses, mayLackExchanges } = timing;
    const isEndKnown = !mayLackExchanges && !this.#options.choosesResources;
    if (last === null || !hasLastSucceeded || !isEndKnown || !continualApis.has(apiKey)) return null;

    const millis = elapsed(last.at, this.#latestByTap[last.at.tap ?? 0] ?? null);
    return pauses.isUnusual(millis) ? { apiKey, client, server, captureStart, after: last, millis } : null;
  }

  /** Requests that are missing would look like a pause or a skip. The bytes between two requests reveal them. */
  #noteRequest({ connection, first, request }: Exchange): void {
    const { tap = 0 } = first;
    const latest = this.#latestByTap[tap];
    if (latest === undefined || isAfter(first, latest)) this.#latestByTap[tap] = first;

    const known = this.#connections.get(connection.stream);
    if (known === undefined || request === null) return;

    if (request.streamOffset !== known.requestsEnd) {
      for (const series of known.seriesByApi.values()) {
        series.timing.mayLackExchanges = true;
        // An exchange that --topic or --group hides doesn't move the offsets of the selected topics.
        if (!this.#options.choosesResources) series.progress?.noteMissing();
      }
    }
    known.requestsEnd = endOf(request);
  }

  #seriesOf(decoded: DecodedExchange): Series {
    const { connection, apiKey, apiVersion, clientId, request } = decoded.exchange;
    if (this.#limit.isReached) {
      this.#limit = new MemoryLimit(MAX_STEADY_TRAFFIC_BYTES);
      this.#connections.clear();
      this.#sharedTimings.clear();
    }

    const create = () => ({ seriesByApi: new Map(), requestsEnd: request === null ? 0 : endOf(request) });
    const { seriesByApi } = this.#connections.getOrInsertComputed(connection.stream, create);
    const identity = `${apiVersion} ${connection.principal} ${clientId && utf8Text(clientId)}`;
    const known = seriesByApi.get(apiKey);
    if (known?.identity === identity) return known;

    const series = {
      identity,
      apiKey,
      client: clientOf(decoded, this.#options).name,
      server: connection.server,
      captureStart: decoded.start,
      values: new LastValues(this.#limit),
      timing: this.#timingOf(decoded),
      progress: apiKey === FETCH ? new FetchProgress() : null,
      hasLastSucceeded: false,
    };
    seriesByApi.set(apiKey, series);
    this.#limit.reserve(identity, SERIES_BYTES);
    return series;
  }

  #timingOf(decoded: DecodedExchange): Timing {
    const { apiKey } = decoded.exchange;
    const timing = { pauses: new PauseDetector(), last: null, mayLackExchanges: false };
    return continualApis.has(apiKey) ? timing : this.#sharedTimings.getOrInsert(`${apiKey} ${clientKeyOf(decoded)}`, timing);
  }
}

/** Returns the pause before the exchange, if there was one. */
function recordTime(timing: Timing, { first, response }: Exchange, current: ExchangeRef): Silence | null {
  const { pauses, last, mayLackExchanges } = timing;
  timing.last = current;
  timing.mayLackExchanges = false;

  const millis = pauses.recordExchange(first, response?.last ?? first);
  return millis === null || last === null || mayLackExchanges ? null : { after: last, millis };
}

function endOf({ streamOffset, size, originalSize = size }: Frame): number {
  return streamOffset + SIZE_PREFIX_BYTES + originalSize;
}

/** Whether a successful exchange is worth showing, however often the same happened before. */
function isNotable(decoded: DecodedExchange, response: Decoded, transfer: Transfer | null): boolean {
  if (throttleMillis(response) || (delayMillis(decoded) ?? 0) >= LATE_MILLIS) return true;
  if (transfer === null) return false;
  if (isUnusual(transfer) || transfer.partitions.all.some(({ isUncounted }) => isUncounted)) return true;

  // The records of the metadata log are the changes of the cluster.
  if (decoded.isOfMetadataLog) return transfer.partitions.all.some(hasRecords);
  return transfer.share !== null && hasFailedDelivery(decoded);
}

/** Whether a member of a share group releases or rejects records, or gets records that were delivered before (KIP-932). */
function hasFailedDelivery({ request, response }: DecodedExchange): boolean {
  const transfers = shareTransfersOf(viewOf<'ShareFetchRequest'>(request), viewOf<'ShareFetchResponse'>(response));
  return transfers.some(
    ({ acknowledged, acquired }) =>
      acknowledged.some(({ type }) => type === 'released' || type === 'rejected') ||
      acquired?.some(({ deliveryCount }) => deliveryCount > 1),
  );
}
