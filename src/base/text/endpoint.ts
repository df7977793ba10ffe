/** A host in brackets, or one without a colon, and perhaps a port (RFC 3986, section 3.2). */
const ENDPOINT = /^(?:\[([^\]]*)\]|([^:]*))(?::(\d+))?$/;

/**
 * Splits `192.0.2.1:51234` or `[2001:db8::1]:9092` into the host, without brackets, and the port. The port is empty if there is none. An IPv6
 * address without brackets never has one, although its last group may look like a port.
 */
export function splitEndpoint(endpoint: string): [host: string, port: string] {
  const match = ENDPOINT.exec(endpoint);
  return match === null ? [endpoint, ''] : [match[1] ?? match[2] ?? '', match[3] ?? ''];
}

/** The address of `192.0.2.1:51234` or `[2001:db8::1]:9092`, without port and brackets. A bare address is returned unchanged. */
export function hostOf(endpoint: string): string {
  return splitEndpoint(endpoint)[0];
}

/** The port of `192.0.2.1:51234` or `[2001:db8::1]:9092`; empty for a bare address. */
export function portOf(endpoint: string): string {
  return splitEndpoint(endpoint)[1];
}
