import { grouped, unique } from '../../../base/collections.ts';
import { message } from '../../../contract/message.ts';
import { DESCRIBE_CONFIGS } from '../../../protocol/schema/api-keys.ts';
import { blockedDuring } from '../../findings/harm.ts';
import { atServers, findingFrom, type Rule, type Sentences } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { versionKey } from '../../model/requests.ts';
import { type Closing, closings } from './shared/closings.ts';
import { comparedUnanswered } from './shared/connection-peers.ts';
import { clientsAndHosts } from './shared/per-server.ts';

const causes: Partial<Record<Closing['why'], Sentences>> = {
  version: [message`the broker does not support that version`],
  'old-version': [message`probably the broker runs Kafka 4, which refuses that version`],
  unnegotiated: [
    message`the broker had refused the client's ApiVersions request, and the client went on without negotiating`,
    message`probably the version is too new for this broker`,
  ],
};

export const versionRefused: Rule = {
  code: 'version-refused',
  docs: {
    title: 'Unsupported API version',
    what: 'A broker closed the connection because it does not support the version of a request.',
    routineWhen: 'Never.',
    action:
      'Let the client negotiate versions with ApiVersions, or upgrade it. Before you upgrade brokers, check that they will still ' +
      'accept your oldest clients.',
  },
  *find(cluster) {
    const refused = closings(cluster).filter(({ why }) => why in causes);
    for (const group of grouped(refused, ({ origin, apiVersion, why }) => [versionKey(origin, apiVersion), origin.server, why])) {
      const [{ origin, apiVersion, why }] = group;
      const { client, server, apiKey } = origin;
      const origins = group.map((each) => each.origin);
      const clients = unique(origins, (each) => each.client);
      const hosts = unique(clients, ({ host }) => host);
      const request = message`${say.api(apiKey)} version ${apiVersion}`;
      yield findingFrom(origins, {
        title: message`${say.listener(cluster, server, 'short')} closed the connection on receiving ${request}`,
        text: [
          message`${clientsAndHosts(clients, hosts)} sent ${say.counted(group.length, 'request')} with ${request}`,
          message`${say.listener(cluster, server)} closed the connection instead of responding`,
          ...(causes[why] ?? []),
          ...comparedUnanswered(cluster, group),
        ],
        about: { ...atServers(cluster, [server]), hosts },
        evidence: { view: 'trace', server, clients: [client], host: client.host },
        harm: apiKey === DESCRIBE_CONFIGS ? { kind: 'failed', count: group.length } : blockedDuring(origins),
      });
    }
  },
};
