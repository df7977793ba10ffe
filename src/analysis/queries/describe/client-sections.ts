import { indexed, maxOf, type NonEmpty, sumOf, unique } from '../../../base/collections.ts';
import { meaningOf } from '../../../base/text/config-values.ts';
import { defaultsOf, JAVA_CLIENT, libraryOf } from '../../../contract/client-libraries.ts';
import type { Section } from '../../../contract/description.ts';
import { type Message, message, messageOf, plain } from '../../../contract/message.ts';
import type { ProfileRow } from '../../../contract/profile-row.ts';
import { keyInLibrary } from '../../../contract/profile-words.ts';
import { apiKeysOf, DESCRIBE_CONFIGS } from '../../../protocol/schema/api-keys.ts';
import { type Connection, isForKafka, type Outcome } from '../../entities/connections.ts';
import type { Sentences } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { resourcesMessage } from '../../findings/wording/config-changes.ts';
import { wouldShowClosing } from '../../inference/coverage.ts';
import { elapsed } from '../../instants.ts';
import type { Client } from '../../model/clients.ts';
import type { CoarseLatency } from '../../model/coarse-latency.ts';
import type { Description } from '../../model/configs/facts.ts';
import type { ApiUsage } from '../../model/details/request-log.ts';
import type { Server } from '../../model/server.ts';
import type { PageFacts } from './page-facts.ts';
import { range } from './request-context.ts';
import { type Column, clientName, millis, size, table } from './table.ts';

/** Any broker offers these, so their absence says what a server can't do. */
const basicApis = apiKeysOf(
  'Produce',
  'Fetch',
  'Metadata',
  'JoinGroup',
  'CreateTopics',
  'DescribeConfigs',
  'AlterConfigs',
  'IncrementalAlterConfigs',
);
/** Every client sends these, so they are the first to go from a full page. */
const setupApis = apiKeysOf(
  'ApiVersions',
  'SaslHandshake',
  'SaslAuthenticate',
  'FindCoordinator',
  'GetTelemetrySubscriptions',
  'PushTelemetry',
);
/** The median of fewer intervals is no rhythm. */
const MIN_REQUESTS_FOR_INTERVAL = 3;

/** The heading of the page has the mechanism, and its tables have the group. */
const isShownElsewhere = (key: string) => key === 'group.id' || key === 'sasl.mechanism';

/** The sentences of the clients' profiles, of which `summary` shows those of the unusual clients. */
export function activitySection(facts: PageFacts, profiles: readonly (readonly [Client, ProfileRow])[]): Section {
  const clients = profiles.map(([client]) => client);
  const rows = profiles.flatMap(([client, { lines }]) => lines.map((line, at) => ({ client, line, isFirst: at === 0 })));
  return table(
    facts,
    'Activity',
    rows,
    [
      profiles.length > 1 && { heading: '', of: ({ client, isFirst }) => (isFirst ? clientName(client, clients) : []) },
      { heading: '', of: ({ line }) => messageOf(line, 'text') },
    ],
    {
      note: facts.scope.filter && rows.length > 0 ? plain('over the whole capture') : undefined,
      prose: profiles.length > 1,
      weightOf: ({ line, isFirst }) => Number(line.isUnusual) + 2 * Number(isFirst),
      facts: [describedSentence(facts, clients)],
      toneOf: ({ line }) => (line.isUnusual ? 'notable' : undefined),
    },
  );
}

/** The model knows who described a resource by client id only. */
function describedSentence({ cluster }: PageFacts, clients: readonly Client[]): Message | false {
  const isOwn = ({ clientId, otherClients }: Description) => clients.some(({ id }) => id === clientId || otherClients?.has(id));
  const described = [...cluster.configs.resources()].filter(({ descriptions }) => descriptions.some(isOwn));
  const sentConfigs = clients.some((client) => cluster.profiles.of(client)?.requests.get(DESCRIBE_CONFIGS));
  return (
    sentConfigs &&
    described.length > 0 &&
    message`described the configs of ${resourcesMessage(described.map((resource) => ({ resource })))}`
  );
}

