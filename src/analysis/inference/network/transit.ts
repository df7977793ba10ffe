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
 * A server sends an ACK without data if its response takes longer than the ACK delay. So if even its fastest ACK took longer than that and
 * came with a response, the server is far away, and no ACK shows the round trip without the processing time.
 */
function isFarAtUnknownDistance({ toServer: { isAckBare, ackMillis } }: NetworkPath): boolean {
  return !isAckBare && ackMillis !== null && ackMillis > ACK_DELAY_MILLIS;
}

/** The clients that use one of the {@link pathsWithUnknownTransit}. */
export const clientsWithUnknownTransit = memoized(
  (model) => new Set([...pathsWithUnknownTransit(model)].flatMap(({ clients }) => clients)),
);
