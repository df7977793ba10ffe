// Turns the host and port that a broker advertises into the form that addresses have in a capture.

import { isIP } from '../base/platform/node.ts';

export const LOCALHOST = ['127.0.0.1', '::1'];

export function isHostName(host: string): boolean {
  return isIP(host) === 0;
}

/** The IP addresses of an advertised host, as far as they are known without DNS. */
export function ipAddressesOf(host: string): readonly string[] {
  if (host === 'localhost') return LOCALHOST;
  return isHostName(host) ? [] : [host];
}

/** A host and port in the format of captured addresses: IPv6 in its shortest form, in brackets, without a zone. */
export function endpointOf(host: string, port: number): string {
  if (isIP(host) !== 6) return `${host}:${port}`;

  const withoutZone = host.split('%')[0];
  const { hostname } = new URL(`http://[${withoutZone}]`);
  return `${hostname}:${port}`;
}
