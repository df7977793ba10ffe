/** The filter options, each in the syntax of the command-line option of the same name. An option that isn't given matches everything. */
export interface FilterOptions {
  /** Client ids: texts, globs, a /regex/. */
  readonly clientId?: string | undefined;
  /** The authenticated principal, with or without `User:`: texts, globs, a /regex/. An unknown principal matches nothing. */
  readonly principal?: string | undefined;
  /** Addresses, networks, ports. */
  readonly client?: string | undefined;
  readonly server?: string | undefined;
  /** `topic:orders`, `broker:1`, `orders*`. The configs of other resources are left out of DescribeConfigs responses. */
  readonly resource?: string | undefined;
  /** Topics and groups by name: texts, globs, a /regex/. A resource is selected if it matches `resource`, `topic` or `group`. */
  readonly topic?: string | undefined;
  readonly group?: string | undefined;
  /**
   * Config keys: texts, globs, a /regex/. Other configs are left out, and so are exchanges without a matching key. A DescribeConfigs
   * response is kept if it has an error in place of configs that might have matched.
   */
  readonly key?: string | undefined;
  /** Only configs that were set explicitly, and DescribeConfigs errors that may hide such a config. */
  readonly nonDefault?: boolean | undefined;
  /** Codes or names; `true` or empty for any error. */
  readonly error?: string | boolean | undefined;
  /**
   * `complete`, `partial` or `unanswered`, as in the exchange's `status`. Also `overdue` (unanswered, and the response was overdue when the
   * capture ended) and `malformed` (which can apply to an exchange of any `status`).
   */
  readonly status?: string | undefined;
  readonly apiVersion?: string | undefined;
  /** `200ms`: only exchanges whose latency is above this duration. */
  readonly slowerThan?: string | undefined;
  /** `1s`: only responses with at least this delay, which is the latency less the wait that the request allowed. */
  readonly delayedBy?: string | undefined;
  /** Times (ISO 8601), or offsets from the first packet (`+30s`). `since` is inclusive, `until` is exclusive. */
  readonly since?: string | undefined;
  /** `dissect` and `records` stop reading a stream shortly after this time, so give a path if its packets may be out of order. */
  readonly until?: string | undefined;
  /** TCP stream numbers, and ranges of them. */
  readonly stream?: string | undefined;
  /** Correlation ids, and ranges of them. Each client numbers its requests independently, so combine this with `clientId` or `client`. */
  readonly correlationId?: string | undefined;
  /** Times without a zone are local, not UTC. */
  readonly localTime?: boolean | undefined;
}
