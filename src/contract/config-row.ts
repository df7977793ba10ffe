import type { Count, Integer, Principal, Time } from './scalars.ts';

/** One config of one DescribeConfigs response: a row of `kafka-dissect --rows config`. */
export interface ConfigRecord {
  readonly type: 'config';
  /** The `time` of the exchange: when its request began. */
  readonly time: Time | null;
  /** The `number` of the exchange. */
  readonly number: Count;
  /** The `id` of the exchange. */
  readonly id: string;
  readonly server: string;
  readonly client: string;
  readonly clientId: string | null;
  readonly principal: Principal;
  readonly apiVersion: Integer;
  readonly resourceTypeName: string;
  readonly resourceName: string;
  readonly key: string;
  /** Null if the config has no value, or if the broker withheld it (`isSensitive`). A secret is replaced by its length. */
  readonly value: string | null;
  /** Null in DescribeConfigs v0. */
  readonly sourceName: string | null;
  /**
   * The broker calls the value a default, and it isn't known to differ from Kafka's built-in default. `--non-default` keeps the rows where this is
   * false. In DescribeConfigs v0, some brokers call no value a default.
   */
  readonly isDefault: boolean;
  readonly isSensitive: boolean;
  /**
   * The `duplicateOf` of the exchange; null unless it is the copy that a proxy or NAT forwarded.
   * @added
   */
  readonly duplicateOf: Count | null;
}
