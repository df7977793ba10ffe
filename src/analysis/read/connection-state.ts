import { utf8Text } from '../../base/wire/text.ts';
import { clientHostOf } from '../../contract/client-identity.ts';
import type { Software } from '../../contract/profile-row.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { Call, Exchange, KafkaConnection } from '../../pipeline/kafka/exchange.ts';
import type { TransitTime } from '../../pipeline/tcp/connection-facts.ts';
import { readSaslToken } from '../../protocol/decode/sasl.ts';
import type { Client, RequestInfo } from '../../request/request-info.ts';
import type { Server } from '../../request/server.ts';
import type { Clients } from '../model/clients.ts';
import type { ReplicationLink } from '../model/confirmations.ts';
import type { LateResponse, Unanswered } from '../model/connections.ts';
import type { Hole } from '../model/holes.ts';
import type { ConnectionUse } from '../model/network.ts';
import type { ProfiledConnection } from '../model/profiles.ts';
import type { ConfigClient } from '../model/requests.ts';
import type { ServerDirectory } from '../model/server-directory.ts';

/** What is known about one connection and its client, such as its software and its latest response. */
export class ConnectionState {
  software: Software | null = null;
  /** The client id of the latest request. */
  clientId: Uint8Array | null = null;

  /** Bytes were missing before the first response that needs a login, so a SASL exchange may have been missed. */
  #mayHaveMissedLogin = false;
  hasRequest = false;
  hasGap = false;
  /** The current period in which the capture is incomplete: from when bytes go missing until the next complete exchange. */
  hole: Hole | null = null;

  /** The client sent more than bootstrap requests on this connection. */
  isBootstrapped = false;
  /** Its latest ApiVersions was refused. */
  isUnnegotiated = false;

  /** The latest response, and the stream offset of its request. */
  answeredAt: PacketPosition | null = null;
  answeredOffset = 0;
  /** The latest response that the server was slow to send. */
  late: LateResponse | null = null;
  /** The first packet of the first request that finished. */
  firstRequestAt: PacketPosition | null = null;
  /** The latest request that was declared unanswered since the latest response. */
  unanswered: Unanswered | null = null;
  /** The number of Produce requests with acks=0, and the size of the largest. */
  unacknowledgedProduces = 0;
  largestUnacknowledgedBytes = 0;

  /** The DescribeConfigs statistics whose number of connections already includes this one. */
  configClients: WeakSet<ConfigClient> | null = null;
  /** Its entry in `Model.network`, and the network delays on its path. Both are set when its first request finishes. */
  use: ConnectionUse | null = null;
  transitTime: TransitTime | null = null;
  /** For a follower: its link, and its latest response if that had records that its next Fetch will confirm. */
  replicationLink: ReplicationLink | null = null;
  unconfirmedSince: PacketPosition | null = null;

  /** Nearly always has one entry, but a proxy may forward the requests of several clients. */
  readonly profiled = new Map<Client, ProfiledConnection>();
  #lastProfiled: ProfiledConnection | undefined;

  usesSasl = false;
  /** A SaslAuthenticate response had the field for the session's lifetime, which exists since version 1. */
  knowsLifetime = false;
  /** When the broker accepted the latest login, and how long it lasts (KIP-368); null if it doesn't expire. */
  login: { readonly at: PacketPosition; readonly lifetimeMillis: number } | null = null;
  /** The nonce in the broker's latest SASL token, and whether the client's latest token had another one. */
  scramNonce: string | null = null;
  hasOtherNonce = false;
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
  get isServed(): boolean {
    return this.connection.isServed === true;
  }

  /** The capture shows that the client did not use SASL. */
  get hasNoLogin(): boolean {
    return this.connection.fromStart && !this.#mayHaveMissedLogin && !this.usesSasl;
  }

  /** The entry of {@link profiled} for a client. Several handlers ask for it in each exchange. */
  profiledOf(client: Client): ProfiledConnection | undefined {
    if (this.#lastProfiled?.profile.client !== client) this.#lastProfiled = this.profiled.get(client);
    return this.#lastProfiled;
  }

  /** Describes a request on this connection, which begins in the packet `sentAt`. */
  requestInfo(clients: Clients, { clientId, apiKey, response, responseState }: Call | Exchange, sentAt: PacketPosition): RequestInfo {
    const answeredAt = response?.last ?? sentAt;
    const { server, connection } = this;
    const { client: endpoint, principal = null } = connection;
    return { client: this.ensureClient(clients, clientId), endpoint, principal, server, apiKey, sentAt, answeredAt, responseState };
  }

  /** The sender of a request on this connection. */
  ensureClient(clients: Clients, clientId: Uint8Array | null): Client {
    // Requests with the same client id share one array of bytes, so comparing the references is enough.
    if (this.#sender?.clientId === clientId) return this.#sender.client;

    const client = clients.ensure(clientId && utf8Text(clientId), this.clientHost);
    if (!this.#isClosed) {
      if (client.openConnections === 0) client.connectedPeriods++;
      client.openConnections++;
    }
    this.#releaseSender();
    this.#sender = { clientId, client };
    return client;
  }

  recordClose(): void {
    this.#releaseSender();
    this.#isClosed = true;
  }

  #releaseSender(): void {
    if (this.#sender !== null && !this.#isClosed) this.#sender.client.openConnections--;
  }

  /** Bytes of the connection are missing. */
  recordGap(): void {
    this.hasGap = true;
    if (!this.isServed) this.#mayHaveMissedLogin = true;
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

/** The states of all connections. Each is garbage-collected with its connection. */
export class ConnectionStates {
  readonly #connectionStates = new WeakMap<KafkaConnection, ConnectionState>();
  #lastConnection: KafkaConnection | null = null;
  #last: ConnectionState | null = null;
  readonly #directory: ServerDirectory;

  constructor(directory: ServerDirectory) {
    this.#directory = directory;
  }

  ensure(connection: KafkaConnection): ConnectionState {
    // The last result is cached, because this is called several times for each exchange (`npm run bench -- --only summary`).
    if (this.#last !== null && this.#lastConnection === connection) return this.#last;

    let connectionState = this.#connectionStates.get(connection);
    if (connectionState === undefined) {
      const server = this.#directory.recordKafkaConnection(connection.server, connection.stream, connection.serverName ?? null);
      connectionState = new ConnectionState(connection, server);
      this.#connectionStates.set(connection, connectionState);
    }
    this.#lastConnection = connection;
    this.#last = connectionState;
    return connectionState;
  }
}
