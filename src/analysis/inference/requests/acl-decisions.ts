import { type Access, type Acl, authorize, coversResource, filterSelectsAllOn, mismatchesOf } from '../../../protocol/schema/acls.ts';
import { INIT_PRODUCER_ID } from '../../../protocol/schema/api-keys.ts';
import { CLUSTER_AUTHORIZATION_FAILED, UNKNOWN_TOPIC } from '../../../protocol/schema/error-codes.ts';
import { requiredAcl } from '../../../protocol/schema/required-acls.ts';
import type { Server } from '../../../request/server.ts';
import { accessControlAt, principalOf } from '../../entities/access.ts';
import type { EntryMoment } from '../../entities/entry-history.ts';
import { type Failure, failuresOf } from '../../entities/failures.ts';
import type { AdminOperation } from '../../entities/operations.ts';
import { type Model, memoized } from '../../model/model.ts';
import { hadAccess } from './earlier-use.ts';

// Works out which ACL a refused request lacked, and whether an ACL change caused the refusal. An `Access` is what the authorizer decides
// on: a principal on a host performs an operation on a resource. The outcome is `allowed` or `denied` if an ALLOW or a DENY matches,
// `unmatched` if the resource has ACLs but none matches, and `no-acls` if the resource has none.

/** How an ACL change removed access: a DENY was created, an ALLOW was deleted, or an open resource got its first ACL. */
export type AclEffect = 'denied' | 'revoked' | 'first-acl';

type AclChange = Extract<AdminOperation, { acl: Acl }>;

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
const toldTopicIsUnknown = memoized(
  (model) => new Set(failuresOf(model).flatMap((each) => (each.code === UNKNOWN_TOPIC ? requesterAndTopic(each) : []))),
);

/** The ACL that a failed request needed; null for other errors. */
export function missingAcl(model: Model, failure: Failure): MissingAcl | null {
  const { request, code, resource, details } = failure;
  const required = requiredAcl(request.apiKey, code, circumstanceOf(model, failure));
  if (required === null) return null;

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

/** The access that a refused request needed; null for other errors, and if the resource's name is unknown. */
export function refusedAccess(model: Model, failure: Failure): Access | null {
  const needed = missingAcl(model, failure);
  if (needed === null || needed.name === null) return null;
  const { operation, typeName, name } = needed;
  return { operation, typeName, name, principal: principalOf(model, failure.request), host: failure.request.client.host };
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
function alternativeAccesses(model: Model, failure: Failure, acls: readonly Acl[]): Access[] {
  const sender = { principal: principalOf(model, failure.request), host: failure.request.client.host };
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

/** How an ACL change caused a failure. Null unless the request would have been allowed before the change, and is refused after it. */
export function aclEffect(model: Model, change: AclChange, failure: Failure): AclEffect | null {
  const access = affectedAccess(model, change, failure);
  if (access === null) return null;

  const outcomeBefore = authorizationAt(model, change.request.server, access, { at: change.request.sentAt, isBefore: true });
  if (outcomeBefore === 'denied' || isAllowedAfter(model, change, failure, access)) return null;

  const knowsAllAcls = showsAllAclsOn(model, change.request.server, access);
  const restrictsClient = isRestriction(change) && mismatchesOf(change.acl, access).length === 0;
  if (restrictsClient) {
    if (isAllowedInAnotherWay(model, change, failure, access.principal)) return null;
    if (change.kind === 'acl-deleted') return 'revoked';

    // The change created a DENY. That made no difference to a client that certainly had no ALLOW and had never succeeded.
    const wasRefusedAnyway = outcomeBefore === 'unmatched' && knowsAllAcls && !workedBefore(model, change, failure, access);
    return wasRefusedAnyway ? null : 'denied';
  }

  const isFirstAcl = change.kind === 'acl-created' && outcomeBefore === 'no-acls';
  if (!isFirstAcl) return null;

  // With `allow.everyone.if.no.acl.found`, a resource is open until it gets an ACL. Brokers don't describe that config's value, so only an
  // earlier success of the client shows that the resource was open. If the resource certainly had no ACL, a success of any operation shows
  // that. Asking for DESCRIBE finds such a success, because READ and WRITE both imply DESCRIBE.
  const provingAccess = knowsAllAcls ? { ...access, operation: 'DESCRIBE' } : access;
  return workedBefore(model, change, failure, provingAccess) ? 'first-acl' : null;
}

/** The access that would have permitted the failed request, and whose resource the changed ACL covers. */
function affectedAccess(model: Model, change: AclChange, failure: Failure): Access | null {
  const { acl, kind } = change;
  // A DENY or a first ACL blocks only the resource that it covers, but a deleted ALLOW may have been any of those that permit the request.
  const alternatives = kind === 'acl-deleted' ? alternativeAccesses(model, failure, [acl]) : [];
  const candidates = [refusedAccess(model, failure), ...alternatives].filter((candidate) => candidate !== null);
  const access = candidates.find((candidate) => coversResource(acl, candidate));
  if (access === undefined) return null;

  // The principal is unknown if the capture lacks the client's login. If the client worked until the restriction, assume that its principal
  // is the one that the ACL names.
  const isPrincipalAssumed = access.principal === null && isRestriction(change) && workedBefore(model, change, failure, access);
  return isPrincipalAssumed ? { ...access, principal: acl.principal } : access;
}

/** Whether a DENY was created or an ALLOW was deleted. */
function isRestriction({ kind, acl }: AclChange): boolean {
  return kind === 'acl-created' ? acl.permission === 'DENY' : acl.permission !== 'DENY';
}

function workedBefore(model: Model, change: AclChange, failure: Failure, access: Access): boolean {
  return hadAccess(model, failure.request, access, change.request.answeredAt);
}

/** What the authorizer would have decided, given the ACLs that the capture shows for that moment. */
function authorizationAt(model: Model, server: Server, access: Access, moment: EntryMoment) {
  return authorize(accessControlAt(model, server).aclsOn(access, moment), access).outcome;
}

/** Whether the known ACLs allowed an access right after the change, or when the request failed. */
function isAllowedAfter(model: Model, change: AclChange, failure: Failure, access: Access): boolean {
  const times = [change.request.sentAt, failure.request.sentAt];
  return times.some((at) => authorizationAt(model, change.request.server, access, { at }) === 'allowed');
}

function isAllowedInAnotherWay(model: Model, change: AclChange, failure: Failure, principal: string | null): boolean {
  const knownAcls = accessControlAt(model, change.request.server).acls.targets;
  const accesses = [refusedAccess(model, failure), ...alternativeAccesses(model, failure, knownAcls)].filter((access) => access !== null);
  return accesses.some((access) => isAllowedAfter(model, change, failure, { ...access, principal }));
}
