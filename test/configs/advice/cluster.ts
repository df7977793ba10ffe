// A cluster of three brokers with one config on all its levels. None of this comes from the product's own rules.

import type { Config } from '../../helpers/lab.ts';
import { Source } from '../simulation/keys.ts';

export const BROKERS = [1, 2, 3] as const;
export const ALL_BROKERS = 'broker:';
/** No history gives the last topic an override, so it always shows what the brokers' levels have. */
export const TOPICS = ['topic:orders', 'topic:emails', 'topic:audit'] as const;

/** A config whose value decides how well records are kept. */
export interface Setting {
  readonly topicKey: string;
  readonly brokerKey: string;
  /** The code of the finding on a change for the worse. */
  readonly code: string;
  /** The value in the brokers' files, and two values to which it is changed. */
  readonly values: Readonly<Record<'file' | 'high' | 'low', string>>;
  /** Higher is safer. */
  readonly safetyOf: (value: string) => number;
}

export const SETTINGS = {
  retention: {
    topicKey: 'retention.ms',
    brokerKey: 'log.retention.ms',
    code: 'retention-cut',
    values: { file: '259200000', high: '2592000000', low: '60000' },
    safetyOf: Number,
  },
  replicas: {
    topicKey: 'min.insync.replicas',
    brokerKey: 'min.insync.replicas',
    code: 'safety-lowered',
    values: { file: '2', high: '3', low: '1' },
    safetyOf: Number,
  },
  policy: {
    topicKey: 'cleanup.policy',
    brokerKey: 'log.cleanup.policy',
    code: 'safety-lowered',
    values: { file: 'compact', high: 'compact', low: 'compact,delete' },
    safetyOf: (value) => (value.includes('delete') ? 0 : 1),
  },
  emptyPolicy: {
    topicKey: 'cleanup.policy',
    brokerKey: 'log.cleanup.policy',
    code: 'safety-lowered',
    // Without any policy, records are kept for ever.
    values: { file: '', high: '', low: 'delete' },
    safetyOf: (value) => (value === '' ? 1 : 0),
  },
} as const satisfies Record<string, Setting>;

/** A request that sets the value of a resource, such as `topic:orders` or `broker:1`, or deletes it. */
export interface Edit {
  readonly resource: string;
  readonly value: string | null;
}

/** Where a value takes effect: in the replicas of one topic on one broker. */
export interface Replica {
  readonly topic: string;
  readonly broker: number;
}

export const REPLICAS: readonly Replica[] = TOPICS.flatMap((topic) => BROKERS.map((broker) => ({ topic, broker })));

export const keyOf = ({ topicKey, brokerKey }: Setting, resource: string) => (resource.startsWith('topic:') ? topicKey : brokerKey);

/** The state of the cluster at one moment. */
export class Cluster {
  readonly #setting: Setting;
  readonly #overrides: ReadonlyMap<string, string | null>;

  constructor(setting: Setting, overrides: ReadonlyMap<string, string | null> = new Map()) {
    this.#setting = setting;
    this.#overrides = overrides;
  }

  after(...edits: readonly Edit[]): Cluster {
    return new Cluster(this.#setting, new Map([...this.#overrides, ...edits.map(({ resource, value }) => [resource, value] as const)]));
  }

  /** The levels that are set, beginning with the one in effect. */
  synonymsOf({ topic, broker }: Replica): Config[] {
    const dynamicLevels = [
      { resource: topic, source: Source.topic },
      { resource: `broker:${broker}`, source: Source.broker },
      { resource: ALL_BROKERS, source: Source.allBrokers },
    ];
    const levels = dynamicLevels.map(({ resource, source }) => ({
      key: keyOf(this.#setting, resource),
      value: this.#overrides.get(resource) ?? null,
      source,
    }));
    const file = { key: this.#setting.brokerKey, value: this.#setting.values.file, source: Source.file };
    return [...levels.filter(({ value }) => value !== null), file];
  }

  valueOf(replica: Replica): string {
    return this.synonymsOf(replica)[0]?.value ?? '';
  }

  isLessSafeThan(other: Cluster, replica: Replica): boolean {
    return this.#setting.safetyOf(this.valueOf(replica)) < this.#setting.safetyOf(other.valueOf(replica));
  }
}
