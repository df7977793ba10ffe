import { sumOf } from '../../../printed/grouped.ts';
import { message, plain, typed } from '../../../printed/message.ts';
import { errorCodesOf } from '../../../schema/error-codes.ts';
import { blockedDuring } from '../../findings/harm.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import * as see from '../../findings/see.ts';
import { spanOf } from '../../instants.ts';

const wrongBroker = errorCodesOf('NOT_LEADER_OR_FOLLOWER', 'NOT_COORDINATOR');

export const addressShared: Rule = {
  code: 'address-shared',
  docs: {
    what: 'Several brokers or clusters are behind one address.',
    routineWhen: 'It is a load balancer that is used only in bootstrap.servers.',
    action:
      'First make each broker reachable at an address of its own, which its certificate covers. ' +
      'Then put that into advertised.listeners.',
  },
  *find({ bootstraps, errors }) {
    for (const [address, { nodeIds, origin }] of bootstraps.sharedAddresses) {
      const misdirected = errors.all().filter((each) => wrongBroker.has(each.code) && each.origin.server === origin.server);
      const count = sumOf(misdirected, (each) => each.count);
      const effect =
        count === 0
          ? ''
          : message`; ${say.counted(count, 'request')} reached the wrong one (${say.listed(misdirected.map(({ code }) => say.error(code)))})`;
      yield {
        message: message`Brokers ${say.listed(nodeIds.map(say.node))} advertise the same address, ${say.endpoint(address)}: each needs its own${effect}`,
        count: nodeIds.length,
        ...spanOf([origin, ...misdirected]),
        server: origin.server,
        see: ['-f', 'line', '--api', 'Metadata', '--server', origin.server.address],
        harm: count === 0 ? null : blockedDuring(misdirected.flatMap((each) => [each.origin, each.latest])),
        subjects: misdirected,
      };
    }
    for (const [kind, identities] of [
      ['brokers', bootstraps.brokersAt],
      ['clusters', bootstraps.clustersAt],
    ] as const) {
      // A broker that was replaced has two ids too, but the first never comes back.
      for (const [server, { ids }] of [...identities].filter(([, { alternates }]) => alternates)) {
        const names = say.listed(ids.map(({ id }) => (kind === 'brokers' ? plain(id) : typed('cluster', id))));
        yield {
          message: message`${say.server(server)} leads to several ${kind}, ${names}, in turn: a load balancer, most likely; a request for one of them may reach another`,
          count: ids.length,
          ...spanOf(ids.map(({ origin }) => origin.last)),
          server,
          see: see.lines(kind === 'brokers' ? 'DescribeConfigs' : 'Metadata', ['--server', server.address]),
        };
      }
    }
  },
};
