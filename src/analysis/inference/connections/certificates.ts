import type { PacketTime } from '../../../pipeline/capture/packet.ts';
import type { CertificateFacts, TlsFacts } from '../../../pipeline/tls/tls-facts.ts';
import { isAdvertisedByAddress } from '../../entities/brokers/brokers.ts';
import type { WithServerAndHost } from '../../entities/connections/connections.ts';
import type { Model } from '../../model/model.ts';

type Handshake = Pick<WithServerAndHost<TlsFacts>, 'server' | 'serverName' | 'lacksServerName'>;

/** Whether a server's certificate has the host name or address that the client used. */
export function nameCoverage(model: Model, { altNames }: CertificateFacts, handshake: Handshake): 'covered' | 'missing' | 'unknown' {
  const name = requestedName(model, handshake);
  // Without alternative names, some libraries compare the subject's common name instead.
  if (altNames === undefined || name === null) return 'unknown';
  return altNames.some((altName) => covers(altName, name)) ? 'covered' : 'missing';
}

export function hasExpired({ notAfter }: CertificateFacts, at: PacketTime): boolean {
  return Date.parse(notAfter) < at.seconds * 1000;
}

/**
 * The name or IP address that the client connected to; null if it is unknown. Clients send no SNI for an IP address, but Java also omits it
 * for a host name without a dot. So a missing SNI is taken to mean an IP address only if the broker advertises one.
 */
function requestedName(model: Model, { server, serverName, lacksServerName }: Handshake): string | null {
  if (serverName !== null) return serverName;
  return lacksServerName && isAdvertisedByAddress(model, server) ? server.host : null;
}

/** Whether a subject alternative name matches a host. A wildcard stands for exactly one label (RFC 9525, section 6.3). */
export function covers(altName: string, host: string): boolean {
  const pattern = normalized(altName);
  const name = normalized(host);
  const wildcardForName = name.replace(/^[^.]+(?=\.)/, '*');
  return pattern === name || pattern === wildcardForName;
}

/** An IPv6 address has many spellings, of which `URL` gives the canonical one. In a name, the case and a final dot don't matter. */
function normalized(host: string): string {
  const asIpv6 = `http://[${host}]`;
  return URL.canParse(asIpv6) ? new URL(asIpv6).hostname : host.toLowerCase().replace(/\.$/, '');
}
