import { message } from '../../../printed/message.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import * as see from '../../findings/see.ts';
import { elapsed } from '../../instants.ts';

export const configStorm: Rule = {
  code: 'config-storm',
  docs: {
    what: 'A client asked for all configs at least 100 times within a minute.',
    routineWhen: 'The cluster is small enough not to notice.',
    action: "Lengthen the tool's refresh interval, or have it ask for fewer keys.",
  },
  *find({ requests, capture }) {
    const minutes = elapsed(capture.start, capture.end) / 60_000;
    for (const [clientId, client] of requests.configClients) {
      if (!client.isStorm) continue;
      const [host = '', principal = null] = [client.addresses[0], client.principals[0]];
      const average = Math.round(client.requests / minutes);
      const rate =
        average >= 100 && minutes >= 1 ? message`${average} times a minute` : message`${client.busiest.most ?? 0} times within a minute`;
      yield {
        message: message`${say.sender({ client: { id: clientId, host }, principal })} asks for all configs ${rate}`,
        count: client.requests,
        first: client.first,
        last: client.last,
        client: host,
        clientId,
        principal,
        see: ['-f', 'line', ...see.byClient(clientId)],
      };
    }
  },
};
