// Field values that have a special meaning in Kafka's protocol.

export const UNKNOWN_OFFSET = -1;
export const UNKNOWN_EPOCH = -1;

/** The timestamps with which ListOffsets asks for the end and the start of a log (`ListOffsetsRequest`). */
export const LATEST_TIMESTAMP = -1;
export const EARLIEST_TIMESTAMP = -2;

/** Kafka's `ConfigSource.UNKNOWN`. */
export const UNKNOWN_SOURCE = 0;
/** The name of the broker resource that has the defaults for all brokers. */
export const ALL_BROKERS = '';

/** `DescribeClientQuotasRequest.MATCH_TYPE_SPECIFIED`: any name, or the default. */
export const MATCH_ANY = 2;
