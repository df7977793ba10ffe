import type { StructValue } from '../../src/protocol/decode/values.ts';
import { encodeFrame } from '../../src/protocol/encode/encode.ts';
import { WireWriter } from '../../src/protocol/encode/wire-writer.ts';
import { messages } from '../../src/protocol/schema/generated/messages.ts';
import { Schemas } from '../../src/protocol/schema/schemas.ts';
import { configsOf, type Described } from './configs.ts';
import type { Random } from './random.ts';

export const Api = { produce: 0, fetch: 1, offsetCommit: 8, heartbeat: 12, syncGroup: 14, apiVersions: 18, describeConfigs: 32 } as const;
const CLIENT_ID = 'billing-service-7';
const RECORD_BYTES = 400;
const FIXED_SYNC_REQUEST_BYTES = 38;
const FIXED_SYNC_RESPONSE_BYTES = 18;

/** The frames of a request and its response. Their correlation ids are set before each use. */
export interface ExchangeFrames {
  readonly request: Uint8Array;
  readonly response: Uint8Array;
}

export interface LogPosition {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

export interface PartitionRead extends Omit<LogPosition, 'topic'> {
  /** The batches, in base64. */
  readonly records: string;
}

/** Builds realistic request and response frames with this project's schema-based encoder. */
export class FrameMaker {
  readonly #random: Random;
  readonly #schemas = new Schemas();

  constructor(random: Random) {
    this.#random = random;
    this.#schemas.add(messages);
  }

