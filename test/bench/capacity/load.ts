import { changed, embedded, heartbeat, int32, join, sync, topicList } from '../../helpers/group-lab.ts';
import { describeAll, frame, type ScriptedExchange } from '../../helpers/lab.ts';
import { batch, commit, fetchExchange, produce } from '../../helpers/traffic-lab.ts';
import { type ExchangeFrames, setCorrelationId } from '../exchange-frames.ts';
import type { SegmentSink } from '../packet-file.ts';
import { type Steps, TcpPair } from '../tcp-pair.ts';

export const BROKER_PORT = 9092;
const BROKER = { address: 0x0a_00_00_02, port: BROKER_PORT };
const FIRST_CLIENT = 0x0a_01_00_01;
const FIRST_PORT = 32_768;
const SEGMENT_BYTES = 1448;
/** A producer, a follower, and a consumer with a second connection to its coordinator. */
const CONNECTIONS_PER_TOPIC = 4;
const MAX_BATCH_RECORDS = 16;
const VALUE_BYTES = 80;
/** How many batches are written for each of these requests. */
const BATCHES_PER_HEARTBEAT = 6;
const BATCHES_PER_COMMIT = 10;
const BATCHES_PER_DESCRIBE = 300;
/** Long enough that no Fetch is overdue, however many topics take turns. */
const FETCH_WAIT_MILLIS = 30_000;
/** Placeholders in encoded frames for a batch's first offset, and for the offset after it. No other eight bytes are the same. */
const START = 0x11_22_33_44_55_66;
const END = 0x11_22_33_44_55_77;

/**
 * The traffic of a healthy broker, in the proportions of a real one: 61 % Fetch, 30 % Produce, 5 % Heartbeat, 3 % OffsetCommit, and one
 * DescribeConfigs in a thousand. Each topic has a producer, a follower and a consumer group, and its offsets advance. The frames are
 * encoded once and then only patched, which leaves the processors to the command that is measured.
 */
export class Load {
  readonly #topics: readonly Topic[];
  readonly #admin: Client;
  readonly #describe = new Template(describeAll(0, 'topic:events-0', [{ key: 'retention.ms', value: '604800000' }]), 'admin');
  readonly #sent = { requests: 0 };
  #batches = 0;

