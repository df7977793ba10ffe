import { sumOf } from '../../base/collections.ts';
import { durationText } from '../../base/text/quantities.ts';
import { asCaptured, epochMillis } from '../../pipeline/capture/packet.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { type Outline, outlineOf, type PartitionOutline, type TopicOutline } from '../../protocol/decode/outline.ts';
import { batchesAt, hasPartialBatch } from '../../protocol/decode/records/batch-headers.ts';
import { skippedBatchesOf } from '../../protocol/decode/records/skipped-batches.ts';
import { shareTransfersOf, sizeOf } from '../../protocol/decode/shares.ts';
import { viewOf } from '../../protocol/decode/views.ts';
import { NO_ENTRY } from '../../protocol/decode/walk.ts';
import { FETCH, OFFSET_COMMIT, PRODUCE, SHARE_FETCH } from '../../protocol/schema/api-keys.ts';
import { Batching } from './batching.ts';
import type { Phrase } from './description.ts';
import { ShareActivity } from './shares.ts';
import { clauses, type NameFormatter } from './words.ts';

/**
 * The records or offsets of one Produce, Fetch, commit or acknowledgement, or of a run of them. Nearly all exchanges are of these APIs, so the text is built
 * only when it is printed.
 */
export interface Transfer {
  readonly kind: 'produce' | 'fetch' | 'commit' | 'txn-commit' | 'acknowledge';
  /** `group billing`, or empty. */
  readonly group: string;
  /** The client settings that explain the behaviour: `acks=all, idempotent`. */
  readonly settings: string;
  /** A remark on anything unusual, such as `batch sent again`; otherwise empty. */
  mark: string;
  /** Whether all or a part of the fetched records had been fetched before. */
  overlap: 'all' | 'part' | null;
  /** Whether the Fetch got the previous response's records again, which some consumers do as a matter of routine. */
  isRefetch: boolean;
  /** The number of records that had been fetched before; NaN if the offsets don't determine it, as in a compacted topic. */
  refetched: number;
  /** Null for a commit or an acknowledgement. */
  readonly batching: Batching | null;
  /** Null unless the client is a member of a share group. */
  readonly share: ShareActivity | null;
  /** The age of the produced batch whose timestamp is furthest from the capture time; null if all timestamps are close to it. */
  age: { readonly millis: number; readonly timestamp: number } | null;
  /** How long the broker may hold the request. */
  readonly waitMillis: number;
  throttleMillis: number;
  /** The number of Fetch requests with session epoch 0, which asks for a new fetch session (KIP-227). */
  newSessions: number;
  readonly partitions: Partitions;
  /** The response was decoded to its end. */
  readonly isConfirmed: boolean;
  errors: Phrase | null;
}

/** One partition's part of a transfer. Unknown offsets are -1. */
export interface PartitionTransfer {
  readonly topic: string;
  readonly partition: number;
  /** The fetch offset, or the committed offset. */
  offset: number;
  records: number;
  /** Further fetched records, which precede the fetch offset in their batch. The client skips them. */
  skippedRecords: number;
  /** How many of the fetched records a read_committed consumer drops. */
  abortedRecords: number;
  /** Whether there may be more records, which could not be counted. */
  isUncounted: boolean;
  /** A Produce request's records field ends inside a batch. */
  hasPartialBatch: boolean;
  bytes: number;
  /** The records' offsets: from `first` up to, but not including, `next`. */
  first: number;
  next: number;
  /** Of a single Fetch response. */
  highWatermark: number;
  lastStableOffset: number;
  /** The checksum and the maximum timestamp of the produced batches. */
  checksum: number;
  maxTimestamp: number;
  /** The error code of a Produce; null without a response. */
  errorCode: number | null;
}

const TXN_OFFSET_COMMIT = 28;
const SHARE_ACKNOWLEDGE = 79;
/** Far more than a producer usually lingers. */
const NOTABLE_AGE_MILLIS = 1000;
/** A Fetch with a shorter maximum wait is busy polling rather than a long poll, so its settings are shown. */
const SHORT_WAIT_MILLIS = 100;
/** Most transfers are used only once, and up to this size searching their partitions takes less time than indexing them. */
const SCANNED_PARTITIONS = 64;
/** The usual settings are constants, because `trace` looks up each Produce by them, and a string that was just built is slow to hash. */
const ACKS_ALL_SETTINGS = {
  '': 'acks=all',
  idempotent: 'acks=all, idempotent',
  'not idempotent': 'acks=all, not idempotent',
  transactional: 'acks=all, transactional',
};

