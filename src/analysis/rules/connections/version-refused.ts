import { grouped } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import { apiNames, DESCRIBE_CONFIGS } from '../../../schema/api-keys.ts';
import { blockedDuring } from '../../findings/harm.ts';
import { type Rule, sentBy } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import * as see from '../../findings/see.ts';
import { spanOf } from '../../instants.ts';
import { versionKey } from '../../model/requests.ts';
import { closings } from './shared/closings.ts';

const reasons = {
  version: 'it does not support that version',
  'old-version': 'brokers of Kafka 4 refuse that version, most likely',
  unnegotiated: 'its ApiVersions had been refused, and it went on with a version too new for this broker, most likely',
} as const;

export const versionRefused: Rule = {
  code: 'version-refused',
  docs: {
    what: 'A broker closed the connection at a version of a request that it does not support.',
    routineWhen: 'Never.',
    action:
      'Let the client negotiate versions by ApiVersions, or upgrade it. Before upgrading brokers, ' +
      'check that they will still accept your oldest clients.',
  },
  *find(cluster) {
    const refused = closings(cluster).filter(({ why }) => why in reasons);
    for (const group of grouped(refused, ({ origin, apiVersion, why }) => [versionKey(origin, apiVersion), origin.server, why])) {
      const [{ origin, apiVersion, why }] = group;
      yield {
        message: message`${say.clientId(origin.client.id)} (${say.host(origin.endpoint)}) sent ${say.api(origin.apiKey)} version ${apiVersion} to ${say.server(origin.server)}, which closed the connection, ${say.times(group.length)}: ${reasons[why as keyof typeof reasons]}`,
        count: group.length,
        ...spanOf(group.map((each) => each.origin)),
        ...sentBy(origin),
        see: see.lines(apiNames.get(origin.apiKey) ?? 'all', ['--status', 'unanswered'], see.byClient(origin.client.id)),
        harm:
          origin.apiKey === DESCRIBE_CONFIGS ? { kind: 'failed', count: group.length } : blockedDuring(group.map((each) => each.origin)),
      };
    }
  },
};
