import { message } from '../../../contract/message.ts';
import { ALTER_CONFIGS, API_VERSIONS, DESCRIBE_CONFIGS, INCREMENTAL_ALTER_CONFIGS, METADATA } from '../../../protocol/schema/api-keys.ts';
import type { Rule } from '../../findings/rule.ts';
import { atServers } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';

export const apiNotOffered: Rule = {
  code: 'api-not-offered',
  docs: {
    title: 'Config APIs not supported',
    what: 'A broker has no DescribeConfigs API.',
    causes: ['The server implements only a part of the Kafka protocol.', 'The broker is older than Kafka 0.11.'],
    routineWhen: "No tool needs the broker's configs.",
    action: "Use the service's own way to read and change configs.",
  },
  *find(cluster) {
    for (const { server, offer } of cluster.servers.states.values()) {
      if (!offer?.versions.has(METADATA) || offer.versions.has(DESCRIBE_CONFIGS)) continue;
      const missing = [DESCRIBE_CONFIGS, ALTER_CONFIGS, INCREMENTAL_ALTER_CONFIGS].filter((apiKey) => !offer.versions.has(apiKey));
      yield {
        title: message`${say.listener(cluster, server, 'short')} has no DescribeConfigs API`,
        text: [
          message`${say.listener(cluster, server)} does not offer ${say.listed(missing.map(say.api))}`,
          message`its ApiVersions response lists ${say.counted(offer.versions.size, 'other API')}`,
        ],
        about: atServers(cluster, [server]),
        count: 1,
        first: offer.at,
        last: offer.at,
        server,
        evidence: { view: 'lines', apis: [API_VERSIONS], server },
      };
    }
  },
};
