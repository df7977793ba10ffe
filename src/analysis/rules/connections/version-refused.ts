import { groupByFields, type NonEmpty, unique } from '../../../base/collections.ts';
import { DESCRIBE_CONFIGS, FETCH } from '../../../protocol/schema/api-keys.ts';
import { type Message, message } from '../../../wording/message.ts';
import { blockedDuring } from '../../findings/harm.ts';
import { aboutServers, type Finding, findingFromRequests, type Rule, type Sentences } from '../../findings/rule.ts';
import type { CloseReason, UnansweredClose } from '../../inference/connections/close-reasons.ts';
import { closings } from '../../inference/connections/closings.ts';
import type { ServerState } from '../../model/brokers/servers.ts';
import type { Model } from '../../model/model.ts';
import { versionKey } from '../../model/requests/requests.ts';
import * as say from '../../names/say.ts';
import { courseOfCloses } from '../../wording/connections/closing-findings.ts';
import { olderVersionAdvice, theClient } from '../../wording/connections/connection-advice.ts';
import { comparedUnanswered } from '../../wording/connections/connection-peers.ts';
import { clientsAndHosts } from '../../wording/connections/per-server.ts';

/** The broker doesn't offer the version, Kafka 4 removed it, or the client went on after its ApiVersions request was refused. */
const VERSION_REASONS: readonly CloseReason[] = ['version', 'old-version', 'unnegotiated'];

/** A broker's ApiVersions response; null if the capture lacks it. */
type Offer = ServerState['offer'];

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
  find(model) {
    const refusals = closings(model).filter(({ why }) => VERSION_REASONS.includes(why));
    const groups = groupByFields(refusals, ({ request, apiVersion, why }) => [versionKey(request, apiVersion), request.server, why]);
    return groups.map((group) => findingOf(model, group));
  },
};

function findingOf(model: Model, group: NonEmpty<UnansweredClose>): Finding {
  const [{ request, apiVersion, why }] = group;
  const { client, server, apiKey } = request;
  const requests = group.map((each) => each.request);
  const clients = unique(requests, (each) => each.client);
  const hosts = unique(clients, ({ host }) => host);

  const { offer } = model.servers.of(server);
  const oldestOfferedVersion = offer?.versions.get(apiKey)?.min ?? 0;
  const isTooOld = why === 'old-version' || apiVersion < oldestOfferedVersion;

  const requestText = message`${say.api(apiKey)} version ${apiVersion}`;
  return findingFromRequests(requests, {
    title: message`${say.listener(model, server, 'short')} closed the connection on receiving ${requestText}`,
    text: [
      message`${clientsAndHosts(clients, hosts)} sent ${say.pluralize(group.length, 'request')} with ${requestText}`,
      message`${say.listener(model, server)} closed the connection instead of responding`,
      ...negotiationSentences(group[0], offer),
      ...comparedUnanswered(model, group),
    ],
    probableCause: probableCause(why, offer),
    action: isTooOld
      ? message`upgrade the Kafka library of ${theClient(clients)}, or raise the Kafka version that it is configured for`
      : olderVersionAdvice(clients),
    about: { ...aboutServers(model, [server]), hosts },
    evidence: { view: 'trace', server, clients: [client], host: client.host },
    course: courseOfCloses(model, requests),
    // A client can produce and consume without DescribeConfigs.
    harm: apiKey === DESCRIBE_CONFIGS ? { kind: 'failed', count: group.length } : blockedDuring(requests),
  });
}

function negotiationSentences({ why, request }: UnansweredClose, offer: Offer): Sentences {
  if (why === 'unnegotiated')
    return [message`the broker had refused the client's ApiVersions request, and the client went on without negotiating`];
  if (why !== 'version' || offer === null) return [];

  const versions = offer.versions.get(request.apiKey);
  return [message`the broker does not support that version`, versions && message`it offers versions ${versions.min} to ${versions.max}`];
}

function probableCause(why: CloseReason, offer: Offer): Message | null {
  if (why === 'old-version') {
    // Kafka 4 no longer offers Fetch version 0 (KIP-896).
    const isBeforeKafka4 = offer?.versions.get(FETCH)?.min === 0;
    return isBeforeKafka4 ? null : message`the broker runs Kafka 4, which refuses that version`;
  }
  // If the broker's versions are known, `negotiationSentences` states the cause as a fact, so no guess is needed.
  return offer === null ? message`the version is too new for this broker` : null;
}
