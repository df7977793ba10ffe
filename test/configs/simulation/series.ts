import { type Edit, EMPTY_CLUSTER, exists, INVALID_VALUE, type Read, type State, stateAfter, type Write } from './cluster.ts';
import {
  ALL_BROKERS,
  type BrokerId,
  brokersOf,
  isTopic,
  keysOf,
  ownLevel,
  RETENTION_HOURS,
  RETENTION_MS,
  type Setting,
  settingOf,
  TOPICS,
  WRITABLE_SETTINGS,
} from './keys.ts';

/** One request, on a connection of its own. */
export interface Step {
  /** Seconds from the start of the capture. */
  readonly at: number;
  /** Each write has a client id of its own, so a wrong author is never right by chance. */
  readonly clientId: string;
  readonly broker: BrokerId;
  readonly request: Read | Write;
  readonly version: number;
  /** What the capture lacks of this step. */
  readonly missing: 'nothing' | 'connection' | 'request' | 'response';
  /** Broker 2 applies no metadata during this step, and so answers from an earlier state. */
  readonly isDelayed: boolean;
  /** The broker answers this read while it applies the write of the previous step. */
  readonly isHalfApplied?: boolean;
}

export interface Series {
  /** The writes before the capture starts. */
  readonly past: readonly Write[];
  readonly steps: readonly Step[];
}

/** What can go wrong, besides writes that bypass the capture. Only the simulation can do this. */
export interface Disturbances {
  readonly losesPackets?: boolean;
  readonly delaysBroker?: boolean;
}

const VERSIONS = {
  DescribeConfigs: [1, 2, 4, 4],
  IncrementalAlterConfigs: [0, 1],
  AlterConfigs: [0, 2],
  CreateTopics: [4, 7, 7],
  DeleteTopics: [4],
};
const MAX_DELAYED_STEPS = 5;

/** A random series. Odd seeds hide some writes from the capture. Every third seed has seconds between its steps, and the others minutes. */
export function seriesOf(seed: number, { losesPackets = false, delaysBroker = false }: Disturbances = {}): Series {
  const random = new Random(seed);
  const client = new RandomClient(random);
  const past = [
    ...TOPICS.slice(0, 2).map((topic) => client.write('CreateTopics', topic)),
    ...[ALL_BROKERS, 'broker:1', 'broker:2'].filter(() => random.chance(0.3)).map((resource) => client.write('AlterConfigs', resource)),
  ];
  const steps: Step[] = [];
  let [at, delayedSteps] = [0, 0];
  for (let left = random.between(25, 40); left > 0; left--) {
    const request = client.next();
    const isRead = request.api === 'DescribeConfigs';
    const isHidden = !isRead && seed % 2 === 1 && random.chance(0.3);
    const isLost = losesPackets && random.chance(0.15);
    at += delayedSteps > 0 || seed % 3 === 0 ? random.between(2, 10) : random.between(70, 300);
    if (delayedSteps > 0) delayedSteps--;
    if (delaysBroker && !isRead && steps.at(-1)?.isDelayed !== true && random.chance(0.4))
      delayedSteps = random.between(2, MAX_DELAYED_STEPS);
    steps.push({
      at,
      clientId: isRead ? random.pick(['exporter', 'console']) : `writer-${steps.length}`,
      broker: random.pick(brokersOf(isRead ? (request.resources[0] as string) : request.resource)),
      request,
      version: random.pick(VERSIONS[request.api]),
      missing: isHidden ? 'connection' : isLost ? random.pick(['request', 'response'] as const) : 'nothing',
      isDelayed: delayedSteps > 0,
    });
  }
  return { past, steps };
}

/**
 * The series with a client that polls around each write to the brokers: before it, while the broker applies it, and after it. That
 * client asks for synonyms in every second series.
 */
export function withHalfAppliedReads({ past, steps }: Series, seed: number): Series {
  const random = new Random(seed);
  const includeSynonyms = random.chance(0.5);
  let addedSeconds = 0;

  const polledSteps = steps.flatMap((step): Step[] => {
    const { request } = step;
    const at = step.at + addedSeconds;
    if (request.api === 'DescribeConfigs' || isTopic(request.resource)) return [{ ...step, at }];

    const broker = random.pick(brokersOf(request.resource));
    const resources = [random.pick([...TOPICS.slice(0, 2), `broker:${broker}`])];
    const read = { api: 'DescribeConfigs', resources, keys: null, includeSynonyms } as const;
    const poll = { clientId: 'poller', broker, request: read, version: 4, missing: 'nothing', isDelayed: false } as const;
    addedSeconds += 3;
    return [
      { ...poll, at },
      { ...step, at: at + 1 },
      { ...poll, at: at + 2, isHalfApplied: true },
      { ...poll, at: at + 3 },
    ];
  });
  return { past, steps: polledSteps };
}

