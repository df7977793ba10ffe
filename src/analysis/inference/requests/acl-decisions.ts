import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { type Access, type Acl, authorize, coversResource, filterSelectsAllOn, mismatchesOf } from '../../../protocol/schema/acls.ts';
import { INIT_PRODUCER_ID } from '../../../protocol/schema/api-keys.ts';
import { CLUSTER_AUTHORIZATION_FAILED, UNKNOWN_TOPIC } from '../../../protocol/schema/error-codes.ts';
import { requiredAcl } from '../../../protocol/schema/required-acls.ts';
import type { Server } from '../../../request/server.ts';
import { accessControlAt, principalOf } from '../../entities/access.ts';
import { type Failure, failuresOf } from '../../entities/failures.ts';
import type { Operation } from '../../entities/operations.ts';
import { type Model, memoized } from '../../model/model.ts';
import { hadAccess } from './earlier-use.ts';

/** How an ACL change removed access: a DENY was created, an ALLOW was deleted, or an open resource got its first ACL. */
export type AclEffect = 'denied' | 'revoked' | 'first-acl';

export interface MissingAcl {
  readonly operation: string;
  readonly typeName: string;
  /** Null where neither request nor response names the resource. */
  readonly name: string | null;
}

function requesterAndTopic({ request: { principal, client }, topic }: Failure): string {
  return `${principal ?? client.serial} ${topic?.serial}`;
}

/** The pairs of requester and topic that got an unknown-topic error. That error proves that the requester may describe the topic. */
const knownMissing = memoized(
  (model) => new Set(failuresOf(model).flatMap((each) => (each.code === UNKNOWN_TOPIC ? requesterAndTopic(each) : []))),
);

/** The ACL that a failed request needed; null for other errors. */
export function missingAcl(model: Model, failure: Failure): MissingAcl | null {
  const { request, code, resource, details } = failure;
  const required = requiredAcl(request.apiKey, code, circumstanceOf(model, failure));
  if (required === null) return null;
  const { operation, resourceType: typeName } = required;
  const ofRequest = { CLUSTER: 'kafka-cluster', GROUP: details.group, TRANSACTIONAL_ID: details.transactionalId, TOPIC: null, USER: null };
  if (resource?.typeName !== typeName) return { operation, typeName, name: ofRequest[typeName] };
  return { operation, typeName, name: failure.topic?.name ?? resource.name };
}

function circumstanceOf(model: Model, failure: Failure) {
  if (failure.details.mayCreate && knownMissing(model).has(requesterAndTopic(failure))) return 'auto-create';
  const isBroker = failure.request.client.nodeId !== null;
  return isBroker ? 'follower' : 'operator';
}

/** The access that a refused request needed; null for other errors, and if the resource's name is unknown. */
export function refusedAccess(model: Model, failure: Failure): Access | null {
  const needed = missingAcl(model, failure);
  if (needed === null || needed.name === null) return null;
  const { operation, typeName, name } = needed;
  return { operation, typeName, name, principal: principalOf(model, failure.request), host: failure.request.client.host };
}

/** Whether a failure is that of an idempotent producer which may write to no topic. */
export function needsAnyTopic({ request, code }: Failure): boolean {
  return request.apiKey === INIT_PRODUCER_ID && code === CLUSTER_AUTHORIZATION_FAILED;
}

/**
 * Other accesses that would each have permitted a refused request. CREATE on the cluster permits creating any topic
 * (`ControllerApis.handleCreateTopics`). A producer id needs IDEMPOTENT_WRITE on the cluster, or WRITE on any topic (KIP-679); the topics
 * are taken from `acls`.
 */
function alternativeAccesses(model: Model, failure: Failure, acls: readonly Acl[]): Access[] {
  const sender = { principal: principalOf(model, failure.request), host: failure.request.client.host };
  const onCluster = (operation: string) => ({ typeName: 'CLUSTER', name: 'kafka-cluster', operation, ...sender });
  if (!needsAnyTopic(failure)) return missingAcl(model, failure)?.operation === 'CREATE' ? [onCluster('CREATE')] : [];
  const topics = acls.filter(({ typeName }) => typeName === 'TOPIC');
  return [onCluster('IDEMPOTENT_WRITE'), ...topics.map(({ typeName, name }) => ({ typeName, name, operation: 'WRITE', ...sender }))];
}

/** Whether the capture has all ACLs that cover a resource, because a listing included them all and no change was dropped. */
export function showsAllAclsOn(model: Model, server: Server, resource: Access): boolean {
  return (
    model.operations.hasAllChanges &&
    accessControlAt(model, server).acls.listings.some(({ filter }) => filterSelectsAllOn(filter, resource))
  );
}

/** How an ACL change caused a failure. Null unless the request would have been allowed before the change, and is refused after it. */
export function aclEffect(model: Model, change: Extract<Operation, { acl: Acl }>, failure: Failure): AclEffect | null {
  const { acl, kind, request } = change;
  const control = accessControlAt(model, request.server);
  const own = refusedAccess(model, failure);
  // A DENY or a first ACL blocks only the resource that it covers, but a deleted ALLOW may have been any of those that permit the request.
  const refused = [own ?? [], kind === 'acl-deleted' ? alternativeAccesses(model, failure, [acl]) : []]
    .flat()
    .find((each) => coversResource(acl, each));
  if (refused === undefined) return null;
  const outcomeOf = (access: Access, at: PacketPosition, isBefore = false) =>
    authorize(control.aclsOn(access, { at, isBefore }), access).outcome;
  const isComplete = showsAllAclsOn(model, request.server, refused);
  const workedBefore = (operation = refused.operation) => hadAccess(model, failure.request, { ...refused, operation }, request.answeredAt);
  const isRestriction = (kind === 'acl-created') === (acl.permission === 'DENY');
  // If the capture lacks the login of a client that stops working, assume that it is the principal that the ACL names.
  const access = isRestriction && refused.principal === null && workedBefore() ? { ...refused, principal: acl.principal } : refused;
  const before = outcomeOf(access, request.sentAt, true);
  const isAllowed = (each: Access) =>
    [request.sentAt, failure.request.sentAt].some((at) => outcomeOf({ ...each, principal: access.principal }, at) === 'allowed');
  if (before === 'denied' || isAllowed(access)) return null;
  if (isRestriction && mismatchesOf(acl, access).length === 0) {
    if ([own ?? [], alternativeAccesses(model, failure, control.acls.targets)].flat().some(isAllowed)) return null;
    if (kind === 'acl-deleted') return 'revoked';
    return before === 'unmatched' && isComplete && !workedBefore() ? null : 'denied';
  }
  // With `allow.everyone.if.no.acl.found`, a resource is open until it gets an ACL. Brokers don't describe that config's value, so only the
  // client's earlier success reveals it. If the resource certainly had no ACL, a success with any operation is enough.
  const provingOperation = isComplete ? 'DESCRIBE' : refused.operation;
  return kind === 'acl-created' && before === 'no-acls' && workedBefore(provingOperation) ? 'first-acl' : null;
}
