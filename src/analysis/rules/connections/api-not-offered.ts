import { message } from '../../../printed/message.ts';
import { ALTER_CONFIGS, DESCRIBE_CONFIGS, INCREMENTAL_ALTER_CONFIGS, METADATA } from '../../../schema/api-keys.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';

export const apiNotOffered: Rule = {
  code: 'api-not-offered',
  docs: {
    what: 'A broker has no DescribeConfigs API: it is older than Kafka 0.11, or implements only a part of the protocol.',
    routineWhen: 'No tool needs its configs.',
    action: "Use the service's own way to read and change configs.",
  },
  *find({ servers }) {
    for (const { server, offer } of servers.states.values()) {
      if (!offer?.versions.has(METADATA) || offer.versions.has(DESCRIBE_CONFIGS)) continue;
      const missing = [DESCRIBE_CONFIGS, ALTER_CONFIGS, INCREMENTAL_ALTER_CONFIGS].filter((apiKey) => !offer.versions.has(apiKey));
      yield {
        message: message`${say.server(server)} does not offer ${say.listed(missing.map(say.api))}: its ApiVersions lists ${say.counted(offer.versions.size, 'other API')}`,
        count: 1,
        first: offer.at,
        last: offer.at,
        server,
        see: ['-f', 'line', '--api', 'ApiVersions', '--server', server.address],
      };
    }
  },
};
