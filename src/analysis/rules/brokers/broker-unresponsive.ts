import { message } from '../../../printed/message.ts';
import { attributed } from '../../findings/coverage.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import * as see from '../../findings/see.ts';
import { describeOutage } from './shared/outage-finding.ts';
import { outages } from './shared/outages.ts';
import { silentServers } from './shared/silent-servers.ts';

export const brokerUnresponsive: Rule = {
  code: 'broker-unresponsive',
  docs: {
    title: 'Unresponsive broker',
    what:
      'A broker kept its connections open, but sent no responses or stopped fetching as a follower. Other brokers delay their responses ' +
      'to acks=all requests until it leaves the ISR.',
    routineWhen: 'Never.',
    action: 'Look for a long garbage collection, a stalled disk, or a paused VM or container on that broker.',
  },
  *find(cluster) {
    yield* silentServers(cluster);
    for (const outage of outages(cluster).filter(({ kind }) => kind === 'unresponsive')) {
      const { broker, clients, millis, delay, members } = describeOutage(cluster, outage);
      const time = message`for ${outage.back === null ? 'the last ' : ''}${say.duration(millis)}`;
      const what =
        outage.servers.length > 0
          ? attributed(cluster, outage.seenAt, {
              blamed: message`responded to nothing ${time}, with its connections open: frozen, most likely`,
              seen: message`was not heard from ${time}, with its connections open`,
            })
          : message`was silent as a follower ${time}: frozen or cut off, most likely`;
      yield {
        ...members,
        message: say.joined('; ', message`${broker} ${what}`, delay?.effect, outage.back && message`then it recovered`),
        count: 1,
        see: outage.servers.length > 0 ? see.steps(['--server', outage.seenAt.address]) : see.lines('all', ['--slower-than', '2s']),
        harm: { kind: 'blocked', clients: clients, millis },
      };
    }
  },
};