/** The partitions of a transfer, in order of first appearance. Lookups use a linear search for a few partitions, and an index for many. */
export class Partitions {
  readonly all: PartitionTransfer[] = [];
  /** By topic and partition. */
  #index: Map<string, Map<number, PartitionTransfer>> | null = null;

  find(topic: string, partition: number): PartitionTransfer | undefined {
    const { all } = this;
    if (all.length > SCANNED_PARTITIONS) return this.#findInIndex(topic, partition);
    for (let i = 0; i < all.length; i++) {
      const each = all[i] as PartitionTransfer;
      if (each.partition === partition && each.topic === topic) return each;
    }
    return undefined;
  }

  #findInIndex(topic: string, partition: number): PartitionTransfer | undefined {
    if (this.#index === null) for (const entry of this.all) this.#addToIndex(entry);
    return this.#index?.get(topic)?.get(partition);
  }

  #addToIndex(entry: PartitionTransfer): void {
    this.#index ??= new Map();
    const ofTopic = this.#index.get(entry.topic);
    if (ofTopic === undefined) this.#index.set(entry.topic, new Map([[entry.partition, entry]]));
    else ofTopic.set(entry.partition, entry);
  }

  ensure(topic: string, partition: number): PartitionTransfer {
    const known = this.find(topic, partition);
    if (known !== undefined) return known;
    const entry = {
      topic,
      partition,
      offset: -1,
      records: 0,
      skippedRecords: 0,
      abortedRecords: 0,
      isUncounted: false,
      hasPartialBatch: false,
      bytes: 0,
      first: -1,
      next: -1,
      highWatermark: -1,
      lastStableOffset: -1,
      checksum: -1,
      maxTimestamp: -1,
      errorCode: null,
    };
    this.all.push(entry);
    if (this.#index !== null) this.#addToIndex(entry);
    return entry;
  }
}

/** Null for APIs that don't produce, fetch or commit. */
export function transferOf(decoded: DecodedExchange, say: NameFormatter): Transfer | null {
  const { request, response } = decoded;
  if (request === null) return null;
  const { apiKey } = request.plan;
  if (apiKey === OFFSET_COMMIT || apiKey === TXN_OFFSET_COMMIT) return committed(decoded, say);
  if (apiKey === SHARE_ACKNOWLEDGE) return acknowledged(decoded, say);
  if (apiKey !== PRODUCE && apiKey !== FETCH && apiKey !== SHARE_FETCH) return null;
  const asked = outlineOf(request);
  const answered = response && outlineOf(response);
  if (apiKey === PRODUCE) return produced(decoded, asked, answered, say);
  const transfer = fetched(decoded, asked, answered, say);
  return apiKey === FETCH ? transfer : shareFetched(transfer, decoded, say);
}

export function byTopicAndPartition(one: PartitionTransfer, other: PartitionTransfer): number {
  if (one.topic === other.topic) return one.partition - other.partition;
  return one.topic < other.topic ? -1 : 1;
}

export function isUnusual({ mark, overlap }: Transfer): boolean {
  return mark !== '' || overlap !== null;
}

/** Adds a later exchange to a run. */
export function addTransfer(run: Transfer, later: Transfer): void {
  if (later.age !== null && Math.abs(later.age.millis) > Math.abs(run.age?.millis ?? 0)) run.age = later.age;
  if (later.batching !== null) run.batching?.add(later.batching);
  if (later.share !== null) run.share?.add(later.share);
  run.refetched += later.refetched;
  run.newSessions += later.newSessions;
  run.throttleMillis += later.throttleMillis;
  for (const entry of later.partitions.all) addPartition(run.partitions.ensure(entry.topic, entry.partition), entry);
}

export function addPartition(sum: PartitionTransfer, entry: PartitionTransfer): void {
  if (entry.offset >= 0) sum.offset = entry.offset;
  if (entry.first >= 0 && (sum.first < 0 || entry.first < sum.first)) sum.first = entry.first;
  sum.next = Math.max(sum.next, entry.next);
  sum.records += entry.records;
  sum.skippedRecords += entry.skippedRecords;
  sum.abortedRecords += entry.abortedRecords;
  sum.isUncounted ||= entry.isUncounted;
  sum.hasPartialBatch ||= entry.hasPartialBatch;
  sum.bytes += entry.bytes;
}

