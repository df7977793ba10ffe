import { int32, uint16 } from '../../base/wire/bytes.ts';

/** The protocol of a connection that isn't plaintext Kafka. */
export interface ForeignProtocol {
  readonly name: 'TLS' | 'HTTP' | 'SSH' | 'ZooKeeper' | 'unknown';
  /** A description, such as `TLS 1.3, server name "broker.example.com"`. It contains text from the wire: escape it before printing. */
  readonly detail: string;
  /** Set if the protocol is unknown, but the client's first bytes resemble a Kafka request. */
  readonly mistake?: FirstRequestMistake;
}

/** The mistakes that make a client's first request pass for another protocol, in words that follow "a request". */
export const MISTAKE_WORDS = {
  'no-size': 'without a size prefix',
  'little-endian-size': 'with a little-endian size prefix',
  'little-endian-header': 'with a little-endian size prefix and header',
  'compact-client-id': 'whose header has the client id as a compact string',
  'int32-client-id': 'whose header gives the length of the client id as an int32',
  header: 'with a malformed header',
} as const;

export interface FirstRequestMistake {
  readonly kind: keyof typeof MISTAKE_WORDS;
  readonly apiKey: number;
  readonly apiVersion: number;
}

const FIRST_TLS_TYPE = 20;
const TLS_HEADER_BYTES = 5;
const HTTP_STARTS = ['GET ', 'POST', 'HEAD', 'PUT ', 'DELE', 'OPTI', 'PATC', 'CONN', 'TRAC', 'HTTP', 'PRI '];
/** ZooKeeper's four-letter words (its administrator's guide). */
const ZOOKEEPER_WORDS = [
  'conf',
  'cons',
  'crst',
  'dump',
  'envi',
  'ruok',
  'srst',
  'srvr',
  'stat',
  'wchs',
  'wchc',
  'wchp',
  'mntr',
  'dirs',
  'hash',
  'isro',
  'gtmk',
  'stmk',
  'imok',
];
/** ZooKeeper's operation codes (ZooDefs.OpCode). Those from create to multiRead begin with a path; ping and close have no body. */
const ZOOKEEPER_CREATE = 1;
const ZOOKEEPER_MULTI_READ = 22;
const ZOOKEEPER_PING = 11;
const ZOOKEEPER_CLOSE = -11;
const ZOOKEEPER_PING_ID = -2;
const ZOOKEEPER_PASSWORD_BYTES = 16;
const SLASH = 0x2f;
const LONGEST_LINE_BYTES = 2048;
const TLS_VERSIONS = new Map([
  [0x0300, 'SSL 3.0'],
  [0x0301, 'TLS 1.0'],
  [0x0302, 'TLS 1.1'],
  [0x0303, 'TLS 1.2'],
  [0x0304, 'TLS 1.3'],
]);

/**
 * Recognises another protocol by the first bytes of either side; null if they match none. `inMiddle` means that the bytes are not the first
 * of their stream. They may then be text inside a Kafka record, such as a log line, so a whole line of the protocol must match.
 */
export function foreignProtocol(bytes: Uint8Array, start: number, end: number, inMiddle: boolean): ForeignProtocol | null {
  if (end - start < 4) return null;
  // A plausible Kafka size prefix begins with a small byte. Of the other protocols, only ZooKeeper and a run of zeros begin that way.
  const first = bytes[start] as number;
  if (first === 0 && !inMiddle && isZeros(bytes, start, end)) return { name: 'unknown', detail: 'zeros' };
  if (first === 0 && isZooKeeperRequest(bytes, start, end)) return { name: 'ZooKeeper', detail: "a ZooKeeper client's session" };
  if (first < FIRST_TLS_TYPE) return null;
  if (inMiddle ? areTlsRecords(bytes, start, end) : isTlsRecord(bytes, start)) return { name: 'TLS', detail: tlsDetail(bytes, start, end) };
  const named = textProtocol(String.fromCharCode(...bytes.subarray(start, start + 4)));
  return named === null || (inMiddle && !isWholeLine(bytes, start, end)) ? null : named;
}

/** The protocol whose lines begin with these four characters. */
function textProtocol(word: string): ForeignProtocol | null {
  if (HTTP_STARTS.includes(word)) return { name: 'HTTP', detail: 'HTTP' };
  if (word === 'SSH-') return { name: 'SSH', detail: 'SSH' };
  if (ZOOKEEPER_WORDS.includes(word)) return { name: 'ZooKeeper', detail: `ZooKeeper's four-letter word "${word}"` };
  return null;
}

/** A TLS record header (RFC 8446, section 5.1): content type 20 to 23, major version 3, a length of at most 2^14 + 2048. */
function isTlsRecord(bytes: Uint8Array, start: number): boolean {
  const type = bytes[start] as number;
  const minor = bytes[start + 2] as number;
  return type >= FIRST_TLS_TYPE && type <= 23 && bytes[start + 1] === 3 && minor <= 4 && (bytes[start + 3] as number) <= 0x48;
}