/** Those that differ from the library's defaults come first. The others are only counted, unless the page is printed in full. */
export function settingSection(facts: PageFacts, profiles: readonly ProfileRow[]): Section {
  const all = profiles.flatMap((profile) => {
    const library = libraryOf(profile);
    return Object.entries(profile.configs).map(([key, value]) => {
      const defaults = defaultsOf(library ?? JAVA_CLIENT, key);
      const rank = defaults.includes(value) ? 0 : defaults.length > 0 ? 2 : 1;
      return { profile, key, value, library, rank, byDefault: defaults[0] };
    });
  });
  const distinct = [...new Map(all.map((row) => [`${row.key} ${row.value}`, row])).values()];
  const shown = distinct.filter(({ rank, key }) => (rank > 0 && !isShownElsewhere(key)) || !Number.isFinite(facts.style.maxRows));
  const withMeaning = (key: string, value: string, text: Message) =>
    meaningOf(key, value) === '' ? text : message`${text} (${plain(meaningOf(key, value))})`;
  const [library = null, ...others] = unique(all, (row) => row.library);
  const whose = library === null || others.length > 0 ? "the Java client's" : `${library.name}'s`;
  const hidden = distinct.filter((row) => row.rank === 0 && !shown.includes(row)).length;
  const defaultsNote = hidden > 0 && plain(`${hidden} ${shown.length > 0 ? 'more ' : ''}at ${whose} defaults`);
  return table(
    facts,
    'Settings',
    shown.sort((one, other) => other.rank - one.rank),
    [
      { heading: 'key', of: ({ profile, key }) => plain(keyInLibrary(profile, key)) },
      { heading: 'value', of: ({ profile, key, value }) => withMeaning(key, value, messageOf(profile.configs, key) ?? []) },
      {
        heading: `${whose} default`,
        of: ({ key, byDefault }) => (byDefault === undefined ? null : withMeaning(key, byDefault, plain(byDefault))),
      },
    ],
    {
      note:
        shown.length + hidden === 0 ? plain('not seen') : say.joined('; ', library === null && plain('library not known'), defaultsNote),
      weightOf: ({ rank }) => rank,
      toneOf: ({ rank }) => (rank === 2 ? 'notable' : rank === 0 ? 'muted' : undefined),
    },
  );
}

function percentilesOf(usages: NonEmpty<ApiUsage>, pick: (usage: ApiUsage) => CoarseLatency) {
  return usages
    .map(pick)
    .reduce((one, other) => one.joined(other))
    .percentiles();
}

/** The columns that count requests and bytes, for a row of any subject. */
export function volumeColumns<Item>(usagesOf: (item: Item) => readonly ApiUsage[]): Column<Item>[] {
  const sum = (item: Item, member: 'requests' | 'requestBytes' | 'responseBytes') => sumOf(usagesOf(item), (usage) => usage[member]);
  return [
    { heading: 'requests', of: (item) => sum(item, 'requests') },
    { heading: 'request bytes', of: (item) => size(sum(item, 'requestBytes')), isNumber: true },
    { heading: 'response bytes', of: (item) => size(sum(item, 'responseBytes')), isNumber: true },
  ];
}

export function requestSection(facts: PageFacts, usages: readonly ApiUsage[], clients: readonly Client[] = []): Section {
  const count = (same: readonly ApiUsage[]) => sumOf(same, ({ requests }) => requests);
  const byApi = [...indexed(usages, ({ origin }) => origin.apiKey).values()].sort((one, other) => count(other) - count(one));
  const versions = (same: readonly ApiUsage[]) =>
    plain([...new Set(same.flatMap((usage) => usage.versions))].sort((one, other) => one - other).join());
  const unanswered = (same: readonly ApiUsage[]) => sumOf(same, (usage) => usage.unanswered);
  const latency = (same: NonEmpty<ApiUsage>) => percentilesOf(same, (usage) => usage.latency);
  const interval = (same: NonEmpty<ApiUsage>) =>
    maxOf(same, ({ requests }) => requests) < MIN_REQUESTS_FOR_INTERVAL ? null : percentilesOf(same, ({ intervals }) => intervals)?.p50;
  const listings = clients
    .flatMap((client) => facts.details.requests.listings.get(client) ?? [])
    .filter(({ first, latest }) => first.topics !== latest.topics);
  const section = table(
    facts,
    'Requests',
    byApi,
    [
      { heading: 'API', of: (same) => message`${say.api(same[0].origin.apiKey)} v${versions(same)}` },
      { heading: 'count', of: count },
      clients.length > 0 && { heading: 'every', of: (same) => millis(interval(same)), isNumber: true },
      { heading: 'latency', of: (same) => millis(latency(same)?.p50), isNumber: true },
      { heading: 'slowest', of: (same) => millis(latency(same)?.max), isNumber: true },
      { heading: 'no response', of: (same) => unanswered(same) || null },
      { heading: 'sent', of: (same) => size(sumOf(same, ({ requestBytes }) => requestBytes)), isNumber: true, isExtra: true },
      { heading: 'received', of: (same) => size(sumOf(same, ({ responseBytes }) => responseBytes)), isNumber: true, isExtra: true },
    ],
    {
      note: plain(usages.length === 0 ? 'none seen' : 'times are medians'),
      weightOf: (same) =>
        unanswered(same) > 0 || (latency(same)?.max ?? 0) > 1000 ? 1e9 : setupApis.has(same[0].origin.apiKey) ? 0 : count(same),
      facts: listings.map(
        ({ first, latest }) =>
          message`Metadata for all topics listed ${say.counted(first.topics, 'topic')} at ${facts.when(first.origin.last)}, and ${latest.topics} at ${facts.when(latest.origin.last)}`,
      ),
    },
  );
  return { ...section, isBackground: true };
}

