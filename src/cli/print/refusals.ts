import { sumOf } from '../../base/collections.ts';
import { portOf } from '../../base/text/endpoint.ts';
import { countText, pluralize } from '../../base/text/quantities.ts';
import { hasKafkaPort } from '../../contract/address.ts';
import type { Totals } from '../../dissection/interfaces.ts';
import type { Run } from '../run/run.ts';

const NAMED_SERVERS = 3;

/** `10.0.0.1:9092 refused 18 connections.` Null if no server that may be a broker refused any. */
export function refusalsText({ totals, redactor }: Run): string | null {
  if (totals === undefined) return null;

  const mayBeBroker = brokerTest(totals);
  const refusals = [...totals.refusals].filter(([server]) => mayBeBroker(server)).sort(([, one], [, other]) => other - one);
  if (refusals.length === 0) return null;

  const named = refusals.slice(0, NAMED_SERVERS).map(([server]) => redactor?.value('endpoint', server) ?? server);
  const more = refusals.length > named.length ? ` and ${countText(refusals.length - named.length)} more` : '';
  const connections = sumOf(refusals, ([, count]) => count);
  return `${named.join(', ')}${more} refused ${pluralize(connections, 'connection')}.`;
}

/** A capture may have other services too. So if it has Kafka traffic, only the ports of its brokers and Kafka's usual ports count. */
function brokerTest({ brokers, connections }: Totals): (server: string) => boolean {
  if (connections.kafka === 0) return () => true;

  const ports = new Set(Array.from(brokers, portOf));
  return (server) => (ports.has(portOf(server)) || hasKafkaPort(server)) && !isOtherLocalhost(server, brokers);
}

/** A client tries both addresses of `localhost`, and a broker often listens on only one. */
function isOtherLocalhost(server: string, brokers: ReadonlySet<string>): boolean {
  const localhost = ['127.0.0.1', '[::1]'].map((host) => `${host}:${portOf(server)}`);
  return localhost.includes(server) && !brokers.has(server) && localhost.some((endpoint) => brokers.has(endpoint));
}
