import type { ExchangeRecord } from './records.ts';

// The bodies of DescribeConfigs in all versions, as NDJSON and the library give them. Members that only some versions have are optional.
// These are type aliases because an interface is not assignable to `StructValue`.

/** The body of a DescribeConfigs request. */
export type DescribeConfigsRequest = {
  resources: {
    resourceType: number;
    /** `TOPIC`, `BROKER` … */
    resourceTypeName: string;
    resourceName: string;
    /** The requested keys; null requests all keys. */
    configurationKeys: string[] | null;
  }[];
  /** From version 1 on. */
  includeSynonyms?: boolean;
  /** From version 3 on. */
  includeDocumentation?: boolean;
};

/** The body of a DescribeConfigs response. */
export type DescribeConfigsResponse = {
  throttleTimeMs: number;
  results: DescribeConfigsResult[];
};

/** The result for one resource. */
export type DescribeConfigsResult = {
  /** 0 if there is no error. */
  errorCode: number;
  /** `NONE`, `TOPIC_AUTHORIZATION_FAILED` … */
  errorName: string;
  errorMessage: string | null;
  resourceType: number;
  resourceTypeName: string;
  resourceName: string;
  configs: DescribedConfig[];
};

/** One config of a resource. */
export type DescribedConfig = {
  name: string;
  /** Null if the broker withholds the value; `<redacted, 24 bytes>` for a secret that the broker sent. */
  value: string | null;
  valueRedacted?: true;
  readOnly: boolean;
  /** Only in version 0. */
  isDefault?: boolean;
  /** From version 1 on, as are `configSourceName` and `synonyms`. */
  configSource?: number;
  /** `DYNAMIC_TOPIC_CONFIG`, `DEFAULT_CONFIG` … */
  configSourceName?: string;
  isSensitive: boolean;
  /** The configs that can supply the value, in order of precedence. The first one is in effect. */
  synonyms?: ConfigSynonym[];
  /** From version 3 on, as are `configTypeName` and `documentation`. */
  configType?: number;
  configTypeName?: string;
  documentation?: string | null;
};

/** One of the places where a config may be set. */
export type ConfigSynonym = {
  name: string;
  value: string | null;
  valueRedacted?: true;
  source: number;
  sourceName: string;
};

/** A body that may be truncated, so that any member may be missing. */
export type Incomplete<Body> = Body extends readonly (infer Item)[]
  ? Incomplete<Item>[]
  : Body extends object
    ? { [Member in keyof Body]?: Incomplete<Body[Member]> }
    : Body;

/** A DescribeConfigs exchange whose request and response were both decoded completely. */
export interface CompleteDescribeConfigsExchange extends ExchangeRecord {
  readonly status: 'complete';
  readonly request: DescribeConfigsRequest;
  readonly response: DescribeConfigsResponse;
}

/** A DescribeConfigs exchange without a response, or with a body that was decoded only in part. */
export interface IncompleteDescribeConfigsExchange extends ExchangeRecord {
  readonly status: 'partial' | 'unanswered';
  readonly request: Incomplete<DescribeConfigsRequest> | null;
  readonly response: Incomplete<DescribeConfigsResponse> | null;
}

/** A DescribeConfigs exchange. Checking `status` narrows the type to complete or incomplete bodies. */
export type DescribeConfigsExchange = CompleteDescribeConfigsExchange | IncompleteDescribeConfigsExchange;
