import type { ConnectionName } from '../../../pipeline/kafka/exchange.ts';
import { API_VERSIONS } from '../../../protocol/schema/api-keys.ts';
import type { Model } from '../../model/model.ts';
import type { ConnectionState } from '../connection-state.ts';

/** Records that a proxy received a request on `clientToProxy`, and forwarded it on `proxyToBroker`. */
export function recordForwardedRequest(model: Model, apiKey: number, clientToProxy: ConnectionName, proxyToBroker: ConnectionState): void {
  const { network, brokers, directory } = model;
  const proxyListener = directory.find(clientToProxy.server, clientToProxy.stream);
  // Forwarded requests are recognised by their content, and a client sends the same ApiVersions to all its brokers at once.
  const provesRoute = apiKey !== API_VERSIONS;
  if (proxyListener !== undefined && provesRoute) brokers.proxies.recordForwarding(proxyListener, proxyToBroker.server);

  const { stream } = proxyToBroker.connection;
  if (network.forwarded.has(stream)) return;
  network.forwarded.set(stream, true);

  // Any earlier request on this connection was counted as the proxy's own, because the capture lacks its original.
  const wasMistakenForClient = proxyToBroker.hasRequest;
  if (wasMistakenForClient) forgetBootstrap(model, proxyToBroker);
}

/** Forwarded requests aren't counted, so the proxy would look like a client that never got past its bootstrap. */
function forgetBootstrap({ bootstraps, clients }: Model, proxyToBroker: ConnectionState): void {
  bootstraps.unfinished.delete(proxyToBroker.ensureClient(clients, proxyToBroker.clientId));
}
