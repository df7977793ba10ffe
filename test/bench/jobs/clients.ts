// The exchanges of single clients, in API versions that tshark 4.0 decodes.

import { range } from '../../helpers/group-lab.ts';
import { recordBatch } from '../../helpers/record-batch.ts';
import { configsOf, ResourceType } from '../configs.ts';
import { Api, type ExchangeFrames, FrameMaker } from '../exchange-frames.ts';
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

  /** A producer if `index` is even, and a consumer with heartbeats if it is odd. Its batches have `records` records on average. */
  application(index: number, exchanges: number, records: number): ExchangeFrames[] {
    const random = this.#random;
    const topic = index < 2 ? TOPIC : `${random.pick(WORDS)}.events`;
    let nextOffset = random.below(1e6);

    return range(exchanges).map((turn) => {
      if (index % 2 === 1 && turn % HEARTBEAT_EVERY === HEARTBEAT_EVERY - 1) return this.#heartbeat(topic, index);

      const offset = nextOffset;
      const batch = range(1 + random.below(2 * records - 1)).map(() => random.pick(this.#records));
      nextOffset += batch.length;
      if (index % 2 === 0) return this.#maker.produceAt({ topic, partition: index, offset }, recordBatch(0, FIRST_MILLIS, batch));
      return this.#maker.fetchAt({ topic, partition: index, offset }, recordBatch(offset, FIRST_MILLIS, batch));
    });
  }

  #describeConfigs(resourceName: string): ExchangeFrames {
    const topic = { resourceType: ResourceType.topic, resourceName };
    const configs = configsOf(topic, new Random(this.#random.below(CONFIG_LISTS)));
    const request = { resources: [{ ...topic, configurationKeys: null }], includeSynonyms: true };
    const response = { throttleTimeMs: 0, results: [{ errorCode: 0, errorMessage: '', ...topic, configs }] };
    return this.#maker.exchange(Api.describeConfigs, DESCRIBE_CONFIGS_VERSION, request, response);
  }

  #heartbeat(topic: string, index: number): ExchangeFrames {
    const request = { groupId: `${topic}-readers`, generationId: 7, memberId: `consumer-${index}`, groupInstanceId: null };
    return this.#maker.exchange(Api.heartbeat, 3, request, { throttleTimeMs: 0, errorCode: 0 });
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