function eachPartition(
  outline: Outline | null,
  into: Partitions,
  say: NameFormatter,
  read: (entry: PartitionTransfer, outlined: PartitionOutline) => void,
): void {
  for (let i = 0; outline !== null && i < outline.topics.length; i++) {
    const { topic, isId, partitions } = outline.topics[i] as TopicOutline;
    const name = say.topic(topic, isId);
    for (let k = 0; k < partitions.length; k++) {
      const outlined = partitions[k] as PartitionOutline;
      read(into.ensure(name, outlined.partition), outlined);
    }
  }
}

function produced(
  { exchange, request, response }: DecodedExchange,
  asked: Outline,
  answered: Outline | null,
  say: NameFormatter,
): Transfer {
  const partitions = new Partitions();
  const batching = new Batching();
  let mode: keyof typeof ACKS_ALL_SETTINGS = '';
  let age: Transfer['age'] = null;
  const now = epochMillis(asCaptured(exchange.first));
  eachPartition(asked, partitions, say, (entry, { records }) => {
    const batches = batchesAt(request, records, Boolean(exchange.request?.omittedBytes));
    const { maxTimestamp } = batches;
    entry.records = batches.records;
    entry.isUncounted = batches.problem !== null || records === NO_ENTRY;
    entry.hasPartialBatch = hasPartialBatch(batches) && request?.error === null;
    entry.bytes = batches.bytes;
    entry.checksum = batches.checksum;
    // A producer sends one batch for each partition. In the old record formats, a message set counts as one batch.
    batching.count(batches, Math.min(1, batches.count));
    entry.maxTimestamp = maxTimestamp;
    if (batches.count > 0) mode = producerMode(asked, batches.producerId);
    const millis = maxTimestamp < 0 ? 0 : now - maxTimestamp;
    if (Math.abs(millis) >= Math.abs(age?.millis ?? NOTABLE_AGE_MILLIS)) age = { millis, timestamp: maxTimestamp };
  });
  eachPartition(answered, partitions, say, (entry, { errorCode, offset }) => {
    entry.isUncounted ||= request?.error !== null && entry.bytes === 0;
    entry.errorCode = errorCode;
    if (errorCode !== 0 || offset < 0) return;
    entry.first = offset;
    entry.next = offset + (entry.records || 1);
  });
  const settings = asked.acks === -1 ? ACKS_ALL_SETTINGS[mode] : clauses(Boolean(asked.acks) && `acks=${asked.acks}`, mode);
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
    overlap: null,
    isRefetch: false,
    refetched: 0,
    batching,
    share: null,
    errors: null,
  };
}

function producerMode({ transactionalId }: Outline, producerId: number) {
  if (transactionalId) return 'transactional';
  return producerId < 0 ? 'not idempotent' : 'idempotent';
}

