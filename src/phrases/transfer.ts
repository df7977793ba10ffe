import { durationText } from '../base/text/quantities.ts';
import type { DecodedExchange } from '../pipeline/kafka/decoded-exchange.ts';
import { type Outline, outlineOf, type PartitionOutline } from '../protocol/decode/outline.ts';
import { batchesAt } from '../protocol/decode/records/batch-headers.ts';
import { skippedBatchesOf } from '../protocol/decode/records/skipped-batches.ts';
import { viewOf } from '../protocol/decode/views.ts';
import { NO_ENTRY } from '../protocol/decode/walk.ts';
import { FETCH, OFFSET_COMMIT, PRODUCE, SHARE_FETCH } from '../protocol/schema/api-keys.ts';
import { Batching } from './batching.ts';
import type { Phrase } from './description.ts';
import { clauses, type Say } from './words.ts';

/** Records or offsets that one exchange moved, or a run of them. These are nearly all exchanges, so they become text only when printed. */
export interface Transfer {
  readonly kind: 'produce' | 'fetch' | 'commit' | 'txn-commit';
  /** `group billing`, or empty. */
  readonly group: string;
  /** The settings that explain its behaviour: `acks=all, idempotent`. */
  readonly settings: string;
  /** What isn't routine about it: `fetched again`. */
  mark: string;
  /** It fetched the last response's records once more, as some consumers do by themselves. */
  isRefetch: boolean;
  /** Records that had been delivered before; NaN where offsets don't tell, as in a compacted topic. */
  refetched: number;
  /** Null for a commit. */
  readonly batching: Batching | null;
  /** Of the produced batch whose timestamp is furthest from the capture's clock; null if all are near. */
  age: { readonly millis: number; readonly timestamp: number } | null;
  /** How long the broker may hold the request. */
  readonly waitMillis: number;
  throttleMillis: number;
  /** Fetch requests with session epoch 0 (KIP-227). */
  newSessions: number;
  readonly partitions: Partitions;
  /** The response was decoded to its end. */
  readonly isConfirmed: boolean;
  errors: Phrase | null;
}

/** An offset that isn't known is -1. */
export interface PartitionTransfer {
  readonly topic: string;
  readonly partition: number;
  /** Fetched from, or committed. */
  offset: number;
  records: number;
  /** Those of the fetched records that a read_committed consumer drops. */
  abortedRecords: number;
  /** Some more couldn't be counted. */
  isUncounted: boolean;
  bytes: number;
  /** The records' offsets, half-open. */
  first: number;
  next: number;
  /** Of the produced batches. */
  checksum: number;
  maxTimestamp: number;
  /** Of a Produce; null without a response. */
  errorCode: number | null;
}

/** Of a caller that has made them already. */
export interface Outlines {
  readonly requestOutline: Outline | null;
  readonly responseOutline: Outline | null;
}

const TXN_OFFSET_COMMIT = 28;
/** Far more than a producer usually lingers. */
const NOTABLE_AGE_MILLIS = 1000;
/** A fetch that may wait less than this polls rather than waits. */
const SHORT_WAIT_MILLIS = 100;
const SCANNED_PARTITIONS = 8;

/** In order of their first mention. Few are searched, many are indexed. */
export class Partitions {
  readonly all: PartitionTransfer[] = [];
  #index: Map<string, PartitionTransfer> | null = null;

  find(topic: string, partition: number): PartitionTransfer | undefined {
    const { all } = this;
    if (all.length > SCANNED_PARTITIONS) {
      this.#index ??= new Map(all.map((each) => [`${each.partition} ${each.topic}`, each]));
      return this.#index.get(`${partition} ${topic}`);
    }
    for (const each of all) if (each.partition === partition && each.topic === topic) return each;
    return undefined;
  }

  ensure(topic: string, partition: number): PartitionTransfer {
    const known = this.find(topic, partition);
    if (known !== undefined) return known;
    const moved = {
      topic,
      partition,
      offset: -1,
      records: 0,
      abortedRecords: 0,
      isUncounted: false,
      bytes: 0,
      first: -1,
      next: -1,
      checksum: -1,
      maxTimestamp: -1,
      errorCode: null,
    };
    this.all.push(moved);
    this.#index?.set(`${partition} ${topic}`, moved);
    return moved;
  }
}

