import { utf8Text } from '../../base/wire/text.ts';
import { clientHostOf } from '../../contract/client-identity.ts';
import type { Software } from '../../contract/profile-row.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { Call, Exchange, KafkaConnection } from '../../pipeline/kafka/exchange.ts';
import type { TransitTime } from '../../pipeline/tcp/connection-facts.ts';
import { readSaslToken } from '../../protocol/decode/sasl.ts';
import type { Client, RequestInfo } from '../../request/request-info.ts';
import type { Server } from '../../request/server.ts';
import type { ServerDirectory } from '../model/brokers/server-directory.ts';
import type { Clients } from '../model/clients/clients.ts';
import type { ProfiledConnection } from '../model/clients/profile.ts';
import type { ConfigClient } from '../model/configs/config-client.ts';
import type { LateResponse, Unanswered } from '../model/connections/connections.ts';
import type { Hole } from '../model/holes.ts';
import type { ConnectionUse } from '../model/network.ts';
import type { ReplicationLink } from '../model/replication/confirmations.ts';

/**
 * What is known so far about one connection and its client. The handlers in this folder use the public fields to carry facts from one
 * exchange to the next.
 */
export class ConnectionState {
  software: Software | null = null;
  /** The client id of the latest request. */
  clientId: Uint8Array | null = null;
  hasRequest = false;

  /** The capture lacks bytes from a time when the client may still have been logging in with SASL. */
  #mayHaveMissedLogin = false;
  /** The capture lacks some bytes of this connection. */
  hasGap = false;
  hasMalformedResponse = false;
  /** The current period in which the capture is incomplete: from when bytes go missing until the next complete exchange. */
  hole: Hole | null = null;

  /** The client sent more than bootstrap requests on this connection. */
  isBootstrapped = false;
  /** The latest ApiVersions request was refused, so the client and the broker have not agreed on versions. */
  isUnnegotiated = false;

  /** The latest response, and the byte offset of its request in the TCP stream. */
  lastResponseAt: PacketPosition | null = null;
  lastAnsweredRequestOffset = 0;
  /** The latest response that the server was slow to send. */
  lastLateResponse: LateResponse | null = null;
  /** The first packet of the first request that finished. */
  firstRequestAt: PacketPosition | null = null;
  /** The latest request that was declared unanswered since the latest response. */
  unanswered: Unanswered | null = null;
  /** The number of Produce requests with acks=0, and the size of the largest. */
  unacknowledgedProduces = 0;
  largestUnacknowledgedBytes = 0;

  /** The senders of DescribeConfigs that have already counted this connection in their `connections`. */
  countedInConfigClients: WeakSet<ConfigClient> | null = null;
  /** The connection's entry in `Model.network`, and the network delays on its path. Both are set when the first request finishes. */
  use: ConnectionUse | null = null;
  transitTime: TransitTime | null = null;
  /** If the client is a follower: the statistics on how fast it confirms the records of this leader. */
  replicationLink: ReplicationLink | null = null;
  /** If the client is a follower: the latest Fetch response, if that had records which the next Fetch will confirm. */
  unconfirmedSince: PacketPosition | null = null;

  /** What each client's profile records about this connection. There is nearly always one client, but a proxy may forward several. */
  readonly profiled = new Map<Client, ProfiledConnection>();
  #lastProfiled: ProfiledConnection | undefined;

  usesSasl = false;
  /** A SaslAuthenticate response had the field for the session's lifetime, which exists since version 1. */
  knowsLifetime = false;
  /** When the broker accepted the latest login, and how long it lasts (KIP-368); null if it doesn't expire. */
  login: { readonly at: PacketPosition; readonly lifetimeMillis: number } | null = null;
  /** The SCRAM nonce in the broker's latest SASL token. */
  scramNonce: string | null = null;
  /** The client's latest token had a different nonce, although SCRAM requires the client to send `scramNonce` back. */
  hasOtherNonce = false;
  /** The client sent the token of a login with AWS IAM. */
  hasIamToken = false;
  #mechanism: string | null = null;
  /** The client has sent a SASL token without a Kafka header in its current login. */
  #hasBareToken = false;
  #isClosed = false;

