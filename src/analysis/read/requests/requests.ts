import { utf8Text } from '../../../base/wire/text.ts';
import { copyPosition, isLater, type PacketPosition } from '../../../pipeline/capture/packet.ts';
import type { Call } from '../../../pipeline/kafka/exchange.ts';
import { apiFacts, DESCRIBE_CONFIGS, PRODUCE } from '../../../protocol/schema/api-keys.ts';
import type { ConfigClient } from '../../model/configs/config-client.ts';
import type { CountingStores } from '../../model/counts.ts';
import type { Model } from '../../model/model.ts';
import { countCall } from '../../model/requests/request-counts.ts';
import { versionKey } from '../../model/requests/requests.ts';
import type { ConnectionState } from '../connection-state.ts';
import type { Handler } from '../handler.ts';
import { recordTimes } from './request-times.ts';

/**
 * Counts requests, their bytes and their times. Clients that send DescribeConfigs get more detailed statistics.
 *
 * `counts` is normally the model itself. An exchange that matches the user's filter is read a second time, with the filter's own stores as
 * `counts`.
 */
export const requests: Handler = {
  readsMalformed: true,

  requestStarted(apiKey, clientId, sentAt, connectionState, model, counts = model) {
    if (apiKey !== DESCRIBE_CONFIGS) return;

    const client = counts.requests.ensureConfigClient(clientId && utf8Text(clientId), connectionState.server);
    recordSendTime(client, sentAt);
    countConnectionOnce(client, connectionState);
  },

  requestFinished(call, connectionState, model, counts = model) {
    const { apiKey, apiVersion, connection } = call;
    const api = counts.requests.ensureApi(apiKey);
    api.count(call);
    if (api.times !== null) recordTimes(call, connectionState, api.times);

    const load = counts.requests.ensureClient(connectionState.ensureClient(model.clients, call.clientId));
    load.count(call);
    connectionState.firstRequestAt ??= call.first;
    // The first request is recognised by its packet, so that it is still the first when it is read again for the filter.
    const isFirstOnConnection = connection.fromStart && connectionState.firstRequestAt === call.first;
    if (isFirstOnConnection) load.newConnections++;

    const minimumVersion = apiFacts(apiKey)?.minimumInKafka4 ?? null;
    if (minimumVersion !== null && apiVersion < minimumVersion) countOldVersion(call, connectionState, model, counts);
    if (apiKey === DESCRIBE_CONFIGS) countDescribeConfigs(call, connectionState, counts);
  },

  DescribeConfigs({ request, requestBody }, model, counts = model) {
    if (requestBody === null) return;
    const client = counts.requests.ensureConfigClient(request.client.id, request.server);
    client.decoded++;
    for (const { configurationKeys } of requestBody.resources) {
      client.resources++;
      if (!configurationKeys?.length) client.allKeys++;
    }
  },
};

function recordSendTime(client: ConfigClient, sentAt: PacketPosition): void {
  // `busiest` finds the time window in which the client sent the most requests.
  client.busiest.add(sentAt);
  const isEarliest = client.first === null || isLater(client.first, sentAt);
  const isLatest = client.last === null || isLater(sentAt, client.last);
  if (isLatest) client.last = copyPosition(sentAt);
  if (isEarliest) client.first = copyPosition(sentAt);
}

function countConnectionOnce(client: ConfigClient, connectionState: ConnectionState): void {
  connectionState.countedInConfigClients ??= new WeakSet();
  if (connectionState.countedInConfigClients.has(client)) return;
  connectionState.countedInConfigClients.add(client);
  client.connections++;
}

function countDescribeConfigs(call: Call, { server, clientHost, software }: ConnectionState, counts: CountingStores): void {
  const { clientId, apiVersion, connection } = call;
  const client = counts.requests.ensureConfigClient(clientId && utf8Text(clientId), server);
  countCall(client, call);
  client.versions[apiVersion] = (client.versions[apiVersion] ?? 0) + 1;
  counts.requests.recordIdentity(client, server, clientHost, connection.principal ?? null, software);
}

/** Counts a request in a version that Kafka 4 no longer supports. */
function countOldVersion(call: Call, connectionState: ConnectionState, model: Model, counts: CountingStores): void {
  const { apiKey, apiVersion } = call;
  if (wouldUpgradeWithBroker(call, connectionState, model)) {
    counts.requests.oldBrokerMaximums.set(apiKey, apiVersion);
    return;
  }

  const request = connectionState.requestInfo(model.clients, call, call.first);
  const versionCounts = counts.requests.belowKafka4.ensure(versionKey(request, apiVersion), () => ({
    request,
    apiVersion,
    requests: 0,
    answered: 0,
  }));
  versionCounts.requests++;
  if (call.response !== null) versionCounts.answered++;
}

/** A client that chose the broker's highest version will choose a higher one with a newer broker. */
function wouldUpgradeWithBroker({ apiKey, apiVersion }: Call, { server }: ConnectionState, model: Model): boolean {
  // Negotiation is not reliable for Produce: Kafka 4 lists versions of it that it rejects (KIP-896).
  if (apiKey === PRODUCE) return false;
  const brokerVersions = model.servers.of(server).offer?.versions.get(apiKey);
  return apiVersion === brokerVersions?.max;
}