/** Whether each record of a segment is followed by another. SSL 3.0 is left out, since its header reads as a small little-endian number. */
function areTlsRecords(bytes: Uint8Array, start: number, end: number): boolean {
  for (let at = start; at + TLS_HEADER_BYTES <= end; at += TLS_HEADER_BYTES + uint16(bytes, at + 3)) {
    if (!isTlsRecord(bytes, at) || bytes[at + 2] === 0) return false;
  }
  return end - start >= TLS_HEADER_BYTES;
}

/** A request or status line of HTTP, an SSH identification string (RFC 4253, section 4.2), or a four-letter word by itself. */
function isWholeLine(bytes: Uint8Array, start: number, end: number): boolean {
  const text = String.fromCharCode(...bytes.subarray(start, Math.min(end, start + LONGEST_LINE_BYTES)));
  return /^(?:[A-Z]+ [^\r\n]* HTTP\/[0-9.]+\r\n|HTTP\/[0-9.]+ [0-9]{3}[^\r\n]*\r\n|SSH-[0-9.]+-[^\r\n]+\r?\n|[a-z]{4}\r?\n?$)/.test(text);
}

/**
 * Recognises a ZooKeeper request. Its frames resemble Kafka's: a size, then an id and an operation where Kafka has the API key, version and
 * correlation id (zookeeper.jute: ConnectRequest, RequestHeader).
 */
function isZooKeeperRequest(bytes: Uint8Array, start: number, end: number): boolean {
  const size = int32(bytes, start);
  if (end - start < 12) return false;
  const id = int32(bytes, start + 4);
  const operation = int32(bytes, start + 8);
  if (size === 8) return operation === ZOOKEEPER_CLOSE || (id === ZOOKEEPER_PING_ID && operation === ZOOKEEPER_PING);
  // ConnectRequest: protocol version 0 and a password of 16 bytes, after which newer clients add a read-only flag.
  if (size === 44 || size === 45) {
    if (id === 0 && end - start >= 32 && int32(bytes, start + 28) === ZOOKEEPER_PASSWORD_BYTES) return true;
  }
  if (operation < ZOOKEEPER_CREATE || operation > ZOOKEEPER_MULTI_READ || end - start < 17) return false;
  const pathLength = int32(bytes, start + 12);
  return id > 0 && pathLength > 0 && pathLength <= size - 12 && bytes[start + 16] === SLASH;
}

function isZeros(bytes: Uint8Array, start: number, end: number): boolean {
  for (let i = start; i < Math.min(end, start + 64); i++) if (bytes[i] !== 0) return false;
  return end - start >= 8;
}

/** The version and server name in a ClientHello (RFC 8446, section 4.1.2; RFC 6066, section 3), as far as these bytes contain them. */
function tlsDetail(bytes: Uint8Array, start: number, end: number): string {
  const isClientHello = bytes[start] === 22 && start + 43 < end && bytes[start + 5] === 1;
  if (!isClientHello) return bytes[start] === 22 ? 'TLS handshake' : 'TLS';
  let version = uint16(bytes, start + 9);
  let serverName: string | null = null;
  for (const { type, from, to } of clientHelloExtensions(bytes, start + 43, end)) {
    if (type === 0 && to - from > 5) serverName = text(bytes, from + 5, Math.min(to, from + 5 + uint16(bytes, from + 3)));
    if (type === 43) version = Math.max(version, ...offeredVersions(bytes, from, to));
  }
  const name = TLS_VERSIONS.get(version) ?? 'TLS';
  return serverName === null ? `${name} handshake` : `${name} handshake, server name "${serverName}"`;
}

function* clientHelloExtensions(bytes: Uint8Array, sessionId: number, end: number): Generator<{ type: number; from: number; to: number }> {
  const suites = sessionId + 1 + (bytes[sessionId] as number);
  if (suites + 2 > end) return;
  const compressions = suites + 2 + uint16(bytes, suites);
  if (compressions + 1 > end) return;
  let at = compressions + 1 + (bytes[compressions] as number) + 2;
  while (at + 4 <= end) {
    const from = at + 4;
    const to = from + uint16(bytes, at + 2);
    if (to > end) return;
    yield { type: uint16(bytes, at), from, to };
    at = to;
  }
}

/** The supported_versions extension (RFC 8446, section 4.2.1), without GREASE values. */
function offeredVersions(bytes: Uint8Array, from: number, to: number): number[] {
  const versions: number[] = [];
  for (let at = from + 1; at + 2 <= to; at += 2) versions.push(uint16(bytes, at));
  return versions.filter((version) => TLS_VERSIONS.has(version));
}

function text(bytes: Uint8Array, start: number, end: number): string {
  return new TextDecoder().decode(bytes.subarray(start, end));
}
