import { grouped } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import { apiNames } from '../../../schema/api-keys.ts';
import { int16, int32 } from '../../../wire/bytes.ts';
import { beginsWith, connectionOf, tcpConnections } from '../../entities/connections.ts';
import { blockedDuring } from '../../findings/harm.ts';
import { type Rule, sentBy } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { elapsed, spanOf } from '../../instants.ts';
import type { Origin } from '../../model/clients.ts';
import { TIMEOUT_MILLIS } from '../../timings.ts';
import { perServer } from './shared/per-server.ts';

export const notABroker: Rule = {
  code: 'not-a-broker',
  docs: {
    what: 'A client speaks Kafka to a web server, an SSH server or a KRaft controller.',
    routineWhen: 'Never.',
    action: "Correct the client's bootstrap.servers.",
  },
  *find(cluster) {
    for (const [protocol, greeting] of [
      ['HTTP', 'HTTP/'],
      ['SSH', 'SSH-'],
    ] as const) {
      const wrong = tcpConnections(cluster).filter(
        ({ clientBegins, serverBegins }) => beginsWith(serverBegins, greeting) && isKafkaRequest(clientBegins),
      );
      yield* perServer(wrong, ({ server, clients, some }) => ({
        message: message`${server} is not a Kafka broker: it replied to ${clients} in ${protocol}, on ${some}; bootstrap.servers has the wrong address or port`,
      }));
    }
    // Only a controller has no Metadata API. Brokers connect to it too, and send requests of their own unless they are cut short.
    const hasGivenUp = (origin: Origin) => {
      const connection = connectionOf(cluster, origin);
      return (
        elapsed(origin.first, origin.last) < TIMEOUT_MILLIS &&
        (connection?.endedBy === 'client' || elapsed(origin.last, cluster.capture.end) > TIMEOUT_MILLIS)
      );
    };
    const astray = [...cluster.bootstraps.unfinished.values()]
      .filter(({ addresses }) => addresses.length === 0)
      .map(({ origin }) => origin);
    for (const origins of grouped(astray.filter(hasGivenUp), ({ server }) => server)) {
      const [{ server }] = origins;
      yield {
        message: message`${say.server(server)} is a KRaft controller, and has no metadata for ${say.clientIds(origins)}: bootstrap.servers needs a broker's address`,
        count: origins.length,
        ...spanOf(origins.map(({ last }) => last)),
        ...sentBy(origins[0]),
        see: ['-f', 'line', '--api', 'ApiVersions', '--server', server.address],
        harm: blockedDuring(origins),
      };
    }
  },
};

/** A size below 16 MiB, and the key of an API. */
function isKafkaRequest(bytes: Uint8Array): boolean {
  return bytes.length >= 12 && bytes[0] === 0 && int32(bytes, 0) >= 8 && apiNames.has(int16(bytes, 4));
}
