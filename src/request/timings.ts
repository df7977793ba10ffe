// Durations that configs/ and several parts of the analysis rely on. A threshold that only one rule uses is defined in that rule's file.

/** How long a metadata change may take to reach all brokers. A broker that takes longer is fenced (`broker.session.timeout.ms` is 9 s). */
export const PROPAGATION_MILLIS = 10_000;

/** A symptom may appear this long before the first sign of its cause, for example on a request that was already in flight. */
export const EARLY_MILLIS = 2000;

/**
 * How long clients may take to recover after a fault has ended: they need a metadata refresh and a retry (librdkafka's
 * `reconnect.backoff.max.ms`).
 */
export const RECOVERY_MILLIS = 10_000;

/** The default of `request.timeout.ms`. */
export const REQUEST_TIMEOUT_MILLIS = 30_000;

/** The shortest request timeout in common use, so a longer wait can make clients fail. */
export const TIMEOUT_MILLIS = 5000;

/** No firewall or load balancer drops an idle connection sooner than this by default. */
export const IDLE_MILLIS = 60_000;

/** The shortest retransmission timeout of Linux (`TCP_RTO_MIN`). */
export const MIN_RTO_MILLIS = 200;

/** Events count as repetitions only within this time. It is twice the slowest default cycle of a client (`metadata.max.age.ms`). */
export const REPETITION_MILLIS = 600_000;
