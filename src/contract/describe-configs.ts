import type { ExchangeRecord } from './records.ts';

// The bodies of DescribeConfigs in all their versions, as NDJSON and the library give them. Members that only some versions have are optional.
// These are types, not interfaces, since only those may stand for a `StructValue`.

/** What a client asks: the configs of some resources. */
export type DescribeConfigsRequest = {
  resources: {
    resourceType: number;
    /** `TOPIC`, `BROKER` … */
    resourceTypeName: string;
    resourceName: string;
    /** Null for all. */
    configurationKeys: string[] | null;
  }[];
  /** From version 1 on. */
  includeSynonyms?: boolean;
  /** From version 3 on. */
  includeDocumentation?: boolean;
};

/** What a broker answers. */
export type DescribeConfigsResponse = {
  throttleTimeMs: number;
  results: DescribeConfigsResult[];
};

/** The answer about one resource. */
export type DescribeConfigsResult = {
  /** 0 where there is none. */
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
  /** Null where the broker keeps it to itself; `<redacted, 24 bytes>` for a secret that it sent. */
  value: string | null;
  valueRedacted?: true;
  readOnly: boolean;
  /** Version 0 alone. */
  isDefault?: boolean;
  /** From version 1 on, as are the next and the synonyms. */
  configSource?: number;
  /** `DYNAMIC_TOPIC_CONFIG`, `DEFAULT_CONFIG` … */
  configSourceName?: string;
  isSensitive: boolean;
  /** Where the value would come from, the first being in force. */
  synonyms?: ConfigSynonym[];
  /** From version 3 on, as are the next ones. */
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

/** A body that ends where its bytes did: any member may be missing. */
export type Incomplete<Body> = Body extends readonly (infer Item)[]
  ? Incomplete<Item>[]
  : Body extends object
    ? { [Member in keyof Body]?: Incomplete<Body[Member]> }
    : Body;

/** A DescribeConfigs exchange of which everything is there. */
export interface CompleteDescribeConfigsExchange extends ExchangeRecord {
  readonly status: 'complete';
  readonly request: DescribeConfigsRequest;
  readonly response: DescribeConfigsResponse;
}

/** A DescribeConfigs exchange that lacks its answer, or a part. */
export interface IncompleteDescribeConfigsExchange extends ExchangeRecord {
  readonly status: 'partial' | 'unanswered';
  readonly request: Incomplete<DescribeConfigsRequest> | null;
  readonly response: Incomplete<DescribeConfigsResponse> | null;
}

/** A DescribeConfigs exchange: ask its `status` first, and the compiler knows whether the bodies are whole. */
export type DescribeConfigsExchange = CompleteDescribeConfigsExchange | IncompleteDescribeConfigsExchange;
