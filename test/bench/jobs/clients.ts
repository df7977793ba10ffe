// The exchanges of single clients, in API versions that tshark 4.0 decodes.

import { range } from '../../helpers/group-lab.ts';
import { recordBatch } from '../../helpers/record-batch.ts';
import { configsOf, ResourceType } from '../configs.ts';
import { Api, type ExchangeFrames, FrameMaker, type LogPosition } from '../exchange-frames.ts';
import { Random } from '../random.ts';

/** Every capture that is made here has this topic. */
export const TOPIC = 'orders';
/** The key of the header that every record has. */
export const HEADER = 'source';

const WORDS = ['billing', 'search', 'audit', 'stock', 'clicks', 'fraud', 'mail', 'ledger', 'geo', 'cart'];
/** Most topics of a cluster have one of a few lists of configs. */
const CONFIG_LISTS = 30;
/** tshark 4.4 and 4.6 misread the synonyms of version 4. */
const DESCRIBE_CONFIGS_VERSION = 2;
const RECORD_POOL = 200;
const FIRST_MILLIS = 1_795_910_400_000;
const HEARTBEAT_EVERY = 5;
const COMMIT_EVERY = 10;
/** Of one consumer. */
const MAX_PARTITIONS = 8;
const GENERATION = 7;

type Member = { readonly groupId: string; readonly memberId: string; readonly groupInstanceId: null };

export class Clients {
  readonly #random: Random;
  readonly #maker: FrameMaker;
  readonly #records: Parameters<typeof recordBatch>[2];

  constructor(random: Random) {
    this.#random = random;
    this.#maker = new FrameMaker(random);
    this.#records = range(RECORD_POOL).map(() => this.#record());
  }

  /** A UI that polls all configs of its topics with their synonyms, one topic in each request. */
  poller(topics: number, exchanges: number): ExchangeFrames[] {
    const poll = range(topics).map((index) => this.#describeConfigs(index === 0 ? TOPIC : `${this.#random.pick(WORDS)}.v${index}`));
    return range(Math.ceil(exchanges / topics)).flatMap(() => poll);
  }

  /** A producer if `index` is even, and a consumer if it is odd. Its batches have `records` records on average. */
  application(index: number, exchanges: number, records: number): ExchangeFrames[] {
    const topic = index < 2 ? TOPIC : `${this.#random.pick(WORDS)}.events`;
    return index % 2 === 0 ? this.#producer(topic, index, exchanges, records) : this.#consumer(topic, index, exchanges, records);
  }

  #producer(topic: string, partition: number, exchanges: number, records: number): ExchangeFrames[] {
    let nextOffset = this.#random.below(1e6);

    return range(exchanges).map(() => {
      const offset = nextOffset;
      const batch = this.#batch(records);
      nextOffset += batch.length;
      return this.#maker.produceAt({ topic, partition, offset }, recordBatch(0, FIRST_MILLIS, batch));
    });
  }

  /** A member of a group. Each Fetch asks for all its partitions, and gets a batch from one. */
  #consumer(topic: string, index: number, exchanges: number, records: number): ExchangeFrames[] {
    const random = this.#random;
    const member = { groupId: `${topic}-readers`, memberId: `consumer-${index}`, groupInstanceId: null };
    const partitions = range(1 + random.below(MAX_PARTITIONS)).map((each) => MAX_PARTITIONS * index + each);
    const positions = partitions.map((partition) => ({ partition, offset: random.below(1e6) }));

    return range(exchanges).map((turn) => {
      if (turn % COMMIT_EVERY === COMMIT_EVERY - 1) return this.#commit(member, topic, positions);
      if (turn % HEARTBEAT_EVERY === HEARTBEAT_EVERY - 2) return this.#heartbeat(member);

      const advancing = random.pick(positions);
      const batch = this.#batch(records);
      const reads = positions.map((each) => ({
        ...each,
        records: each === advancing ? recordBatch(each.offset, FIRST_MILLIS, batch) : '',
      }));
      advancing.offset += batch.length;
      return this.#maker.fetchAt(topic, reads);
    });
  }

  #batch(meanRecords: number) {
    return range(1 + this.#random.below(2 * meanRecords - 1)).map(() => this.#random.pick(this.#records));
  }

  #describeConfigs(resourceName: string): ExchangeFrames {
    const topic = { resourceType: ResourceType.topic, resourceName };
    const configs = configsOf(topic, new Random(this.#random.below(CONFIG_LISTS)));
    const request = { resources: [{ ...topic, configurationKeys: null }], includeSynonyms: true };
    const response = { throttleTimeMs: 0, results: [{ errorCode: 0, errorMessage: '', ...topic, configs }] };
    return this.#maker.exchange(Api.describeConfigs, DESCRIBE_CONFIGS_VERSION, request, response);
  }

  #heartbeat(member: Member): ExchangeFrames {
    return this.#maker.exchange(Api.heartbeat, 3, { ...member, generationId: GENERATION }, { throttleTimeMs: 0, errorCode: 0 });
  }

  #commit(member: Member, name: string, positions: readonly Omit<LogPosition, 'topic'>[]): ExchangeFrames {
    const committed = positions.map(({ partition, offset }) => ({
      partitionIndex: partition,
      committedOffset: offset,
      committedLeaderEpoch: 5,
      committedMetadata: '',
    }));
    const accepted = positions.map(({ partition }) => ({ partitionIndex: partition, errorCode: 0 }));

    const request = { ...member, generationIdOrMemberEpoch: GENERATION, topics: [{ name, partitions: committed }] };
    return this.#maker.exchange(Api.offsetCommit, 7, request, { throttleTimeMs: 0, topics: [{ name, partitions: accepted }] });
  }

  /** About 170 bytes: a key, a JSON value and a header. */
  #record() {
    const random = this.#random;
    const trace = range(12).map(() => random.below(2 ** 32).toString(16));
    return {
      key: Buffer.from(`account-${random.below(1e5)}`),
      value: Buffer.from(JSON.stringify({ event: 'paid', amount: random.below(1e6) / 100, trace: trace.join('') })),
      headers: [{ key: Buffer.from(HEADER), value: Buffer.from(random.pick(WORDS)) }],
    };
  }
}
