import { onlyOne } from '../../../base/collections.ts';
import { type Access, type Acl, filterSelectsAllOn, isGrantable } from '../../../protocol/schema/acls.ts';
import { INIT_PRODUCER_ID, UNREGISTER_CONTROLLER } from '../../../protocol/schema/api-keys.ts';
import { CLUSTER_AUTHORIZATION_FAILED, UNKNOWN_TOPIC } from '../../../protocol/schema/error-codes.ts';
import { type AclResourceType, requiredAcl } from '../../../protocol/schema/required-acls.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import { accessControlAt, principalOf } from '../../entities/access/access.ts';
import { type Failure, failuresOf } from '../../entities/failures.ts';
import { type Model, memoized } from '../../model/model.ts';
import { authorizerOf } from './authorizers.ts';
import { topicsOfProducer } from './client-purposes.ts';

// Works out which ACL a refused request lacked. An `Access` is what the authorizer decides on: a principal on a host performs an operation
// on a resource.

export interface MissingAcl {
  readonly operation: string;
  readonly typeName: AclResourceType;
  /** Null where neither request nor response names the resource. */
  readonly name: string | null;
}

/** The ACL that a failed request needed; null for other errors. */
export function missingAcl(model: Model, failure: Failure): MissingAcl | null {
  const { request, code, resource, details } = failure;
  const required = requiredAcl(request.apiKey, code, circumstanceOf(model, failure));
  if (required === null) return null;
  if (needsAnyTopic(failure)) return aclForProducerId(model, failure);

  const { operation, resourceType: typeName } = required;
  if (resource?.typeName === typeName) return { operation, typeName, name: failure.topic?.name ?? resource.name };

  // The error was not reported for a resource of the required type, so only the request can have its name.
  const namesInRequest = {
    CLUSTER: 'kafka-cluster',
    GROUP: details.group,
    TRANSACTIONAL_ID: details.transactionalId,
    TOPIC: null,
    USER: null,
  };
  return { operation, typeName, name: namesInRequest[typeName] };
}

/** Whether the name in the request is the fault, such as the topic `orders.*` or the group `*`, so that no grant is right. */
export function hasWrongName({ typeName, name }: MissingAcl, failure: Failure): boolean {
  const isTopicId = typeName === 'TOPIC' && failure.isForUnnamedTopic;
  return name !== null && !isTopicId && !isGrantable({ typeName, name });
}

export const IDEMPOTENT_WRITE: MissingAcl = { operation: 'IDEMPOTENT_WRITE', typeName: 'CLUSTER', name: 'kafka-cluster' };

/** Kafka 2.7 added this version of InitProducerId, so a broker without it is older than KIP-679. */
const INIT_PRODUCER_ID_OF_2_7 = 4;

/** WRITE on a topic has been enough for a producer id since Kafka 2.8 (KIP-679). */
function aclForProducerId(model: Model, { request }: Failure): MissingAcl {
  const offered = model.servers.of(request.server).offer?.versions.get(INIT_PRODUCER_ID);
  const isOldKafka = offered !== undefined && offered.max < INIT_PRODUCER_ID_OF_2_7 && authorizerOf(model, request) === 'acls';
  if (isOldKafka) return IDEMPOTENT_WRITE;

  return { operation: 'WRITE', typeName: 'TOPIC', name: onlyOne(topicsOfProducer(model, request)) };
}

/**
 * For three APIs, the required ACL depends on the circumstance. `requiredAcl` ignores the circumstance for all others.
 *
 * - `auto-create`: a Metadata request that would create a topic. Its sender may describe the topic, and so must lack CREATE.
 * - `follower`: the sender is a broker, whose Fetch requires CLUSTER_ACTION.
 * - `operator`: the sender is not a broker, so its WriteTxnMarkers requires ALTER.
 */
function circumstanceOf(model: Model, failure: Failure) {
  if (failure.details.mayCreate && toldTopicIsUnknown(model).has(requesterAndTopic(failure))) return 'auto-create';
  const isBroker = failure.request.client.nodeId !== null;
  return isBroker ? 'follower' : 'operator';
}

/** The pairs of requester and topic that got an unknown-topic error. That error proves that the requester may describe the topic. */
const toldTopicIsUnknown = memoized((model) => {
  const unknownTopicFailures = failuresOf(model).filter(({ code }) => code === UNKNOWN_TOPIC);
  return new Set(unknownTopicFailures.map(requesterAndTopic));
});

function requesterAndTopic({ request: { principal, client }, topic }: Failure): string {
  return `${principal ?? client.serial} ${topic?.serial}`;
}

/** The access that a refused request needed; null for other errors, and if the resource's name is unknown. */
export function refusedAccess(model: Model, failure: Failure): (Access & MissingAcl) | null {
  const needed = missingAcl(model, failure);
  if (needed === null || needed.name === null) return null;
  const { operation, typeName, name } = needed;
  return { operation, typeName, name, ...senderOf(model, failure.request) };
}

/** The parts of an access that don't depend on the resource. Kafka 4.4 added both ranges of hosts and UnregisterController (KIP-1312). */
export function senderOf(model: Model, request: RequestInfo): Pick<Access, 'principal' | 'host' | 'appliesRanges'> {
  const { offer } = model.servers.of(request.server);
  const appliesRanges = offer?.versions.has(UNREGISTER_CONTROLLER) ?? null;
  return { principal: principalOf(model, request), host: request.client.host, appliesRanges };
}

/** Whether an idempotent producer was refused a producer id, for which WRITE on any one topic would have been enough (KIP-679). */
export function needsAnyTopic({ request, code }: Failure): boolean {
  return request.apiKey === INIT_PRODUCER_ID && code === CLUSTER_AUTHORIZATION_FAILED;
}

/**
 * Other accesses that would each have permitted a refused request. CREATE on the cluster permits creating any topic
 * (`ControllerApis.handleCreateTopics`). A producer id needs IDEMPOTENT_WRITE on the cluster, or WRITE on any topic (KIP-679); the topics
 * are taken from `acls`.
 */
export function alternativeAccesses(model: Model, failure: Failure, acls: readonly Acl[]): Access[] {
  const sender = senderOf(model, failure.request);
  const onCluster = (operation: string) => ({ typeName: 'CLUSTER', name: 'kafka-cluster', operation, ...sender });

  if (needsAnyTopic(failure)) {
    const topicAcls = acls.filter(({ typeName }) => typeName === 'TOPIC');
    return [onCluster('IDEMPOTENT_WRITE'), ...topicAcls.map(({ typeName, name }) => ({ typeName, name, operation: 'WRITE', ...sender }))];
  }
  return missingAcl(model, failure)?.operation === 'CREATE' ? [onCluster('CREATE')] : [];
}

/** Whether all ACLs on a resource are known: a response listed them all, and the model has dropped no change at its memory limit. */
export function showsAllAclsOn(model: Model, server: Server, resource: Access): boolean {
  return (
    model.operations.hasAllChanges &&
    accessControlAt(model, server).acls.listings.some(({ filter }) => filterSelectsAllOn(filter, resource))
  );
}