/** The columns that count connections by what became of them by the end of the time window. */
export function connectionColumns<Item>(facts: PageFacts, connectionsOf: (item: Item) => readonly Connection[]): Column<Item>[] {
  const outcomeOf = ({ outcome, ended }: Connection): Outcome => (ended && !facts.hasHappened(ended) ? 'open' : outcome);
  const counted = (heading: string, outcome: Outcome): Column<Item> => ({
    heading,
    of: (item) => connectionsOf(item).filter((each) => outcomeOf(each) === outcome).length || null,
  });
  return [
    { heading: 'opened', of: (item) => connectionsOf(item).filter((each) => isOpenedIn(facts, each)).length },
    counted('refused', 'refused'),
    counted('no answer', 'unanswered'),
    counted('closed by client', 'closed-by-client'),
    counted('closed by server', 'closed-by-server'),
    counted('reset on the way', 'reset-by-network'),
    counted(wouldShowClosing(facts.cluster) ? 'still open' : 'no close seen', 'open'),
  ];
}

function isOpenedIn({ scope }: PageFacts, { attempts, answer, first }: Connection): boolean {
  return attempts > 0 && answer === 'accepted' && scope.overlaps(first);
}

/** By server. Connections without a request count only if no other client runs on their host. */
export function connectionSection(facts: PageFacts, clients: readonly Client[], hosts: readonly string[]): Section {
  const { cluster, connections, end } = facts;
  const own = new Set(clients);
  const shared = new Set([...cluster.profiles.all()].flatMap(({ client }) => (own.has(client) ? [] : client.host)));
  const chosen = connections.filter((each) => {
    const client = facts.clientOf(each);
    return client ? own.has(client) : hosts.includes(each.host) && !shared.has(each.host) && isForKafka(cluster, each.server);
  });
  const byServer = [...indexed(chosen, ({ server }) => server)];
  const open = chosen.filter(({ outcome }) => outcome === 'open');
  const idle = open.map(({ last }) => elapsed(last, end)).filter((idleMillis) => idleMillis >= 0);
  const bootstraps = clients.flatMap((client) => cluster.bootstraps.unfinished.get(client)?.advertised ?? []);
  return table(
    facts,
    'Connections',
    byServer,
    [
      { heading: 'to', of: ([server]) => say.listener(cluster, server) },
      { heading: 'all', of: ([, all]) => all.length },
      ...connectionColumns(facts, ([, all]: (typeof byServer)[number]) => all),
    ],
    {
      weightOf: ([, all]) => all.length,
      facts: [
        idle.length > 2 * byServer.length + 2 && message`the open ones had been silent for ${range(idle, say.duration)} at the end`,
        bootstraps.length > 0 &&
          message`it sent nothing beyond Metadata, which advertised ${say.listed(bootstraps.map(({ address }) => say.endpoint(address)))}`,
        ...byServer.flatMap(([server]) => offerSentences(facts, server)),
      ],
    },
  );
}

/** What a server can't do. Controllers offer none of the APIs of clients, which is normal. */
export function offerSentences({ cluster }: PageFacts, server: Server): Sentences {
  const { offer } = cluster.servers.of(server);
  const missing = [...basicApis].filter((apiKey) => offer?.versions.has(apiKey) === false);
  return [
    offer &&
      missing.length > 0 &&
      message`${say.listener(cluster, server)} offers ${say.counted(offer.versions.size, 'API')}, but not ${say.joined(', ', ...missing.map(say.api))}`,
  ];
}

/** The busiest first. `usages` and `connections` are those at the brokers in question. */
export function clientSection(
  facts: PageFacts,
  clients: readonly Client[],
  usages: readonly ApiUsage[],
  connections: readonly Connection[],
): Section {
  const byClient = indexed(usages, ({ origin }) => origin.client);
  const connectionsOf = indexed(connections, (each) => facts.clientOf(each));
  const rows = clients.map((client) => {
    const [own = [], all = []] = [byClient.get(client), connectionsOf.get(client)];
    return { client, own, all, requests: sumOf(own, ({ requests }) => requests) };
  });
  type Row = (typeof rows)[number];
  const mostly = ({ own }: Row) =>
    [...indexed(own, ({ origin }) => origin.apiKey)]
      .map(([apiKey, same]) => [apiKey, sumOf(same, ({ requests }) => requests)] as const)
      .sort(([, one], [, other]) => other - one)[0];
  return table(
    facts,
    'Clients',
    rows.sort((one, other) => other.requests - one.requests),
    [
      { heading: 'client', of: ({ client }) => (client.id ? clientName(client) : plain('(no id)')) },
      { heading: 'host', of: ({ client }) => say.host(client.host) },
      ...volumeColumns(({ own }: Row) => own).map((column, at) => ({ ...column, heading: ['requests', 'sent', 'received'][at] as string })),
      { heading: 'connections', of: ({ all }) => all.length },
      {
        heading: 'still open',
        of: ({ all }) => all.filter(({ outcome, ended }) => outcome === 'open' || (ended && !facts.hasHappened(ended))).length,
        isExtra: true,
      },
      { heading: 'mostly', of: (row) => (row.own.length === 0 ? null : say.api(mostly(row)?.[0] ?? 0)), isExtra: true },
    ],
    { note: rows.length === 0 ? plain('none seen') : undefined, weightOf: ({ requests, all }) => requests + all.length },
  );
}
