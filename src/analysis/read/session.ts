import { utf8Text } from '../../base/wire/text.ts';
import { hostOf } from '../../contract/address.ts';
import type { Software } from '../../contract/profile-row.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { KafkaConnection } from '../../pipeline/kafka/exchange.ts';
import type { TransitTime } from '../../pipeline/tcp/connection-facts.ts';
import { readSaslToken, type SaslToken } from '../../protocol/decode/sasl.ts';
import { apiKeysOf } from '../../protocol/schema/api-keys.ts';
import type { Client, Clients, Origin } from '../model/clients.ts';
import type { Unanswered } from '../model/connections.ts';
import type { Hole } from '../model/holes.ts';
import type { ConnectionUse } from '../model/network.ts';
import type { ProfiledConnection } from '../model/profiles.ts';
import type { ConfigClient } from '../model/requests.ts';
import type { Server, ServerDirectory } from '../model/server.ts';

/** A broker responds to these before a login. */
export const preLoginApis = apiKeysOf('SaslHandshake', 'ApiVersions', 'SaslAuthenticate');

/** The principal that brokers give to a client that didn't authenticate. */
const ANONYMOUS = 'User:ANONYMOUS';

/** What is known about one connection and its client, such as its software, its principal and its latest response. */
export class Session {
  software: Software | null = null;
  /** The client id of the latest request. */
  clientId: Uint8Array | null = null;
  /** The client's principal if it doesn't use SASL: anonymous, or the name in its TLS certificate. Null if that isn't known. */
  readonly #withoutSasl: string | null;
  /** Bytes were missing before the first response that needs a login, so a SASL exchange may have been missed. */
  #mayHaveMissed = false;
  isServed = false;
  hasRequest = false;
  hasGap = false;
  /** The open hole, from when bytes go missing until the next complete exchange. */
  hole: Hole | null = null;
  /** The client sent more than ApiVersions, SASL and Metadata on this connection. */
  isBootstrapped = false;
  /** Its latest ApiVersions was refused. */
  isUnnegotiated = false;
  /** The latest response, and the stream offset of its request. */
  answeredAt: PacketPosition | null = null;
  answeredOffset = 0;
  /** The earliest request whose response is in the capture. */
  firstAnswered: PacketPosition | null = null;
  /** The latest request that was declared unanswered since the latest response. */
  unanswered: Unanswered | null = null;
  /** The DescribeConfigs statistics whose number of connections already includes this one. */
  configClients: WeakSet<ConfigClient> | null = null;
  /** Both are set at the connection's first call. */
  use: ConnectionUse | null = null;
  transitTime: TransitTime | null = null;
  /** Nearly always has one entry, but a proxy may forward the requests of several clients. */
  readonly profiled = new Map<Client, ProfiledConnection>();
  usesSasl = false;
  /** When the broker accepted the latest login, and how long it lasts (KIP-368); null if it doesn't expire. */
  login: { readonly at: PacketPosition; readonly lifetimeMillis: number } | null = null;
  /** The nonce in the broker's latest SASL token, and whether the client's latest token had another one. */
  scramNonce: string | null = null;
  hasOtherNonce = false;
  #mechanism: string | null = null;
  /** The client's first SASL token without a Kafka header. Kept until a later response shows that the login succeeded. */
  #bareToken: SaslToken | null = null;
  #user: string | null = null;

  readonly connection: KafkaConnection;
  readonly server: Server;
  #sender: { readonly clientId: Uint8Array | null; readonly client: Client } | null = null;

  constructor(connection: KafkaConnection, server: Server) {
    const { tls, certificateName } = connection;
    this.connection = connection;
    this.server = server;
    if (tls === undefined || certificateName === null) this.#withoutSasl = ANONYMOUS;
    else this.#withoutSasl = certificateName === undefined ? null : `User:${certificateName}`;
  }

  /** The capture shows that the client did not use SASL. */
  get hasNoLogin(): boolean {
    return this.connection.fromStart && !this.#mayHaveMissed && !this.usesSasl;
  }

  /** The principal in the brokers' notation, such as `User:alice`; null if it isn't known. */
  get principal(): string | null {
    if (this.usesSasl) return this.#user === null ? null : `User:${this.#user}`;
    return this.hasNoLogin ? this.#withoutSasl : null;
  }

  /** The origin of a request on this connection. */
  origin(clients: Clients, clientId: Uint8Array | null, apiKey: number, first: PacketPosition, last: PacketPosition): Origin {
    const { server, connection } = this;
    const { client: endpoint, proxiedFor = endpoint } = connection;
    // Requests with the same client id share its bytes.
    if (this.#sender?.clientId !== clientId)
      this.#sender = { clientId, client: clients.of(clientId && utf8Text(clientId), hostOf(proxiedFor)) };
    return { client: this.#sender.client, endpoint, principal: this.principal, server, apiKey, first, last };
  }

  /** Bytes of the connection are missing. */
  gap(): void {
    this.hasGap = true;
    if (!this.isServed) this.#mayHaveMissed = true;
  }

  /** Records that the broker answered a request that isn't allowed before a login. */
  served(): void {
    this.isServed = true;
    if (this.#bareToken === null) return;
    this.#user = this.#bareToken.user;
    this.#bareToken = null;
  }

  handshake(mechanism: string | null): void {
    this.usesSasl = true;
    this.#mechanism = mechanism;
    this.#bareToken = null;
  }

  /**
   * Records a client's SASL token without a Kafka header, and returns whether it exposes a secret. Such a login has no error code: its
   * success shows only when the broker answers later requests.
   */
  bareToken(token: Buffer): boolean {
    this.usesSasl = true;
    if (this.#bareToken !== null) return false;
    this.#bareToken = readSaslToken(this.#mechanism, token);
    return this.#bareToken.exposesSecret;
  }

  /** Records a SaslAuthenticate; `user` is null if it isn't known. A successful reauthentication may change the user. */
  authenticate(user: string | null, succeeded: boolean): void {
    this.usesSasl = true;
    if (succeeded) this.#user = user;
  }
}

/** The sessions of all connections. A session is garbage-collected with its connection. */
export class Sessions {
  readonly #sessions = new WeakMap<KafkaConnection, Session>();
  #lastConnection: KafkaConnection | null = null;
  #last: Session | null = null;
  readonly #directory: ServerDirectory;

  constructor(directory: ServerDirectory) {
    this.#directory = directory;
  }

  of(connection: KafkaConnection): Session {
    // The last result is cached, because this is called several times for each exchange (`npm run bench -- --only summary`).
    if (this.#last !== null && this.#lastConnection === connection) return this.#last;
    let session = this.#sessions.get(connection);
    if (session === undefined) {
      session = new Session(connection, this.#directory.connected(connection.server, connection.stream, connection.serverName ?? null));
      this.#sessions.set(connection, session);
    }
    this.#lastConnection = connection;
    this.#last = session;
    return session;
  }
}