  constructor(sink: SegmentSink, connections: number) {
    const connect = (host: number, port: number) => {
      const client = { address: FIRST_CLIENT + host, port: FIRST_PORT + port };
      // Distinct sequence numbers, or the connections would look like copies of one another.
      const firstSeq = Math.imul(host * FIRST_PORT + port, 0x9e_37_79_b1) >>> 0;
      return new Client(new TcpPair(sink, client, BROKER, [firstSeq, ~firstSeq >>> 0], SEGMENT_BYTES), this.#sent);
    };
    this.#topics = Array.from({ length: Math.ceil(connections / CONNECTIONS_PER_TOPIC) }, (_, index) => new Topic(index, connect));
    this.#admin = connect(0, this.#topics.length);
  }

  get requests(): number {
    return this.#sent.requests;
  }

  /** Sends the few requests that one batch of the next topic causes. */
  step(): void {
    this.#topics[this.#batches % this.#topics.length]?.writeBatch();
    if (++this.#batches % BATCHES_PER_DESCRIBE === 0) this.#admin.exchange(this.#describe);
  }
}

class Topic {
  readonly #producer: Client;
  readonly #follower: Client;
  readonly #consumer: Client;
  readonly #coordinator: Client;
  readonly #frames: ReturnType<typeof templatesOf>;
  readonly #batchRecords: number;
  #batches = 0;

  constructor(index: number, connect: (host: number, port: number) => Client) {
    this.#follower = connect(0, index);
    this.#producer = connect(1 + 2 * index, 0);
    this.#consumer = connect(2 + 2 * index, 0);
    this.#coordinator = connect(2 + 2 * index, 1);
    this.#batchRecords = 1 + (index % MAX_BATCH_RECORDS);
    this.#frames = templatesOf(index, this.#batchRecords);
  }

  writeBatch(): void {
    if (this.#batches === 0) this.#start();
    const { produce, replicate, fetch, heartbeat, commit } = this.#frames;
    const start = this.#batches++ * this.#batchRecords;
    const end = start + this.#batchRecords;

    this.#producer.request(produce);
    this.#follower.response(replicate.at(start, end));
    this.#follower.request(replicate);
    this.#producer.response(produce.at(start, end));
    this.#consumer.response(fetch.at(start, end));
    this.#consumer.request(fetch);

    if (this.#batches % BATCHES_PER_HEARTBEAT === 0) this.#coordinator.exchange(heartbeat);
    if (this.#batches % BATCHES_PER_COMMIT === 0) this.#coordinator.exchange(commit.at(start, end));
  }

  #start(): void {
    const { join, sync, replicate, fetch } = this.#frames;
    this.#coordinator.exchange(join);
    this.#coordinator.exchange(sync);
    this.#follower.request(replicate.at(0, 0));
    this.#consumer.request(fetch.at(0, 0));
  }
}

function templatesOf(index: number, batchRecords: number) {
  const topic = `events-${index}`;
  const place = `${topic}-0`;
  const groupId = `group-${index}`;
  const records = (offset: number) => [batch(batchRecords, { offset, valueBytes: VALUE_BYTES })];
  const fetch = (replicaId: number, highWatermark: number) =>
    fetchExchange(
      0,
      { [place]: { fetchOffset: END } },
      { [place]: { highWatermark, records: records(START) } },
      { fields: { replicaId, maxWaitMs: FETCH_WAIT_MILLIS } },
    );
  const ofMember = (scripted: ScriptedExchange) => new Template(changed(scripted, { groupId }), `reader-${index}`);
  const subscription = topicList(topic);

  return {
    produce: new Template(produce(0, { [place]: { records: records(0), baseOffset: START } }), `writer-${index}`),
    replicate: new Template(fetch(2, START), `broker-2-fetcher-${index}`),
    fetch: new Template(fetch(-1, END), `reader-${index}`),
    join: ofMember(changed(join(0, 1), { protocols: [{ name: 'range', metadata: embedded(subscription) }] })),
    sync: ofMember(changed(sync(0, 'member-1', [0]), {}, { assignment: embedded(subscription + int32(1) + int32(0)) })),
    heartbeat: ofMember(heartbeat(0)),
    commit: ofMember(commit(0, groupId, { [place]: { committedOffset: END } })),
  };
}

/** An encoded exchange whose offsets can be changed in place. */
class Template implements ExchangeFrames {
  readonly request: Buffer;
  readonly response: Buffer;
  readonly #starts: readonly Buffer[];
  readonly #ends: readonly Buffer[];

  constructor({ api, version, request, response }: ScriptedExchange, clientId: string) {
    this.request = Buffer.from(frame(api, version, 'request', { correlationId: 0, clientId }, request));
    this.response = Buffer.from(frame(api, version, 'response', { correlationId: 0 }, response ?? {}));
    this.#starts = this.#fieldsWith(START);
    this.#ends = this.#fieldsWith(END);
  }

  /** Sets the offsets to those of the batch `[start, end)`. */
  at(start: number, end: number): this {
    for (const field of this.#starts) field.writeUIntBE(start, 2, 6);
    for (const field of this.#ends) field.writeUIntBE(end, 2, 6);
    return this;
  }

  #fieldsWith(placeholder: number): Buffer[] {
    const wanted = Buffer.alloc(8);
    wanted.writeBigInt64BE(BigInt(placeholder));
    const fields: Buffer[] = [];
    for (const bytes of [this.request, this.response]) {
      for (let at = bytes.indexOf(wanted); at >= 0; at = bytes.indexOf(wanted, at + 8)) fields.push(bytes.subarray(at, at + 8));
    }
    return fields;
  }
}

/** A connection with one request in flight. It opens with its first request, and each message is acknowledged by a packet of its own. */
class Client {
  readonly #pair: TcpPair;
  readonly #sent: { requests: number };
  #correlationId = 0;

  constructor(pair: TcpPair, sent: { requests: number }) {
    this.#pair = pair;
    this.#sent = sent;
  }

  exchange(frames: ExchangeFrames): void {
    this.request(frames);
    this.response(frames);
  }

  request(frames: ExchangeFrames): void {
    if (this.#correlationId === 0) withoutPauses(this.#pair.open());
    setCorrelationId(frames, ++this.#correlationId);
    withoutPauses(this.#pair.send(0, frames.request));
    this.#pair.acknowledge(1);
    this.#sent.requests++;
  }

  response(frames: ExchangeFrames): void {
    setCorrelationId(frames, this.#correlationId);
    withoutPauses(this.#pair.send(1, frames.response));
    this.#pair.acknowledge(0);
  }
}

function withoutPauses(steps: Steps): void {
  while (!steps.next().done);
}
