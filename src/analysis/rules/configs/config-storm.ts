import { DESCRIBE_CONFIGS } from '../../../protocol/schema/api-keys.ts';
import { elapsed } from '../../../request/instants.ts';
import { message } from '../../../wording/message.ts';
import { hasSeveralClusters } from '../../entities/brokers.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../wording/say.ts';

/** Hosts that share a client id and ask about once each are starting up, as in a deployment. They are not polling. */
const MIN_REQUESTS_PER_HOST = 2;

export const configStorm: Rule = {
  code: 'config-storm',
  docs: {
    title: 'Frequent DescribeConfigs requests',
    what:
      'Clients with one client id asked for all configs at least 100 times within a minute. Many hosts that ask only once each are ' +
      'not reported.',
    routineWhen: 'The cluster is small enough not to notice.',
    action: "Lengthen the tool's refresh interval, or have it ask for fewer keys.",
  },
  *find(model) {
    const { requests, capture } = model;
    const minutes = elapsed(capture.start, capture.end) / 60_000;
    for (const [clientId, client] of requests.configClients) {
      const { principals } = client;
      const hosts = [...client.addresses];
      if (!client.isStorm || client.requests < MIN_REQUESTS_PER_HOST * hosts.length) continue;
      const clients = hosts.map((host) => ({ id: clientId, host }));
      const average = minutes >= 1 ? Math.round(client.requests / minutes) : 0;
      const most = client.busiest.most ?? 0;
      const rate = average >= 100 ? message`${say.number(average)} times a minute` : message`${say.number(most)} times within a minute`;
      const sent = message`${say.clients(clients)} sent ${say.pluralize(client.requests, 'DescribeConfigs request')}${hosts.length > 1 ? ' in total' : ''}`;
      const ifDecoded = client.decoded < client.requests ? 'that could be decoded ' : '';
      yield {
        title: message`${say.clients(clients)} asked for all configs ${rate}`,
        text: [
          most < client.requests ? message`${sent}, up to ${say.number(most)} within a minute` : message`${sent} within a minute`,
          average >= 100 && message`that is ${rate} on average`,
          client.allKeys < client.resources
            ? message`for ${Math.floor((100 * client.allKeys) / client.resources)} % of the resources, the requests asked for all configs instead of naming keys`
            : message`every request ${ifDecoded}asked for all configs instead of naming keys`,
        ],
        about: { clients, ...(hasSeveralClusters(model) && { servers: client.servers }) },
        count: client.requests,
        first: client.first,
        last: client.last,
        ...(hosts.length === 1 && { client: hosts[0] as string }),
        clientId,
        principal: hosts.length > 1 && principals.length > 1 ? null : (principals[0] ?? null),
        evidence: { view: 'lines', apis: [DESCRIBE_CONFIGS], clients },
      };
    }
  },
};
