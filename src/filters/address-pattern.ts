import ipaddr from 'ipaddr.js';
import { FilterError } from '../errors.ts';

/** Whether an endpoint (`192.0.2.1:51234`, `[2001:db8::1]:9092`) matches the filter. */
export type EndpointTest = (endpoint: string) => boolean;

type Address = ipaddr.IPv4 | ipaddr.IPv6;

interface Endpoint {
  readonly address: Address;
  readonly port: number;
}

/** An address or network in brackets, with an optional port. `WITH_PORT` matches the form without brackets, which can't be IPv6. */
const BRACKETED = /^\[([^\]]+)\](?::(\d+))?$/;
const WITH_PORT = /^([^:]*):(\d+)$/;
/**
 * A connection id in a broker's log: `BROKER:PORT-CLIENT:PORT`, then up to two counters, depending on the release (`ServerConnectionId`).
 */
const CONNECTION_ID = /^([^-]+:\d+)-([^-]+:\d+)(?:-\d+){0,2}$/;
/**
 * The prefix that Java's `InetAddress.toString` puts before an address: `kafka-1/10.0.0.2`, `/10.0.0.2` or `10.0.0.2/10.0.0.2`. A network
 * with a mask (`10.0.0.0/255.0.0.0`) must not match.
 */
const JAVA_HOST_NAME = /^(?:[a-z\d._-]*[a-z][a-z\d._-]*)?\/|^([^/]+)\/(?=\[?\1)/i;
/** Java writes all eight groups of an IPv6 address, so a ninth is the port. */
const JAVA_IPV6_WITH_PORT = /^((?:[\da-f]{1,4}:){7}[\da-f]{1,4}):(\d+)$/i;
/** The interface of a link-local address (RFC 4007), which packets don't carry. */
const ZONE = /%[\w.]+/;
const MAX_PORT = 65_535;
/** The number of endpoints whose result is cached. There are far fewer connections than exchanges. */
const CACHED_ENDPOINTS = 1024;

/**
 * Parses an option's value: an address (`10.0.0.2`, `2001:db8::1`), a network (`10.0.0.0/8`, `2001:db8::/32`), a port (`9092` or `:9092`),
 * an address or network with a port (`10.0.0.2:9092`, `[2001:db8::1]:9092`), or several of these separated by commas. An IPv4-mapped IPv6
 * address is treated as its IPv4 address. The forms of Kafka's logs are accepted too: `/10.0.0.2:9092`, `kafka-1/10.0.0.2:9092`, and a
 * connection id, of which `--client` uses the client's address and `--server` the broker's.
 */
export function parseEndpoints(option: string, asked: string): EndpointTest {
  const tests = asked.split(',').map((part) => endpointTest(option, part.trim()));
  const matches = (text: string) => {
    const endpoint = readEndpoint(text);
    return endpoint !== null && tests.some((test) => test(endpoint));
  };

  const known = new Map<string, boolean>();
  return (text) => {
    if (known.size > CACHED_ENDPOINTS) known.clear();
    return known.getOrInsertComputed(text, matches);
  };
}

function endpointTest(option: string, asked: string): (endpoint: Endpoint) => boolean {
  if (/^:?\d+$/.test(asked)) {
    const wanted = portOf(option, asked.replace(':', ''));
    return ({ port }) => port === wanted;
  }

  const text = withoutLogSyntax(option, asked);
  const [, host = text, port] = BRACKETED.exec(text) ?? WITH_PORT.exec(text) ?? JAVA_IPV6_WITH_PORT.exec(text) ?? [];
  const isInside = networkTest(option, asked, host);
  if (port === undefined) return ({ address }) => isInside(address);

  const wanted = portOf(option, port);
  return (endpoint) => endpoint.port === wanted && isInside(endpoint.address);
}

function withoutLogSyntax(option: string, asked: string): string {
  const [, server = asked, client = asked] = CONNECTION_ID.exec(asked) ?? [];
  return (option === '--client' ? client : server).replace(JAVA_HOST_NAME, '').replace(ZONE, '');
}

function networkTest(option: string, asked: string, host: string): (address: Address) => boolean {
  const [text = '', bits, ...rest] = host.split('/');
  const address = parseAddress(text);
  if (address === null || rest.length > 0) throw notAnAddress(option, asked);
  if (bits === undefined) return (other) => other.toString() === address.toString();

  const length = Number(bits);
  const longest = address.kind() === 'ipv4' ? 32 : 128;
  if (!/^\d+$/.test(bits) || length > longest) {
    throw new FilterError(
      `${option} ${asked}: the prefix of an ${address.kind() === 'ipv4' ? 'IPv4' : 'IPv6'} network has 0 to ${longest} bits`,
    );
  }
  return (other) => other.kind() === address.kind() && other.match(address, length);
}

/** Accepts IPv4 only as four decimal parts. ipaddr.js would also parse octal parts and single numbers, which users don't intend here. */
function parseAddress(text: string): Address | null {
  if (ipaddr.IPv4.isValidFourPartDecimal(text)) return ipaddr.IPv4.parse(text);
  return ipaddr.IPv6.isValid(text) ? ipaddr.process(text) : null;
}

function portOf(option: string, digits: string): number {
  const port = Number(digits);
  if (port > MAX_PORT) throw new FilterError(`${option}: ports go up to ${MAX_PORT}, not ${digits}`);
  return port;
}

/** Parses the endpoint of a connection; null for a host name. A missing port becomes NaN, which matches no port in a filter. */
function readEndpoint(text: string): Endpoint | null {
  const [, host = text, port] = BRACKETED.exec(text) ?? WITH_PORT.exec(text) ?? [];
  const address = parseAddress(host);
  return address && { address, port: Number(port) };
}

function notAnAddress(option: string, asked: string): FilterError {
  if (option === '--client' && /^[a-z][\w.-]*$/i.test(asked))
    return new FilterError(`--client takes an address: did you mean --client-id ${asked}?`);
  return new FilterError(
    `${option} takes an address, a network or a port, as in 10.0.0.2, 10.0.0.0/8, 2001:db8::/32, :9092, 10.0.0.2:9092 or [2001:db8::1]:9092, not ${asked}`,
  );
}
