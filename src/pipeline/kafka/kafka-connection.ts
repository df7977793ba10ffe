import { type Direction, opposite, type TcpConnection } from '../tcp/stream-sink.ts';
import { ANONYMOUS, type KafkaConnection } from './exchange.ts';

/** Describes a TCP connection as a `KafkaConnection`. `client` is the direction in which the client sends. */
export function connectionOf(tcp: TcpConnection, client: Direction): KafkaConnection {
  const { proxiedFor, headerBytes, natDuplicateOf: original, tls, certificateName, serverName } = tcp;
  // Assigning is faster than spreading optional parts, most of which are empty (`npm run bench -- --only many`).
  const connection: { -readonly [Fact in keyof KafkaConnection]: KafkaConnection[Fact] } = {
    stream: tcp.stream,
    client: tcp.endpoint(client),
    server: tcp.endpoint(opposite(client)),
    fromStart: tcp.opener !== null,
    // Always a member: most captures have connections with and without it, and V8 recompiles every function that meets a second shape.
    opened: tcp.lifetime?.opened ?? undefined,
    principal: principalWithoutSasl(tcp),
    isServed: false,
    isInbound: null,
  };
  if (proxiedFor !== undefined) connection.proxiedFor = proxiedFor;
  if (headerBytes !== undefined) connection.headerBytes = headerBytes;
  if (original)
    connection.beforeNat = { stream: original.stream, client: original.endpoint(client), server: original.endpoint(opposite(client)) };
  if (tls !== undefined) connection.tls = tls;
  if (certificateName !== undefined) connection.certificateName = certificateName;
  if (tcp.asksNoCertificate) connection.asksNoCertificate = true;
  if (serverName !== undefined) connection.serverName = serverName;
  return connection;
}

/** Anonymous, or the name in the client's TLS certificate. Null if that isn't known, or if the capture began after a possible login. */
function principalWithoutSasl({ opener, tls, certificateName }: TcpConnection): string | null {
  if (opener === null) return null;
  if (tls === undefined || certificateName === null) return ANONYMOUS;
  return certificateName === undefined ? null : `User:${certificateName}`;
}
