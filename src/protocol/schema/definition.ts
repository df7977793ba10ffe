/**
 * One field of a message definition, in the shape of Kafka's own message JSON (the README beside those files in Apache Kafka's
 * repository describes it). Members that don't change what the bytes mean (`mapKey`, `zeroCopy`) are left out.
 */
export interface FieldDefinition {
  readonly name: string;
  /** `int8`, `string`, `[]string`, or the name of a struct, whose fields are in {@link fields} or in `commonStructs`. */
  readonly type: string;
  /** Versions that have the field: `0+`, `1-4`, `3`. */
  readonly versions: string;
  readonly nullableVersions?: string;
  /** Versions in which it is a tagged field, with {@link tag}. */
  readonly taggedVersions?: string;
  readonly tag?: number;
  /** Versions with compact lengths, if they differ from the message's: `none` for the client id. */
  readonly flexibleVersions?: string;
  readonly default?: string | number | boolean;
  /** What the value identifies (`EntityType.java`). */
  readonly entityType?: 'topicName' | 'groupId' | 'transactionalId' | 'producerId' | 'brokerId';
  readonly ignorable?: boolean;
  /** What the field means, in one sentence. */
  readonly about?: string;
  readonly fields?: readonly FieldDefinition[];
}

/** A struct that several fields of a message share. */
export interface StructDefinition {
  readonly name: string;
  readonly versions?: string;
  readonly fields: readonly FieldDefinition[];
}

/**
 * The schema of a request, a response, a header, or `data` that is serialized in a `bytes` field. `metadata`, `coordinator-key` and
 * `coordinator-value` are the records of Kafka's internal topics.
 */
export interface MessageDefinition {
  /** The API key of a request or response, or the type number of a record; otherwise absent. */
  readonly apiKey?: number;
  readonly type: 'request' | 'response' | 'header' | 'data' | 'metadata' | 'coordinator-key' | 'coordinator-value';
  readonly listeners?: readonly string[];
  readonly name: string;
  /** Names it had in older releases. */
  readonly formerNames?: readonly string[];
  /** The comment lines before `validVersions` in Kafka's file, without their slashes. */
  readonly comments?: readonly string[];
  /** All versions that are decoded: the union of old and new releases. */
  readonly validVersions: string;
  /** The `validVersions` of Kafka 4, if that range is narrower. `explain` shows this range. */
  readonly pageVersions?: string;
  readonly flexibleVersions: string;
  /** Lengths are signed varints, as in records. */
  readonly varintLengths?: boolean;
  readonly commonStructs?: readonly StructDefinition[];
  readonly fields: readonly FieldDefinition[];
}
