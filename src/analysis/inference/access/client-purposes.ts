import { onlyOne, unique } from '../../../base/collections.ts';
import { apiKeysOf, FIND_COORDINATOR, METADATA } from '../../../protocol/schema/api-keys.ts';
import type { AclResourceType } from '../../../protocol/schema/required-acls.ts';
import type { Client, RequestInfo } from '../../../request/request-info.ts';
import { isJavaClient } from '../../../wording/profile-settings.ts';
import { failuresByClient } from '../../entities/failures.ts';
import { topicAt, trafficByClient } from '../../entities/topics/topics.ts';
import type { Profile } from '../../model/clients/profile.ts';
import { type Model, memoized } from '../../model/model.ts';

// What a client is for. A client that was refused while it looked up a topic or a coordinator never sent the request that would show it.

type Role = 'tool' | 'producer' | 'consumer';

interface RoleSigns {
  readonly role: Role;
  /** The default client ids of the Java client and of Kafka's tools. */
  readonly defaultId: RegExp;
  /** Requests that only this role sends. Producers and consumers may use DescribeCluster and DescribeConfigs too. */
  readonly apis: ReadonlySet<number>;
}

const ROLE_SIGNS: readonly RoleSigns[] = [
  {
    role: 'tool',
    defaultId: /^adminclient-\d+$/,
    apis: apiKeysOf(
      ...['ListGroups', 'DescribeGroups', 'ConsumerGroupDescribe', 'ShareGroupDescribe', 'StreamsGroupDescribe'],
      ...['ListTransactions', 'DescribeTransactions', 'DescribeLogDirs', 'DescribeTopicPartitions'],
    ),
  },
  { role: 'producer', defaultId: /^(producer-.+|console-producer)$/, apis: apiKeysOf('Produce', 'InitProducerId') },
  {
    role: 'consumer',
    defaultId: /^(consumer-.+-\d+|console-consumer)$/,
    apis: apiKeysOf(
      ...['Fetch', 'ShareFetch', 'JoinGroup', 'Heartbeat'],
      ...['ConsumerGroupHeartbeat', 'ShareGroupHeartbeat', 'StreamsGroupHeartbeat'],
    ),
  },
];

/** What each role needs on a resource that it looks up. READ and WRITE imply DESCRIBE (`StandardAuthorizerData.findResult`). */
const NEEDS: Readonly<Partial<Record<AclResourceType, Partial<Record<Role, string>>>>> = {
  TOPIC: { tool: 'DESCRIBE', consumer: 'READ', producer: 'WRITE' },
  GROUP: { tool: 'DESCRIBE', consumer: 'READ' },
  TRANSACTIONAL_ID: { tool: 'DESCRIBE', producer: 'WRITE' },
};

/** The operation that a client certainly needs on a resource, and those that it may need instead if its purpose is unknown. */
export interface NeededOperation {
  readonly operation: string;
  readonly possibleOperations: readonly string[];
}

/** For a client that was refused DESCRIBE on a resource. Granting just that would move the refusal to an application's next request. */
export function operationAfterLookup(model: Model, client: Client, typeName: AclResourceType): NeededOperation {
  const needs = NEEDS[typeName] ?? {};
  const operation = onlyOne(rolesOf(model, client).flatMap((role) => needs[role] ?? []));
  if (operation !== null) return { operation, possibleOperations: [] };

  const possibleOperations = possibleRolesOf(model, client).flatMap((role) => needs[role] ?? []);
  return { operation: 'DESCRIBE', possibleOperations };
}

/** There may be several, since processes may share a client id, and some libraries have one client for everything. */
function rolesOf(model: Model, client: Client): Role[] {
  const profile = model.profiles.of(client);
  const apis = [...(profile?.requests.keys() ?? [])];
  const signs = ROLE_SIGNS.filter((each) => each.defaultId.test(client.id ?? '') || apis.some((apiKey) => each.apis.has(apiKey)));
  if (signs.length > 0 || profile === undefined) return signs.map(({ role }) => role);

  return rolesOfJavaClient(model, profile);
}

/** In the Java library, each role has its own client. An admin client never allows the auto-creation of topics; the others do by default. */
function rolesOfJavaClient(model: Model, profile: Profile): Role[] {
  const { client, software, requests, hasAskedForTopics, allowsTopicCreation } = profile;
  if (!software.some(isJavaClient) || !requests.has(FIND_COORDINATOR)) return [];

  if (looksUpTransactionalId(model, client)) return allowsTopicCreation ? ['producer'] : [];
  if (allowsTopicCreation) return ['consumer'];
  return requests.has(METADATA) && !hasAskedForTopics ? ['tool'] : [];
}

/** What a client of unknown purpose may be, if it is no tool. */
function possibleRolesOf(model: Model, client: Client): Role[] {
  const profile = model.profiles.of(client);
  const hasOnlyLookedUp = rolesOf(model, client).length === 0;
  if (!hasOnlyLookedUp || !profile?.requests.has(FIND_COORDINATOR)) return ['consumer', 'producer'];

  const refusedTypes = refusedTypesOf(model, client);
  if (!refusedTypes.isTransactionalId) return ['consumer'];
  return refusedTypes.isGroup ? ['consumer', 'producer'] : ['producer'];
}

function looksUpTransactionalId(model: Model, client: Client): boolean {
  return refusedTypesOf(model, client).isTransactionalId;
}

const refusedTypesByClient = memoized(() => new Map<Client, { readonly isGroup: boolean; readonly isTransactionalId: boolean }>());

/** The kinds of coordinator that the client was refused. */
function refusedTypesOf(model: Model, client: Client) {
  return refusedTypesByClient(model).getOrInsertComputed(client, () => {
    const lookups = (failuresByClient(model).get(client) ?? []).filter(({ request }) => request.apiKey === FIND_COORDINATOR);
    return {
      isGroup: lookups.some(({ group }) => group !== null),
      isTransactionalId: lookups.some(({ details }) => details.transactionalId !== null),
    };
  });
}

/**
 * The names of the topics that a producer writes to, as far as the capture shows. A topic that it only looked up counts unless the client
 * also reads or monitors.
 */
export function topicsOfProducer(model: Model, { client, server }: RequestInfo): string[] {
  const traffic = (trafficByClient(model).get(client) ?? []).filter(({ role }) => role === 'producer');
  const isOnlyProducer = onlyOne(rolesOf(model, client)) === 'producer';
  const askedTopics = isOnlyProducer ? (model.profiles.of(client)?.askedTopics ?? []) : [];

  const topics = [...traffic.map(({ topic }) => topic), ...askedTopics.map((name) => topicAt(model, name, server))];
  return unique(topics, ({ certainName }) => certainName).filter((name) => name !== null);
}
