import { connectionFrom, ordersMetadata } from '../../../helpers/cluster-lab.ts';
import {
  apiVersions,
  describeConfigs,
  metadata,
  type Raw,
  type ScriptedConnection,
  type ScriptedExchange,
  saslAuthenticate,
  saslHandshake,
} from '../../../helpers/lab.ts';

export const rawText = (at: number, side: Raw['from'], text: string): Raw => ({
  at,
  from: side,
  bytes: Buffer.from(text, 'latin1'),
});
export const clientHello = rawText(1, 'client', '\x16\x03\x01\x00\x05\x01\x00\x00\x01\x00');
const HANDSHAKE_FAILURE = 40;
export const alert = (side: Raw['from'], code = HANDSHAKE_FAILURE) =>
  rawText(1.1, side, `\x15\x03\x03\x00\x02\x02${String.fromCharCode(code)}`);
export const browser = rawText(1, 'client', 'GET / HTTP/1.1\r\nHost: broker\r\n\r\n');
export const offer = (...keys: number[]): ScriptedExchange => ({
  ...apiVersions(1, 'kgo', 'v1'),
  response: { errorCode: 0, throttleTimeMs: 0, apiKeys: keys.map((apiKey) => ({ apiKey, minVersion: 0, maxVersion: 12 })) },
});
export const hello = offer(0, 3, 32);
export const read = (at: number, version = 4) => describeConfigs(at, 'topic:orders', [], { version });
export const served = connectionFrom('other', [ordersMetadata(0), read(2)]);
export const closedAfter = (...script: (ScriptedExchange | Raw)[]): ScriptedConnection => ({ script, closedBy: 'server' });
export const attempt = (server: string, syn: 'refused' | 'ignored', retransmissions = 0): ScriptedConnection => ({
  script: [],
  server,
  syn,
  retransmissions,
  closedAt: 1,
});
const authenticate = saslAuthenticate(2, '\0ann\0pass');
export const loginFor60s = [
  saslHandshake(1, 'PLAIN'),
  { ...authenticate, response: { ...authenticate.response, sessionLifetimeMs: 60_000 } },
];
export const clusters = (...ids: string[]) =>
  connectionFrom(
    'ui',
    ids.map((id, at) => metadata(at, [], id)),
  );

export const oneEachSecond = (length: number, connection: (at: number) => ScriptedConnection) =>
  Array.from({ length }, (_, index) => connection(index + 1));
const apiKeys = [3, 18, 32].map((apiKey) => ({ apiKey, minVersion: 0, maxVersion: 12 }));
export const helloAt = (at: number) => ({ ...apiVersions(at, 'kgo', 'v1'), response: { errorCode: 0, throttleTimeMs: 0, apiKeys } });
