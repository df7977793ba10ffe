import { type Access, type Acl, authorize, coversResource, mayBeIgnored, mismatchesOf } from '../../../protocol/schema/acls.ts';
import type { Server } from '../../../request/server.ts';
import { accessControlAt } from '../../entities/access/access.ts';
import type { EntryMoment } from '../../entities/access/entry-history.ts';
import type { Failure } from '../../entities/failures.ts';
import type { AdminOperation } from '../../entities/operations.ts';
import type { Model } from '../../model/model.ts';
import { alternativeAccesses, refusedAccess, showsAllAclsOn } from './acl-decisions.ts';
import { hadAccess } from './earlier-use.ts';

// Decides whether an ACL change caused a refusal. An `Access` is one operation by one principal on one resource. The authorizer's outcome
// is `allowed` or `denied` if an ALLOW or a DENY matches, `unmatched` if none of the resource's ACLs matches, and `no-acls` if it has none.

/** How an ACL change removed access: a DENY was created, an ALLOW was deleted, or an open resource got its first ACL. */
export type AclEffect = 'denied' | 'revoked' | 'first-acl';

type AclChange = Extract<AdminOperation, { acl: Acl }>;

/** How an ACL change caused a failure. Null unless the request would have been allowed before the change, and is refused after it. */
export function aclEffect(model: Model, change: AclChange, failure: Failure): AclEffect | null {
  const affected = affectedAccess(model, change, failure);
  if (affected === null) return null;
  const access = withAssumedPrincipal(model, change, failure, affected);

  const outcomeBefore = authorizationAt(model, change.request.server, access, { at: change.request.sentAt, isJustBefore: true });
  if (outcomeBefore === 'denied' || isAllowedAfter(model, change, failure, access)) return null;

  const matchesAccess = mismatchesOf(change.acl, access).length === 0;
  if (matchesAccess && isRestriction(change)) {
    if (isAllowedInAnotherWay(model, change, failure, access.principal)) return null;
    if (mayBeIgnored(change.acl, access) && !workedBefore(model, change, failure, access)) return null;
    if (change.kind === 'acl-deleted') return 'revoked';

    // A new DENY is the cause, unless the client was already refused for lack of an ALLOW.
    const lackedAllow = outcomeBefore === 'unmatched' && showsAllAclsOn(model, change.request.server, access);
    const wasAlreadyRefused = lackedAllow && !workedBefore(model, change, failure, access);
    return wasAlreadyRefused ? null : 'denied';
  }

  const isFirstAcl = change.kind === 'acl-created' && outcomeBefore === 'no-acls';
  return isFirstAcl && wasOpenToEveryone(model, change, failure, access) ? 'first-acl' : null;
}

/**
 * With `allow.everyone.if.no.acl.found`, a resource is open until it gets an ACL. Brokers don't describe that config's value, so only an
 * earlier success of the client shows that the resource was open.
 */
function wasOpenToEveryone(model: Model, firstAcl: AclChange, failure: Failure, access: Access): boolean {
  if (showsAllAclsOn(model, firstAcl.request.server, access)) {
    // The resource certainly had no ACL, so any success is proof. DESCRIBE stands for any success, since READ and WRITE imply it.
    return workedBefore(model, firstAcl, failure, { ...access, operation: 'DESCRIBE' });
  }

  // The refused operation itself must have worked, because an unseen ACL may have allowed the other operations.
  return workedBefore(model, firstAcl, failure, access);
}

/** The access that would have permitted the failed request, and whose resource the changed ACL covers. */
function affectedAccess(model: Model, { acl, kind }: AclChange, failure: Failure): Access | null {
  // A DENY or a first ACL blocks only the resource that it covers, but a deleted ALLOW may have been any of those that permit the request.
  const alternatives = kind === 'acl-deleted' ? alternativeAccesses(model, failure, [acl]) : [];
  const candidates = [refusedAccess(model, failure), ...alternatives].filter((candidate) => candidate !== null);
  return candidates.find((candidate) => coversResource(acl, candidate)) ?? null;
}

/** If the capture lacks a client's login, and the client worked until a restriction, assumes that it has the principal in that ACL. */
function withAssumedPrincipal(model: Model, change: AclChange, failure: Failure, access: Access): Access {
  if (access.principal !== null) return access;

  const workedUntilRestriction = isRestriction(change) && workedBefore(model, change, failure, access);
  return workedUntilRestriction ? { ...access, principal: change.acl.principal } : access;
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

/** Whether the known ACLs allowed an access right after the change (which counts as made at its `sentAt`), or when the request failed. */
function isAllowedAfter(model: Model, change: AclChange, failure: Failure, access: Access): boolean {
  const times = [change.request.sentAt, failure.request.sentAt];
  return times.some((at) => authorizationAt(model, change.request.server, access, { at }) === 'allowed');
}

function isAllowedInAnotherWay(model: Model, change: AclChange, failure: Failure, principal: string | null): boolean {
  const knownAcls = accessControlAt(model, change.request.server).acls.targets;
  const accesses = [refusedAccess(model, failure), ...alternativeAccesses(model, failure, knownAcls)].filter((access) => access !== null);
  return accesses.some((access) => isAllowedAfter(model, change, failure, { ...access, principal }));
}