/** Null for other APIs than those that produce, fetch or commit. */
export function transferOf(decoded: DecodedExchange, say: Say, known?: Outlines): Transfer | null {
  const { request, response } = decoded;
  if (request === null) return null;
  const { apiKey } = request.plan;
  if (apiKey === OFFSET_COMMIT || apiKey === TXN_OFFSET_COMMIT) return committed(decoded, say);
  if (apiKey !== PRODUCE && apiKey !== FETCH && apiKey !== SHARE_FETCH) return null;
  const asked = known?.requestOutline ?? outlineOf(request);
  const answered = response && (known?.responseOutline ?? outlineOf(response));
  return apiKey === PRODUCE ? produced(decoded, asked, answered, say) : fetched(decoded, asked, answered, say);
}

/** Adds a later exchange to a run. */
export function addTransfer(run: Transfer, later: Transfer): void {
  if (later.age !== null && Math.abs(later.age.millis) > Math.abs(run.age?.millis ?? 0)) run.age = later.age;
  if (later.batching !== null) run.batching?.add(later.batching);
  run.refetched += later.refetched;
  run.newSessions += later.newSessions;
  run.throttleMillis += later.throttleMillis;
  for (const moved of later.partitions.all) {
    const sum = run.partitions.ensure(moved.topic, moved.partition);
    if (moved.offset >= 0) sum.offset = moved.offset;
    if (moved.first >= 0 && (sum.first < 0 || moved.first < sum.first)) sum.first = moved.first;
    sum.next = Math.max(sum.next, moved.next);
    sum.records += moved.records;
    sum.abortedRecords += moved.abortedRecords;
    sum.isUncounted ||= moved.isUncounted;
    sum.bytes += moved.bytes;
  }
}

function eachPartition(
  outline: Outline | null,
  into: Partitions,
  say: Say,
  read: (moved: PartitionTransfer, said: PartitionOutline) => void,
): void {
  if (outline === null) return;
  for (const { topic, isId, partitions } of outline.topics) {
    const name = say.topic(topic, isId);
    for (const said of partitions) read(into.ensure(name, said.partition), said);
  }
}

function produced({ exchange, request, response }: DecodedExchange, asked: Outline, answered: Outline | null, say: Say): Transfer {
  const partitions = new Partitions();
  const batching = new Batching();
  let mode = '';
  let age: Transfer['age'] = null;
  const now = exchange.request.first.seconds * 1e3 + exchange.request.first.nanos / 1e6;
  eachPartition(asked, partitions, say, (moved, { records }) => {
    const batches = batchesAt(request, records, Boolean(exchange.request.omittedBytes));
    const { maxTimestamp } = batches;
    moved.records = batches.records;
    moved.isUncounted = batches.problem !== null || records === NO_ENTRY;
    moved.bytes = batches.bytes;
    moved.checksum = batches.checksum;
    // A producer sends one batch for a partition, which in the old formats is a set of messages.
    batching.count(batches, Math.min(1, batches.count));
    moved.maxTimestamp = maxTimestamp;
    if (batches.count > 0) mode = asked.transactionalId ? 'transactional' : batches.producerId < 0 ? 'not idempotent' : 'idempotent';
    const millis = maxTimestamp < 0 ? 0 : now - maxTimestamp;
    if (Math.abs(millis) >= Math.abs(age?.millis ?? NOTABLE_AGE_MILLIS)) age = { millis, timestamp: maxTimestamp };
  });
  eachPartition(answered, partitions, say, (moved, { errorCode, offset }) => {
    moved.isUncounted ||= request?.error !== null && moved.bytes === 0;
    moved.errorCode = errorCode;
    if (errorCode !== 0 || offset < 0) return;
    moved.first = offset;
    moved.next = offset + (moved.records || 1);
  });
  const settings = clauses(asked.acks === -1 ? 'acks=all' : Boolean(asked.acks) && `acks=${asked.acks}`, mode);
  const throttleMillis = answered?.throttleTimeMs ?? 0;
  return {
    kind: 'produce',
    age,
    group: '',
    settings,
    mark: '',
    waitMillis: 0,
    throttleMillis,
    newSessions: 0,
    partitions,
    isConfirmed: response?.error === null,
    isRefetch: false,
    refetched: 0,
    batching,
    errors: null,
  };
}

