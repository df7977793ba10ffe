import { groupByFields } from '../../../base/collections.ts';
import { spanOf } from '../../../request/instants.ts';
import { message } from '../../../wording/message.ts';
import { speaksPlaintextKafka } from '../../entities/brokers/kafka-servers.ts';
import { withServerAndHost } from '../../entities/connections/connections.ts';
import { aboutServers, type Rule } from '../../findings/rule.ts';
import * as say from '../../names/say.ts';

export const notAKafkaClient: Rule = {
  code: 'not-a-kafka-client',
  docs: {
    title: 'Other protocol on a Kafka listener',
    what: 'A program speaks HTTP, SSH or the ZooKeeper protocol to a Kafka listener.',
    routineWhen: 'The program is a scanner or a health check.',
    action: 'Correct the address that the program uses. The broker logs an InvalidReceiveException each time.',
  },
  *find(model) {
    const foreignConnections = model.connections.foreign
      .all()
      .map((each) => withServerAndHost(model, each))
      .filter(({ protocol, server }) => protocol !== 'TLS' && protocol !== 'unknown' && speaksPlaintextKafka(model, server));

    for (const group of groupByFields(foreignConnections, ({ host, server, protocol }) => [host, server, protocol])) {
      const [{ client, host, server, protocol }] = group;
      const connections = say.atLeastIf(model.connections.foreign.hasEvicted, say.pluralize(group.length, 'connection'));
      yield {
        title: message`host ${say.host(host)} speaks ${protocol} to a Kafka listener`,
        text: [
          message`host ${say.host(host)} sent ${protocol} to ${say.listener(model, server)} on ${connections}`,
          message`that listener speaks only the Kafka protocol`,
        ],
        about: { ...aboutServers(model, [server]), hosts: [host] },
        count: group.length,
        ...spanOf(group.map(({ at }) => at)),
        client,
        server,
        evidence: { view: 'trace', server, host },
      };
    }
  },
};