function fetched({ exchange, request, response }: DecodedExchange, asked: Outline, answered: Outline | null, say: NameFormatter): Transfer {
  const partitions = new Partitions();
  eachPartition(asked, partitions, say, (entry, { offset }) => {
    entry.offset = offset;
  });

  const isScanned = Boolean(exchange.response?.omittedBytes);
  const batching = new Batching();
  let bytes = 0;
  eachPartition(answered, partitions, say, (entry, outlined) => {
    const { records } = outlined;
    const batches = batchesAt(response, records, isScanned);

    // A broker sends whole batches, and the client skips the records before its fetch offset. If compaction left gaps in the offsets, the
    // number of skipped records is unknown.
    const isDense = batches.nextOffset - batches.firstOffset === batches.records;
    const skipped = isDense && entry.offset < batches.nextOffset ? Math.max(0, entry.offset - batches.firstOffset) : 0;
    entry.records = batches.records - skipped;
    entry.skippedRecords = skipped;

    const mayHaveAborted = response !== null && outlined.abortedTransactions !== NO_ENTRY && entry.records > 0;
    if (mayHaveAborted) entry.abortedRecords = Math.min(entry.records, skippedBatchesOf(response, outlined, isScanned).abortedRecords);

    entry.isUncounted = batches.problem !== null || records === NO_ENTRY;
    entry.bytes = batches.bytes;
    entry.first = batches.firstOffset + skipped;
    entry.next = batches.nextOffset;
    entry.highWatermark = outlined.highWatermark;
    entry.lastStableOffset = outlined.lastStableOffset;
    batching.count(batches, batches.count);
    bytes += batches.bytes;
  });

  const { maxBytes, maxWaitMs } = asked;
  // A response can exceed `maxBytes`, because the first batch is sent even if it is larger (KIP-74).
  const size = exchange.response?.size ?? 0;
  const recordBytes = response?.error ? size : bytes;
  const mark = maxBytes !== null && recordBytes > maxBytes ? `${size} bytes, above the ${maxBytes} asked for` : '';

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
    overlap: null,
    isRefetch: false,
    refetched: 0,
    batching,
    share: null,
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

function committed({ request, response }: DecodedExchange, say: NameFormatter): Transfer | null {
  const body = viewOf<'OffsetCommitRequest'>(request);
  if (body === null) return null;
  const partitions = new Partitions();
  for (const { name, topicId = '', partitions: commits } of body.topics) {
    const topic = say.topic(name ?? topicId, name === undefined);
    for (const { partitionIndex, committedOffset } of commits) partitions.ensure(topic, partitionIndex).offset = committedOffset;
  }
  const throttleMillis = viewOf<'OffsetCommitResponse'>(response)?.throttleTimeMs ?? 0;
  const kind = request?.plan.apiKey === OFFSET_COMMIT ? 'commit' : 'txn-commit';
  return withoutRecords({
    kind,
    group: say.group(body.groupId),
    throttleMillis,
    partitions,
    isConfirmed: response?.error === null,
    share: null,
  });
}

/** A member gets whole batches, but only the records that it acquired are its own (KIP-932). Their offsets follow the batches. */
function shareFetched(transfer: Transfer, decoded: DecodedExchange, say: NameFormatter): Transfer {
  const request = viewOf<'ShareFetchRequest'>(decoded.request);
  const response = viewOf<'ShareFetchResponse'>(decoded.response);
  const transfers = shareTransfersOf(request, response);
  if (response === null)
    for (const entry of transfer.partitions.all)
      if (entry.bytes > 0) Object.assign(entry, { records: 0, first: -1, next: -1, isUncounted: true });
  for (const { topicId, partition, acquired } of transfers) {
    if (acquired === null) continue;
    const entry = transfer.partitions.ensure(say.topic(topicId, true), partition);
    entry.records = Math.min(entry.records, sumOf(acquired, sizeOf));
    entry.first = acquired[0]?.first ?? -1;
    entry.next = acquired.at(-1)?.next ?? -1;
  }
  return { ...transfer, group: request?.groupId ? say.group(request.groupId) : '', share: new ShareActivity(transfers, request) };
}

function acknowledged(decoded: DecodedExchange, say: NameFormatter): Transfer | null {
  const request = viewOf<'ShareAcknowledgeRequest'>(decoded.request);
  const response = viewOf<'ShareAcknowledgeResponse'>(decoded.response);
  if (request === null) return null;
  const transfers = shareTransfersOf(request, response);
  const partitions = new Partitions();
  for (const { topicId, partition } of transfers) partitions.ensure(say.topic(topicId, true), partition);
  return withoutRecords({
    kind: 'acknowledge',
    group: request.groupId ? say.group(request.groupId) : '',
    throttleMillis: response?.throttleTimeMs ?? 0,
    partitions,
    isConfirmed: response !== null,
    share: new ShareActivity(transfers, request),
  });
}

/** The members are in the same order as for Produce and Fetch, so that all transfers have one shape in V8. */
function withoutRecords(own: Pick<Transfer, 'kind' | 'group' | 'throttleMillis' | 'partitions' | 'isConfirmed' | 'share'>): Transfer {
  const { kind, group, throttleMillis, partitions, isConfirmed, share } = own;
  return {
    kind,
    age: null,
    group,
    settings: '',
    mark: '',
    waitMillis: 0,
    throttleMillis,
    newSessions: 0,
    partitions,
    isConfirmed,
    overlap: null,
    isRefetch: false,
    refetched: 0,
    batching: null,
    share,
    errors: null,
  };
}
