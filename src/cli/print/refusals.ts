import { sumOf } from '../../base/collections.ts';
import { portOf } from '../../base/text/endpoint.ts';
import { countText, pluralize } from '../../base/text/quantities.ts';
import { hasKafkaPort } from '../../contract/address.ts';
import type { Totals } from '../../dissection/interfaces.ts';
import type { Run } from '../run/run.ts';

const MAX_NAMED_SERVERS = 3;

/** A sentence such as `10.0.0.1:9092 refused 18 connections.` It covers only servers that may be brokers, and is null if none refused. */
export function refusalsText({ totals, redactor }: Run): string | null {
  if (totals === undefined) return null;

  const mayBeBroker = brokerTest(totals);
  const refusals = [...totals.refusals].filter(([server]) => mayBeBroker(server)).sort(([, one], [, other]) => other - one);
  if (refusals.length === 0) return null;

  const named = refusals.slice(0, MAX_NAMED_SERVERS).map(([server]) => redactor?.value('endpoint', server) ?? server);
  const more = refusals.length > named.length ? ` and ${countText(refusals.length - named.length)} more` : '';
  const connections = sumOf(refusals, ([, count]) => count);
  return `${named.join(', ')}${more} refused ${pluralize(connections, 'connection')}.`;
}

/**
 * Returns a test for whether a server may be a broker, since a capture may have other services too. If the capture has Kafka traffic, the
 * server must use the port of a known broker, or one of Kafka's usual ports. Otherwise, any server may be a broker.
 */
function brokerTest({ brokers, connections }: Totals): (server: string) => boolean {
  if (connections.kafka === 0) return () => true;

  const ports = new Set(Array.from(brokers, portOf));
  return (server) => (ports.has(portOf(server)) || hasKafkaPort(server)) && !isOtherLocalhost(server, brokers);
}

/**
 * Whether `server` is `[::1]:9092` while the broker is at `127.0.0.1:9092`, or the reverse, on any port. Such a refusal is harmless: a
 * client tries both addresses of `localhost`, and a broker often listens on only one.
 */
function isOtherLocalhost(server: string, brokers: ReadonlySet<string>): boolean {
  const localhost = ['127.0.0.1', '[::1]'].map((host) => `${host}:${portOf(server)}`);
  return localhost.includes(server) && !brokers.has(server) && localhost.some((endpoint) => brokers.has(endpoint));
}
