// Working clients produce, fetch, commit and send heartbeats all the time. Their offsets advance, so these exchanges seldom repeat an
// earlier one exactly. This file decides which of them are routine, which `--api all` only counts.

import { utf8Text } from '../../base/wire/text.ts';
import { MemoryLimit } from '../../configs/recent/memory-limit.ts';
import { delayMillis, LATE_MILLIS, throttleMillis } from '../../contract/exchange-timing.ts';
import { MAX_STEADY_TRAFFIC_BYTES } from '../../limits.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import type { Decoded } from '../../protocol/decode/decoded.ts';
import { hasEncodingFault } from '../../protocol/decode/malformed.ts';
import { shareTransfersOf } from '../../protocol/decode/shares.ts';
import { viewOf } from '../../protocol/decode/views.ts';
import { apiKeysOf } from '../../protocol/schema/api-keys.ts';
import { Describer } from '../../wording/exchanges/describer.ts';
import { isUnusual, type Transfer } from '../../wording/exchanges/transfer.ts';
import { hasRecords } from '../../wording/exchanges/transfer-text.ts';
import { type FieldChange, LastValues } from './last-values.ts';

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

/** The estimated memory of the maps of a series, without its groups, topics and partitions. */
const SERIES_BYTES = 1000;

/** How an exchange of steady traffic compares with the earlier ones of its API on its connection. */
export interface Verdict {
  readonly isRoutine: boolean;
  readonly changes: readonly FieldChange[];
  /** Null for a heartbeat. */
  readonly transfer: Transfer | null;
}

/** The exchanges of one API on one connection, for as long as the version, the client id and the principal stay the same. */
interface Series {
  readonly identity: string;
  readonly values: LastValues;
  /** Whether the previous exchange succeeded. False before the first. */
  hasLastSucceeded: boolean;
}

export class SteadyTraffic {
  readonly #describer = new Describer();
  #limit = new MemoryLimit(MAX_STEADY_TRAFFIC_BYTES);
  /** By the number of the connection, and API key. */
  readonly #series = new Map<number, Map<number, Series>>();

  /** Must get each exchange once, in order. Null for other APIs, and for an exchange that is incomplete or malformed. */
  add(decoded: DecodedExchange, hasRecordFault: boolean): Verdict | null {
    const { exchange, status, request, response } = decoded;
    if (!steadyApis.has(exchange.apiKey)) return null;

    const transfer = this.#describer.transfer(decoded);
    const series = this.#seriesOf(decoded);
    if (status !== 'complete' || request === null || response === null || hasEncodingFault(request) || hasEncodingFault(response)) {
      series.hasLastSucceeded = false;
      return null;
    }

    const { isNew, changes } = series.values.update(request, response);
    const hasSucceeded = !hasRecordFault && !response.hasErrorCode;
    const isRoutine = hasSucceeded && series.hasLastSucceeded && !isNew && changes.length === 0 && !isNotable(decoded, response, transfer);
    series.hasLastSucceeded = hasSucceeded;
    return { isRoutine, changes, transfer };
  }

  #seriesOf({ exchange: { connection, apiKey, apiVersion, clientId } }: DecodedExchange): Series {
    if (this.#limit.isReached) {
      this.#limit = new MemoryLimit(MAX_STEADY_TRAFFIC_BYTES);
      this.#series.clear();
    }

    const byApi = this.#series.getOrInsertComputed(connection.stream, () => new Map());
    const identity = `${apiVersion} ${connection.principal} ${clientId && utf8Text(clientId)}`;
    const known = byApi.get(apiKey);
    if (known?.identity === identity) return known;

    const series = { identity, values: new LastValues(this.#limit), hasLastSucceeded: false };
    byApi.set(apiKey, series);
    this.#limit.reserve(identity, SERIES_BYTES);
    return series;
  }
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
