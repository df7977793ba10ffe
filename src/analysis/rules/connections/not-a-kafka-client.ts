import { hostOf } from '../../../printed/address.ts';
import { grouped } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import { resolved, speaksPlaintextKafka } from '../../entities/connections.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { spanOf } from '../../instants.ts';

export const notAKafkaClient: Rule = {
  code: 'not-a-kafka-client',
  docs: {
    what: 'Something speaks HTTP, SSH or ZooKeeper to a Kafka listener.',
    routineWhen: 'It is a scanner or a health check.',
    action: "Correct that program's address. The broker logs an InvalidReceiveException each time.",
  },
  *find(cluster) {
    const strangers = cluster.connections.foreign
      .all()
      .map((each) => resolved(cluster, each))
      .filter(({ protocol, server }) => protocol !== 'TLS' && protocol !== 'unknown' && speaksPlaintextKafka(cluster, server));
    for (const group of grouped(strangers, ({ client, server, protocol }) => [hostOf(client), server, protocol])) {
      const [{ client, server, protocol }] = group;
      yield {
        message: message`${say.host(client)} speaks ${protocol} to the Kafka listener ${say.server(server)}, on ${say.counted(group.length, 'connection')}`,
        count: group.length,
        ...spanOf(group.map(({ at }) => at)),
        client,
        server,
        see: ['summary', '--rows', 'notKafka'],
      };
    }
  },
};
