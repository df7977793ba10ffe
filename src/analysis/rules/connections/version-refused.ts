import { groupByFields, unique } from '../../../base/collections.ts';
import { DESCRIBE_CONFIGS, FETCH } from '../../../protocol/schema/api-keys.ts';
import { type Message, message } from '../../../wording/message.ts';
import { blockedDuring } from '../../findings/harm.ts';
import { atServers, findingFrom, type Rule } from '../../findings/rule.ts';
import { olderVersionAdvice, theClient } from '../../findings/wording/connection-advice.ts';
import { versionKey } from '../../model/requests.ts';
import type { ServerState } from '../../model/servers.ts';
import * as say from '../../wording/say.ts';
import { type Closing, closings } from './shared/closings.ts';
import { comparedUnanswered } from './shared/connection-peers.ts';
import { clientsAndHosts } from './shared/per-server.ts';

const REASONS: readonly Closing['why'][] = ['version', 'old-version', 'unnegotiated'];

export const versionRefused: Rule = {
  code: 'version-refused',
  docs: {
    title: 'Unsupported API version',
    what: 'A broker closed the connection because it does not support the version of a request.',
    causes: [
      'The client is too old for the broker. Kafka 4 removed many old versions (KIP-896).',
      'The client is configured for a newer broker, and does not negotiate versions.',
      'A proxy offers versions that the broker behind it does not support.',
    ],
    routineWhen: 'Never.',
    action:
      'Let the client negotiate versions with ApiVersions, or upgrade it. Before you upgrade brokers, check that they will still ' +
      'accept your oldest clients.',
  },
  *find(model) {
    const refused = closings(model).filter(({ why }) => REASONS.includes(why));
    for (const group of groupByFields(refused, ({ request, apiVersion, why }) => [versionKey(request, apiVersion), request.server, why])) {
      const [{ request, apiVersion, why }] = group;
      const { client, server, apiKey } = request;
      const requests = group.map((each) => each.request);
      const clients = unique(requests, (each) => each.client);
      const hosts = unique(clients, ({ host }) => host);
      const requestText = message`${say.api(apiKey)} version ${apiVersion}`;
      const { offer } = model.servers.of(server);
      const offered = offer?.versions.get(apiKey);
      const isTooOld = why === 'old-version' || apiVersion < (offered?.min ?? 0);
      yield findingFrom(requests, {
        title: message`${say.listener(model, server, 'short')} closed the connection on receiving ${requestText}`,
        text: [
          message`${clientsAndHosts(clients, hosts)} sent ${say.pluralize(group.length, 'request')} with ${requestText}`,
          message`${say.listener(model, server)} closed the connection instead of responding`,
          why === 'version' && offer !== null && message`the broker does not support that version`,
          why === 'version' && offered && message`it offers versions ${offered.min} to ${offered.max}`,
          why === 'unnegotiated' &&
            message`the broker had refused the client's ApiVersions request, and the client went on without negotiating`,
          ...comparedUnanswered(model, group),
        ],
        probableCause: probableCause(why, offer),
        action: isTooOld
          ? message`upgrade the Kafka library of ${theClient(clients)}, or raise the Kafka version that it is configured for`
          : olderVersionAdvice(clients),
        about: { ...atServers(model, [server]), hosts },
        evidence: { view: 'trace', server, clients: [client], host: client.host },
        harm: apiKey === DESCRIBE_CONFIGS ? { kind: 'failed', count: group.length } : blockedDuring(requests),
      });
    }
  },
};

function probableCause(why: Closing['why'], offer: ServerState['offer']): Message | false {
  if (why !== 'old-version') return offer === null && message`the version is too new for this broker`;
  // Kafka 4 no longer offers Fetch version 0 (KIP-896).
  return offer?.versions.get(FETCH)?.min !== 0 && message`the broker runs Kafka 4, which refuses that version`;
}
