import { ACK_DELAY_MILLIS } from '../../../pipeline/tcp/connection-facts.ts';
import { memoized } from '../../model/model.ts';
import { faultsOf } from './path-faults.ts';
import { type NetworkPath, paths } from './paths.ts';

/**
 * The paths on which a request's time in the network can't be told from its time at the broker. The latter is the latency minus the
 * shortest round trip, which holds only while packets are neither queued nor lost.
 */
export const pathsWithUnknownTransit = memoized((model): ReadonlySet<NetworkPath> => {
  const lossyPaths = faultsOf(model, 'loss').flatMap((fault) => fault.paths);
  const slowPaths = [...paths(model).values()].filter((path) => path.toServer.isQueueing || isFarAtUnknownDistance(path));
  return new Set([...lossyPaths, ...slowPaths]);
});

/**
 * Whether the server is far from the capture point, and the round trip to it can't be measured. `ackMillis` is the time until the server's
 * fastest ACK. A nearby server acknowledges within ACK_DELAY_MILLIS even if its response is not ready, so a longer time shows distance. If
 * that ACK came with a response and not on its own (bare), its time also includes an unknown amount of processing.
 */
function isFarAtUnknownDistance({ toServer: { isAckBare, ackMillis } }: NetworkPath): boolean {
  return !isAckBare && ackMillis !== null && ackMillis > ACK_DELAY_MILLIS;
}

/** The clients that use one of the {@link pathsWithUnknownTransit}. */
export const clientsWithUnknownTransit = memoized(
  (model) => new Set([...pathsWithUnknownTransit(model)].flatMap(({ clients }) => clients)),
);
