import { hostOf, portOf } from '../../printed/address.ts';
import type { ExchangeLine } from './report.ts';

/**
 * Finds an exchange in whichever file holds it. `tcp.stream` would not: Wireshark counts streams in each file, and we over all files. Redaction
 * keeps ports, but not addresses.
 */
export function wiresharkFilter({ client, server, correlationId }: ExchangeLine, isRedacted: boolean): string {
  const terms = [client, server].flatMap((endpoint) => {
    const host = hostOf(endpoint).replace(/[[\]]/g, '');
    return [...(isRedacted ? [] : [`${host.includes(':') ? 'ipv6' : 'ip'}.addr == ${host}`]), `tcp.port == ${portOf(endpoint)}`];
  });
  return [...new Set(terms), `kafka.correlation_id == ${correlationId}`].join(' and ');
}
