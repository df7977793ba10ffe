import { message, typed } from '../../../printed/message.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import * as see from '../../findings/see.ts';
import { spanOf } from '../../instants.ts';

export const clustersMixed: Rule = {
  code: 'clusters-mixed',
  docs: {
    what: 'One client id on one host got metadata from several clusters.',
    routineWhen: 'The client works with both on purpose, as MirrorMaker does, or several programs share the id.',
    action: 'Check that all its bootstrap.servers belong to one cluster.',
  },
  *find({ bootstraps }) {
    for (const [client, { ids, alternates }] of bootstraps.clustersOf) {
      if (ids.length < 2 || client.id === null || ids.some(({ origin }) => bootstraps.clustersAt.get(origin.server)?.alternates)) continue;
      const clusters = say.listed(ids.map(({ id, origin }) => message`${typed('cluster', id)} (${say.server(origin.server)})`));
      yield {
        message: message`${say.clientId(client.id)} at ${say.host(client.host)} got metadata from ${ids.length} clusters, ${clusters}: its bootstrap.servers mix them, unless ${alternates ? 'it works with both on purpose' : 'it was moved'} or several programs share the id`,
        count: ids.length,
        ...spanOf(ids.map(({ origin }) => origin.last)),
        client: client.host,
        clientId: client.id,
        see: see.lines('Metadata', see.byClient(client.id)),
      };
    }
  },
};