function fetched({ exchange, request, response }: DecodedExchange, asked: Outline, answered: Outline | null, say: Say): Transfer {
  const partitions = new Partitions();
  eachPartition(asked, partitions, say, (moved, { offset }) => {
    moved.offset = offset;
  });
  const batching = new Batching();
  let bytes = 0;
  eachPartition(answered, partitions, say, (moved, said) => {
    const { records, acquiredRecords } = said;
    const batches = batchesAt(response, records, Boolean(exchange.response?.omittedBytes));
    // A broker sends whole batches, and the client skips what lies before its offset. With holes from compaction, how much is unknown.
    const isDense = batches.nextOffset - batches.firstOffset === batches.records;
    const skipped = isDense && moved.offset < batches.nextOffset ? Math.max(0, moved.offset - batches.firstOffset) : 0;
    moved.records = acquiredRecords || batches.records - skipped;
    if (response !== null && said.abortedTransactions !== NO_ENTRY && moved.records > 0)
      moved.abortedRecords = Math.min(
        moved.records,
        skippedBatchesOf(response, said, Boolean(exchange.response?.omittedBytes)).abortedRecords,
      );
    moved.isUncounted = batches.problem !== null || records === NO_ENTRY;
    moved.bytes = batches.bytes;
    moved.first = batches.firstOffset + skipped;
    moved.next = batches.nextOffset;
    batching.count(batches, batches.count);
    bytes += batches.bytes;
  });
  const { maxBytes, maxWaitMs } = asked;
  // The first batch is sent even if it is larger (KIP-74).
  const size = exchange.response?.size ?? 0;
  const mark = maxBytes !== null && (response?.error ? size : bytes) > maxBytes ? `${size} bytes, above the ${maxBytes} asked for` : '';
  const settings = request?.error === null ? fetchSettings(asked) : '';
  const throttleMillis = answered?.throttleTimeMs ?? 0;
  const newSessions = asked.sessionEpoch === 0 ? 1 : 0;
  return {
    kind: 'fetch',
    age: null,
    group: '',
    settings,
    mark,
    waitMillis: maxWaitMs,
    throttleMillis,
    newSessions,
    partitions,
    isConfirmed: response?.error === null,
    isRefetch: false,
    refetched: 0,
    batching,
    errors: null,
  };
}

function fetchSettings({ replicaId, minBytes, maxWaitMs, isolationLevel }: Outline): string {
  const isFollower = replicaId !== null && replicaId >= 0;
  const isUsual = isFollower || (minBytes === 1 && maxWaitMs >= SHORT_WAIT_MILLIS);
  return clauses(
    isFollower && `replica ${replicaId}`,
    !isUsual && `minBytes ${minBytes}, maxWait ${durationText(maxWaitMs)}`,
    isolationLevel === 1 && 'read_committed',
  );
}

function committed({ request, response }: DecodedExchange, say: Say): Transfer | null {
  const body = viewOf<'OffsetCommitRequest'>(request);
  if (body === null) return null;
  const partitions = new Partitions();
  for (const { name, topicId = '', partitions: commits } of body.topics) {
    const topic = say.topic(name ?? topicId, name === undefined);
    for (const { partitionIndex, committedOffset } of commits) partitions.ensure(topic, partitionIndex).offset = committedOffset;
  }
  const throttleMillis = viewOf<'OffsetCommitResponse'>(response)?.throttleTimeMs ?? 0;
  return {
    kind: request?.plan.apiKey === OFFSET_COMMIT ? 'commit' : 'txn-commit',
    age: null,
    group: say.group(body.groupId),
    settings: '',
    mark: '',
    waitMillis: 0,
    throttleMillis,
    newSessions: 0,
    partitions,
    isConfirmed: response?.error === null,
    isRefetch: false,
    refetched: 0,
    batching: null,
    errors: null,
  };
}