/** The seeds that an environment variable asks for: a list such as `7,12`, or `fresh:30` for that many random ones. */
export function seedsFromEnvironment(variable = 'CONFIG_SEEDS'): number[] | null {
  const wanted = process.env[variable];
  if (!wanted) return null;
  if (!/^(fresh:\d+|\d+(,\d+)*)$/.test(wanted)) throw new Error(`${variable} must be like 7,12 or fresh:30, not ${wanted}`);
  if (!wanted.startsWith('fresh:')) return wanted.split(',').map(Number);
  const first = Math.floor(Math.random() * 1e9);
  return Array.from({ length: Number(wanted.slice('fresh:'.length)) }, (_, index) => first + index);
}

export function requestText(request: Read | Write): string {
  if (request.api === 'DescribeConfigs')
    return `${request.api} ${request.resources} ${request.keys ?? 'all keys'}${request.includeSynonyms ? ' with synonyms' : ''}`;
  const edits = request.edits.map(({ operation, key, value }) => `${operation} ${key}${value === null ? '' : `=${value}`}`);
  return `${request.api} ${request.resource} ${edits.join('; ')}${request.validateOnly ? ' (validate only)' : ''}`;
}

/** Chooses requests for a few settings, so that they often meet. It follows the cluster's state to make most of them matter. */
class RandomClient {
  readonly #random: Random;
  readonly #settings: readonly Setting[];
  #state: State = EMPTY_CLUSTER;

  constructor(random: Random) {
    this.#random = random;
    const inherited = WRITABLE_SETTINGS.filter(({ topicKey, brokerKey }) => topicKey && brokerKey);
    this.#settings = [...new Set([random.pick(inherited), random.pick(WRITABLE_SETTINGS)])];
  }

  next(): Read | Write {
    const random = this.#random;
    const topics = this.#state.topics.size === 0 || random.chance(0.05) ? TOPICS : [...this.#state.topics];
    const resource = random.pick(random.chance(0.5) ? topics : [ALL_BROKERS, ALL_BROKERS, 'broker:1', 'broker:2']);
    if (random.chance(0.5)) return this.#read(resource);
    if (random.chance(0.82)) return this.write(random.chance(0.8) ? 'IncrementalAlterConfigs' : 'AlterConfigs', resource);
    const topic = random.pick(TOPICS);
    return this.write(exists(this.#state, topic) && random.chance(0.7) ? 'DeleteTopics' : 'CreateTopics', topic);
  }

  #read(resource: string): Read {
    const random = this.#random;
    const keys = keysOf(resource, this.#settings).filter((_, index) => index === 0 || random.chance(0.6));
    return {
      api: 'DescribeConfigs',
      resources: isTopic(resource) && random.chance(0.3) ? TOPICS : [resource],
      keys: random.chance(0.6) ? null : keys,
      includeSynonyms: random.chance(0.5),
    };
  }

  write(api: Write['api'], resource: string): Write {
    const random = this.#random;
    const keys = keysOf(resource, this.#settings);
    const counts = { DeleteTopics: [0], CreateTopics: [0, 1, 2], AlterConfigs: [0, 1, 1, 2], IncrementalAlterConfigs: [1, 1, 2] }[api];
    const chosen = new Set(Array.from({ length: random.pick(counts) }, () => random.pick(keys)));
    const edits = [...chosen].map((key) => this.#edit(resource, key, api === 'IncrementalAlterConfigs'));
    const write = { api, resource, edits, validateOnly: api !== 'DeleteTopics' && random.chance(0.08) };
    this.#state = stateAfter(this.#state, write);
    return write;
  }

  #edit(resource: string, key: string, isIncremental: boolean): Edit {
    const random = this.#random;
    const { values, isList } = settingOf({ resource, key });
    const isSet = this.#state.values.has(ownLevel({ resource, key }).id);
    const value = random.pick(values);
    if (random.chance(0.06))
      return key === RETENTION_MS
        ? { key: RETENTION_HOURS, operation: 'SET', value: '48' }
        : { key, operation: 'SET', value: INVALID_VALUE };
    if (isIncremental && random.chance(isSet ? 0.4 : 0.1)) return { key, operation: 'DELETE', value: null };
    if (isIncremental && isList && random.chance(0.5))
      return { key, operation: random.pick(['APPEND', 'SUBTRACT'] as const), value: random.pick(value.split(',')) };
    return { key, operation: 'SET', value };
  }
}

/** The Mulberry32 generator. */
export class Random {
  #state: number;

  constructor(seed: number) {
    this.#state = seed;
  }

  #fraction(): number {
    this.#state = (this.#state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(this.#state ^ (this.#state >>> 15), this.#state | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  }

  chance(probability: number): boolean {
    return this.#fraction() < probability;
  }

  between(least: number, most: number): number {
    return least + Math.floor(this.#fraction() * (most - least + 1));
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[this.between(0, items.length - 1)] as Item;
  }
}
