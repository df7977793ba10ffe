import type { Section } from '../../../contract/description.ts';
import { message, plain } from '../../../contract/message.ts';
import { type Broker, brokerWithId, clusterIdOf } from '../../entities/brokers.ts';
import * as say from '../../findings/say.ts';
import { elapsed, spanOf } from '../../instants.ts';
import { offerSentences } from './connection-section.ts';
import type { PageFacts } from './page-facts.ts';
import { name, table } from './table.ts';

/** A broker that sent nothing for this long at the end is worth a line: followers and consumers fetch twice a second. */
const SILENT_MILLIS = 5000;

/** The addresses that were advertised for a broker, beside those at which clients reached it. */
export function listenerSection(facts: PageFacts, broker: Broker): Section {
  const { cluster, details } = facts;
  const all = [...details.listeners.values()].filter(({ server }) => clusterIdOf(cluster, server) === broker.clusterId);
  const own = all.filter(({ nodeId, server }) => brokerWithId(cluster, nodeId, server) === broker);
  const sharing = ({ host, port }: (typeof all)[number]) =>
    all.filter((each) => each.host === host && each.port === port && each.nodeId !== broker.nodeId);
  const reached = broker.servers.filter((server) => facts.connections.some((each) => each.server === server));
  const lastResponses = reached.flatMap((server) => cluster.servers.of(server).lastResponse ?? []);
  const lastResponse = lastResponses.length > 0 && facts.scope.filter === null && spanOf(lastResponses).last;
  return table(
    facts,
    'Listeners',
    own,
    [
      { heading: 'advertised as', of: ({ host, port }) => message`${name('host', host)}:${port}` },
      {
        heading: 'also advertised for',
        of: (each) =>
          sharing(each).length === 0 ? null : say.brokers(sharing(each).map(({ nodeId, server }) => brokerWithId(cluster, nodeId, server))),
      },
    ],
    {
      note: say.joined(
        '; ',
        own.length === 0 && plain('no advertised address seen'),
        reached.length > 0 && message`connections went to ${say.listed(reached.map(say.server))}`,
      ),
      facts: [
        ...reached.flatMap((server) => offerSentences(facts, server)),
        lastResponse &&
          elapsed(lastResponse, facts.end) > SILENT_MILLIS &&
          message`its last response came at ${facts.when(lastResponse)}, ${say.duration(elapsed(lastResponse, facts.end))} before the end of the capture`,
      ],
    },
  );
}
