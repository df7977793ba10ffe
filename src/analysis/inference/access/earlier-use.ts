import { groupBy } from '../../../base/collections.ts';
import { isAccepted, isCreation } from '../../../configs/messages/writes.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import type { Access } from '../../../protocol/schema/acls.ts';
import { DESCRIBE_CONFIGS } from '../../../protocol/schema/api-keys.ts';
import { BROKER, GROUP, TOPIC } from '../../../protocol/schema/enums.ts';
import { isBefore } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { mayBeOneCluster } from '../../entities/brokers/brokers.ts';
import { offsetsByCommitter } from '../../entities/consumers/offsets.ts';
import { type ClientTopicTraffic, trafficByClient } from '../../entities/topics/topics.ts';
import { type Model, memoized } from '../../model/model.ts';
import { secondsOf } from '../../model/statistics/series.ts';

const writersByTransactionalId = memoized(({ transactions }) =>
  groupBy(transactions.writers.values(), ({ transactionalId }) => transactionalId),
);
const creationsByClient = memoized(({ configs }) =>
  groupBy(
    configs.writes().filter((write) => isCreation(write) && isAccepted(write)),
    ({ client }) => client,
  ),
);

/** The writes and reads that the sender of a request had begun in the same cluster before a time. */
export function trafficBefore(model: Model, { client, server }: RequestInfo, time: PacketPosition) {
  const traffic = trafficByClient(model).get(client) ?? [];
  return traffic.filter(({ first, request }) => isBefore(first, time) && mayBeOneCluster(model, request.server, server));
}

/** Whether the sender of a request had used this access (resource and operation) in the same cluster before the given time. */
export function hadAccess(model: Model, requester: RequestInfo, access: Access, time: PacketPosition): boolean {
  const { typeName, name, operation } = access;
  if (operation.startsWith('DESCRIBE') && describedConfigsBefore(model, requester, access, time)) return true;
  if (operation === 'CREATE') return createdTopicBefore(model, requester, time);
  if (typeName === 'TRANSACTIONAL_ID')
    return trafficBefore(model, requester, time).length > 0 && usesTransactionalId(model, requester, name);
  return usedGroupOrTopicBefore(model, requester, access, time);
}

function usedGroupOrTopicBefore(
  model: Model,
  requester: RequestInfo,
  { typeName, name, operation }: Access,
  time: PacketPosition,
): boolean {
  const traffic = trafficBefore(model, requester, time).filter(({ role }) => provesOperation(role, operation));
  // Committing an offset requires READ on the group and the topic, so a commit proves as much as consuming does.
  const commits = provesOperation('consumer', operation) ? commitsBefore(model, requester, time) : [];
  const uses = [...commits, ...traffic];
  return typeName === 'GROUP' ? uses.some(({ group }) => group?.id === name) : uses.some(({ topic }) => topic.name === name);
}

function createdTopicBefore(model: Model, { client, server }: RequestInfo, time: PacketPosition): boolean {
  const creations = creationsByClient(model).get(client) ?? [];
  return creations.some((creation) => isBefore(creation.sentAt, time) && mayBeOneCluster(model, creation.server, server));
}

function usesTransactionalId(model: Model, { client, server }: RequestInfo, transactionalId: string): boolean {
  const writers = writersByTransactionalId(model).get(transactionalId) ?? [];
  return writers.some(({ request }) => request.client === client && mayBeOneCluster(model, request.server, server));
}

/** Whether successful traffic in a role proves the right to an operation. READ and WRITE imply only DESCRIBE (Kafka's `AclOperation`). */
function provesOperation(role: ClientTopicTraffic['role'], operation: string): boolean {
  if (operation === 'WRITE') return role === 'producer';
  if (operation === 'READ') return role === 'consumer';
  return operation === 'DESCRIBE';
}

/** The group offsets that the client commits, and that already had a value at the given time. */
function commitsBefore(model: Model, { client, server }: RequestInfo, time: PacketPosition) {
  const offsets = offsetsByCommitter(model).get(client) ?? [];
  return offsets.filter((offset) => mayBeOneCluster(model, offset.server, server) && offset.committed.at(secondsOf(time)) !== null);
}

function describedConfigsBefore(model: Model, { client, server }: RequestInfo, access: Access, time: PacketPosition): boolean {
  const descriptions = configResourcesOf(model, access).flatMap((resource) => resource?.descriptions ?? []);
  const apisByServer = model.profiles.of(client)?.served;

  return descriptions.some((description) => {
    if (!isBefore(description.first, time) || !mayBeOneCluster(model, description.server, server)) return false;

    // A stored DescribeConfigs result has only the client ids that asked for it, and other hosts may use the same id. So also check that
    // this very client has sent DescribeConfigs to that server.
    const hasClientId = description.clientId === client.id || description.otherClients?.has(client.id);
    return hasClientId && apisByServer?.get(description.server)?.has(DESCRIBE_CONFIGS);
  });
}

function configResourcesOf({ configs }: Model, { typeName, name }: Access) {
  // For ACLs, broker configs belong to the cluster resource (Kafka's `ConfigHelper`).
  if (typeName === 'CLUSTER') return [...configs.resources(BROKER)];
  if (typeName === 'TOPIC') return [configs.get(TOPIC, name)];
  if (typeName === 'GROUP') return [configs.get(GROUP, name)];
  return [];
}
