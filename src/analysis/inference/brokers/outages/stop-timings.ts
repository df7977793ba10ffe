/** A broker that stops closes all its connections within this time (`SocketServer.shutdown`). */
export const STOP_MILLIS = 2000;

/** The shortest time in which a broker can restart. */
export const RESTART_MILLIS = 3000;

/** The longest time from the handover of a broker's leaderships to the closing of its listeners. */
export const BROKER_SHUTDOWN_MILLIS = 30_000;

/** A broker closes its listeners a heartbeat or two after its partitions have moved (`broker.heartbeat.interval.ms`). */
export const HANDOVER_MILLIS = 5000;
