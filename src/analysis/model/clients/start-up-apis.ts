import { apiKeysOf } from '../../../protocol/schema/api-keys.ts';
import { apiSet } from '../../../protocol/schema/api-set.ts';

/** Requests that every new connection may begin with. */
export const handshakeApis = apiKeysOf('ApiVersions', 'SaslHandshake', 'SaslAuthenticate');
/** A process that has just started knows no broker, and must ask for them first. */
export const discoveryApis = apiKeysOf('Metadata', 'FindCoordinator');
/**
 * A client that has sent only these is still bootstrapping. A close at that stage is no exit: librdkafka closes its bootstrap connection
 * after these requests, and opens others.
 */
export const preparingApis = apiSet([
  ...handshakeApis,
  ...discoveryApis,
  ...apiKeysOf('InitProducerId', 'GetTelemetrySubscriptions', 'PushTelemetry'),
]);
/** The requests of a client that writes, reads or is in a group. */
export const workApis = apiSet(
  apiKeysOf(
    'Produce',
    'Fetch',
    'ShareFetch',
    'JoinGroup',
    'Heartbeat',
    'ConsumerGroupHeartbeat',
    'ShareGroupHeartbeat',
    'StreamsGroupHeartbeat',
  ),
);
