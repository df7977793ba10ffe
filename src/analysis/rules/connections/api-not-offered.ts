import { groupByFields, type NonEmpty } from '../../../base/collections.ts';
import {
  ALTER_CONFIGS,
  API_VERSIONS,
  DESCRIBE_CONFIGS,
  INCREMENTAL_ALTER_CONFIGS,
  LIST_CONFIG_RESOURCES,
  METADATA,
} from '../../../protocol/schema/api-keys.ts';
import { spanOf } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { isJavaClientSince } from '../../../wording/client-libraries.ts';
import { literal, message } from '../../../wording/message.ts';
import { aboutServers, type Finding, findingFromRequests, type Rule } from '../../findings/rule.ts';
import { lacksBrokers } from '../../inference/capture/capture-point.ts';
import type { ServerState } from '../../model/brokers/servers.ts';
import type { Profile } from '../../model/clients/profile.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';

/**
 * The config calls that the Java admin client fails by itself, without a request, if the broker lacks a version of an API. `release` is the
 * first release of the client that needs the version.
 */
const NEEDED_VERSIONS = [
  // KIP-339
  { apiKey: INCREMENTAL_ALTER_CONFIGS, version: 0, release: '2.3.0', purpose: 'change single configs' },
  // KIP-1142, `ListConfigResourcesRequest.Builder`
  { apiKey: LIST_CONFIG_RESOURCES, version: 1, release: '4.1.0', purpose: 'list the groups and other resources that have configs' },
] as const;

/** A broker lacks an API version that a client's release needs. */
interface MissingVersion {
  /** The last request of the run in which the client asked for nothing. */
  readonly request: RequestInfo;
  readonly need: (typeof NEEDED_VERSIONS)[number];
  /** The broker's ApiVersions response. */
  readonly offer: NonNullable<ServerState['offer']>;
}

export const apiNotOffered: Rule = {
  code: 'api-not-offered',
  docs: {
    title: 'Config APIs not supported',
    what:
      'A broker has no DescribeConfigs API. Or a Java client disconnected without asking for anything, and the broker lacks a version of ' +
      'a config API that its release needs.',
    causes: ['The server implements only a part of the Kafka protocol.', 'The broker is older than Kafka 0.11, or older than the tool.'],
    routineWhen: "No tool needs the broker's configs.",
    action: "Use the tools of the broker's release, or the service's own way to read and change configs.",
  },
  find: (model) => [...missingApiFindings(model), ...missingVersionFindings(model)],
};

/** The brokers without DescribeConfigs. A server without Metadata is left to `not-a-broker`. */
function* missingApiFindings(model: Model): Generator<Finding> {
  for (const { server, offer } of model.servers.states.values()) {
    if (!offer?.versions.has(METADATA) || offer.versions.has(DESCRIBE_CONFIGS)) continue;

    const missingApis = [DESCRIBE_CONFIGS, ALTER_CONFIGS, INCREMENTAL_ALTER_CONFIGS].filter((apiKey) => !offer.versions.has(apiKey));
    yield {
      title: message`${say.listener(model, server, 'short')} has no DescribeConfigs API`,
      text: [
        message`${say.listener(model, server)} does not offer ${say.list(missingApis.map(say.api))}`,
        message`its ApiVersions response lists ${say.pluralize(offer.versions.size, 'other API')}`,
      ],
      about: aboutServers(model, [server]),
      count: 1,
      first: offer.at,
      last: offer.at,
      server,
      evidence: { view: 'lines', apis: [API_VERSIONS], server },
    };
  }
}

/**
 * A broker is often older than its clients without any harm. So a missing version is reported only for a client that connected and left
 * without asking for anything, which is how a call that failed inside the client looks.
 */
function missingVersionFindings(model: Model): Finding[] {
  const missingVersions = [...model.profiles.all()].flatMap((profile) => missingVersionFor(model, profile) ?? []);
  // If the capture lacks some brokers, the client may have sent its call to one of those.
  if (missingVersions.length === 0 || lacksBrokers(model)) return [];

  return groupByFields(missingVersions, ({ request, need }) => [request.server, need]).map((group) =>
    findingOfMissingVersion(model, group),
  );
}

function missingVersionFor(model: Model, { software, lifeCycle }: Profile): MissingVersion | null {
  const request = lifeCycle.lastIdleRun;
  if (request === null || software.length === 0) return null;

  const { offer } = model.servers.of(request.server);
  // `missingApiFindings` reports the brokers without DescribeConfigs.
  if (!offer?.versions.has(DESCRIBE_CONFIGS)) return null;

  for (const need of NEEDED_VERSIONS) {
    const offered = offer.versions.get(need.apiKey);
    const isOffered = offered !== undefined && offered.max >= need.version;
    // If the client id was used with several releases, any of them may have been that of the idle run.
    if (!isOffered && software.every((each) => isJavaClientSince(each, need.release))) return { request, need, offer };
  }
  return null;
}

function findingOfMissingVersion(model: Model, group: NonEmpty<MissingVersion>): Finding {
  const [{ request, need, offer }] = group;
  const { server } = request;
  const requests = group.map((each) => each.request);
  const clients = requests.map(({ client }) => client);

  const api = say.api(need.apiKey);
  const offered = offer.versions.get(need.apiKey);
  const lack = offered ? message`offers ${api} only up to version ${offered.max}` : message`does not offer ${api}`;
  return findingFromRequests(requests, {
    title: message`${say.listener(model, server, 'short')} ${lack}`,
    text: [
      message`${say.clients(clients)} connected, asked only for the list of brokers, and disconnected`,
      message`since ${literal(need.release)}, the Java client needs version ${need.version} of ${api} to ${literal(need.purpose)}`,
      message`without it, such a call fails with UnsupportedVersionException, and no request is sent`,
      message`so the capture cannot show whether the client made that call`,
    ],
    about: aboutServers(model, [server]),
    ...spanOf([offer.at, ...requests]),
    evidence: { view: 'lines', apis: [API_VERSIONS], server },
  });
}