  readonly connection: KafkaConnection;
  readonly server: Server;
  readonly clientHost: string;
  /** The client of the latest request. The connection counts in that client's `openConnections` until it is closed. */
  #sender: { readonly clientId: Uint8Array | null; readonly client: Client } | null = null;

  constructor(connection: KafkaConnection, server: Server) {
    this.connection = connection;
    this.server = server;
    this.clientHost = clientHostOf(connection);
  }

  /** The broker has answered a request that needs a login, and the client has sent no SASL token since. */
  get hasServedRequest(): boolean {
    return this.connection.isServed === true;
  }

  /** The capture shows that the client did not use SASL. */
  get hasNoLogin(): boolean {
    return this.connection.fromStart && !this.#mayHaveMissedLogin && !this.usesSasl;
  }

  /** The entry of {@link profiled} for a client. The last result is cached, because several handlers ask for it in each exchange. */
  profiledOf(client: Client): ProfiledConnection | undefined {
    if (this.#lastProfiled?.profile.client !== client) this.#lastProfiled = this.profiled.get(client);
    return this.#lastProfiled;
  }

  /**
   * Describes a request that begins in the packet `sentAt`, and registers its sender with {@link ensureClient}. Without a response,
   * `answeredAt` equals `sentAt`.
   */
  requestInfo(clients: Clients, call: Call | Exchange, sentAt: PacketPosition): RequestInfo {
    return this.requestInfoOf(this.ensureClient(clients, call.clientId), call, sentAt);
  }

  /** The same without registering the sender. */
  requestInfoOf(client: Client, { apiKey, response, responseState }: Call | Exchange, sentAt: PacketPosition): RequestInfo {
    const answeredAt = response?.last ?? response?.first ?? sentAt;
    const { server, connection } = this;
    const { client: endpoint, principal = null } = connection;
    return { client, endpoint, principal, server, apiKey, sentAt, answeredAt, responseState };
  }

  /**
   * Finds or creates the client that sent a request, and makes it the connection's current sender. If the client id has changed, the
   * connection moves from the previous client's `openConnections` to those of the new client.
   */
  ensureClient(clients: Clients, clientId: Uint8Array | null): Client {
    // Requests with the same client id share one array of bytes, so comparing the references is enough.
    if (this.#sender?.clientId === clientId) return this.#sender.client;

    const client = clients.ensure(clientId && utf8Text(clientId), this.clientHost);
    if (!this.#isClosed) {
      // A connected period is a time in which a client has at least one open connection.
      if (client.openConnections === 0) client.connectedPeriods++;
      client.openConnections++;
      if (this.#sender !== null) this.#sender.client.openConnections--;
    }
    this.#sender = { clientId, client };
    return client;
  }

  recordClose(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    if (this.#sender !== null) this.#sender.client.openConnections--;
  }

  /** Bytes of the connection are missing. */
  recordGap(): void {
    this.hasGap = true;
    if (!this.hasServedRequest) this.#mayHaveMissedLogin = true;
  }

  recordSaslHandshake(mechanism: string | null): void {
    this.usesSasl = true;
    this.#mechanism = mechanism;
    this.#hasBareToken = false;
  }

  /** Records a client's SASL token without a Kafka header, and returns whether it exposes a secret. Only a login's first token can. */
  recordBareToken(token: Buffer): boolean {
    const isFirst = !this.#hasBareToken;
    this.usesSasl = true;
    this.#hasBareToken = true;
    return isFirst && readSaslToken(this.#mechanism, token).exposesSecret;
  }
}

/**
 * The states of all connections. Each is stored in its connection, and is garbage-collected with it. In a WeakMap, a value that refers to
 * its key would last until the next full collection, however short the connection was.
 */
export class ConnectionStates {
  readonly #directory: ServerDirectory;

  constructor(directory: ServerDirectory) {
    this.#directory = directory;
  }

  find({ observerState }: KafkaConnection): ConnectionState | undefined {
    return observerState instanceof ConnectionState ? observerState : undefined;
  }

  ensure(connection: KafkaConnection): ConnectionState {
    return this.find(connection) ?? this.#add(connection);
  }

  #add(connection: KafkaConnection): ConnectionState {
    const server = this.#directory.recordKafkaConnection(connection.server, connection.stream, connection.serverName ?? null);
    const connectionState = new ConnectionState(connection, server);
    connection.observerState = connectionState;
    return connectionState;
  }
}