  /** A Produce v7 exchange whose request has one record batch of about `bytes` bytes. */
  produce(bytes: number): ExchangeFrames {
    return this.produceAt({ topic: 'payments', partition: this.#random.below(12), offset: 1_000_000 }, this.#batch(bytes));
  }

  /** A Produce v7 exchange that writes these batches, which are in base64. */
  produceAt({ topic, partition, offset }: LogPosition, records: string): ExchangeFrames {
    const partitionData = [{ index: partition, records }];
    const answered = { index: partition, errorCode: 0, baseOffset: offset, logAppendTimeMs: -1, logStartOffset: 0 };
    return this.exchange(
      Api.produce,
      7,
      { transactionalId: null, acks: -1, timeoutMs: 30_000, topicData: [{ name: topic, partitionData }] },
      { responses: [{ name: topic, partitionResponses: [answered] }], throttleTimeMs: 0 },
    );
  }

  /** A Fetch v11 exchange whose response has one record batch of about `bytes` bytes. */
  fetch(bytes: number): ExchangeFrames {
    return this.fetchAt('payments', [{ partition: 3, offset: 1_000_000, records: this.#batch(bytes) }]);
  }

  /** A Fetch v11 exchange without a session. */
  fetchAt(topic: string, reads: readonly PartitionRead[]): ExchangeFrames {
    const settings = { currentLeaderEpoch: 5, logStartOffset: -1, partitionMaxBytes: 1 << 20 };
    const asked = reads.map(({ partition, offset }) => ({ partition, fetchOffset: offset, ...settings }));
    const log = { errorCode: 0, highWatermark: 2_000_000, lastStableOffset: 2_000_000, logStartOffset: 0, preferredReadReplica: -1 };
    const returned = reads.map(({ partition, records }) => ({ partitionIndex: partition, ...log, abortedTransactions: null, records }));
    return this.exchange(
      Api.fetch,
      11,
      {
        ...{ replicaId: -1, maxWaitMs: 500, minBytes: 1, maxBytes: 50 << 20, isolationLevel: 0, sessionId: 0, sessionEpoch: -1 },
        ...{ topics: [{ topic, partitions: asked }], forgottenTopicsData: [], rackId: '' },
      },
      {
        ...{ throttleTimeMs: 0, errorCode: 0, sessionId: 0 },
        responses: [{ topic, partitions: returned }],
      },
    );
  }

  /** A SyncGroup v3 exchange whose request and response are each about `bytes` bytes long. */
  syncGroup(bytes: number): ExchangeFrames {
    const member = { generationId: 12, memberId: 'consumer-1', groupInstanceId: null, assignments: [] };
    return this.exchange(
      Api.syncGroup,
      3,
      { groupId: 'g'.repeat(bytes - FIXED_SYNC_REQUEST_BYTES - CLIENT_ID.length), ...member },
      { throttleTimeMs: 0, errorCode: 0, assignment: Buffer.alloc(bytes - FIXED_SYNC_RESPONSE_BYTES).toString('base64') },
    );
  }

  /** An ApiVersions v3 exchange. */
  apiVersions(): ExchangeFrames {
    const apiKeys = Array.from({ length: 60 }, (_, apiKey) => ({ apiKey, minVersion: 0, maxVersion: 9 }));
    const request = { clientSoftwareName: 'apache-kafka-java', clientSoftwareVersion: '4.1.0' };
    return this.exchange(Api.apiVersions, 3, request, { errorCode: 0, apiKeys, throttleTimeMs: 0 });
  }

  /** A DescribeConfigs exchange for all keys, with synonyms and documentation if the version supports them. */
  describeConfigs(version: number, resources: readonly Described[]): ExchangeFrames {
    const asked = resources.map(({ resourceType, resourceName }) => ({ resourceType, resourceName, configurationKeys: null }));
    const results = resources.map((resource) => ({
      ...{ errorCode: 0, errorMessage: '', ...resource },
      configs: configsOf(resource, this.#random),
    }));
    return this.exchange(
      Api.describeConfigs,
      version,
      { resources: asked, includeSynonyms: true, includeDocumentation: true },
      { throttleTimeMs: 0, results },
    );
  }

  exchange(apiKey: number, version: number, request: StructValue, response: StructValue): ExchangeFrames {
    return { request: this.#frame(apiKey, version, 'request', request), response: this.#frame(apiKey, version, 'response', response) };
  }

  #frame(apiKey: number, version: number, side: 'request' | 'response', body: StructValue): Uint8Array {
    const plan = this.#schemas.plan(apiKey, version, side);
    if (plan === null) throw new Error(`no schema for the ${side} of API ${apiKey} version ${version}`);
    return encodeFrame(plan, { correlationId: 0, clientId: CLIENT_ID }, body);
  }

  /** Builds a record batch with magic 2, in base64, with a CRC of 0. The values are repetitive JSON, like typical real values. */
  #batch(bytes: number): string {
    const count = Math.max(1, Math.round(bytes / RECORD_BYTES));
    const records = new WireWriter();
    for (let i = 0; i < count; i++) this.#record(records, i);
    const content = records.take();
    const batch = new WireWriter();
    batch.int64(0n);
    batch.int32(content.length + 49);
    batch.int32(5);
    batch.int8(2);
    batch.int32(0);
    batch.int16(0);
    batch.int32(count - 1);
    batch.int64(1_795_910_400_000n);
    batch.int64(1_795_910_400_000n);
    batch.int64(-1n);
    batch.int16(-1);
    batch.int32(-1);
    batch.int32(count);
    batch.bytes(content);
    return Buffer.from(batch.take()).toString('base64');
  }

  #record(out: WireWriter, offset: number): void {
    const random = this.#random;
    const value = Buffer.from(
      JSON.stringify({
        ...{ event: 'payment-authorized', account: random.below(1e9), amount: random.below(1e6) / 100, currency: 'EUR' },
        ...{
          merchant: `merchant-${random.below(5000)}`,
          trace: Array.from({ length: 20 }, () => random.below(2 ** 32).toString(16)).join(''),
        },
        ...{ status: 'pending', attempts: random.below(4), source: 'checkout', terminal: random.below(1e6), note: '' },
      }),
    );
    const record = new WireWriter();
    record.int8(0);
    record.varint(0);
    record.varint(2 * offset);
    record.varint(1);
    record.varint(2 * value.length);
    record.bytes(value);
    record.varint(0);
    const content = record.take();
    out.varint(2 * content.length);
    out.bytes(content);
  }
}

/** Sets the correlation ids of both frames. */
export function setCorrelationId({ request, response }: ExchangeFrames, id: number): void {
  new DataView(request.buffer, request.byteOffset).setInt32(8, id);
  new DataView(response.buffer, response.byteOffset).setInt32(4, id);
}
