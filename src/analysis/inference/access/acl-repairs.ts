import { type Access, type Acl, ANY_PRINCIPAL, aclHostOf, mayBeIgnored, mismatchesOf, WILDCARD } from '../../../protocol/schema/acls.ts';
import { elapsed, isAfter, isBefore, spanOf } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { PROPAGATION_MILLIS } from '../../../request/timings.ts';
import { accessControlAt } from '../../entities/access/access.ts';
import { type Failure, failuresByClient } from '../../entities/failures.ts';
import type { Model } from '../../model/model.ts';
import { causingChanges } from '../requests/blame.ts';
import { missingAcl, refusedAccess, showsAllAclsOn } from './acl-decisions.ts';
import { hadAccess } from './earlier-use.ts';
import type { NeededRight } from './needed-rights.ts';

// Decides what gives a client a right that it lacks, from the ACLs at the end of the capture.

/**
 * - `remove-deny`: a DENY that is only for this principal and resource, or that was created during the capture.
 * - `restore-allow`: the ALLOW whose deletion caused the refusals.
 * - `narrow-deny`: an older DENY that also covers other principals or resources, which its removal would expose.
 */
export interface AclChangeStep {
  readonly kind: 'remove-deny' | 'restore-allow' | 'narrow-deny';
  readonly right: NeededRight;
  readonly acl: Acl;
}

/**
 * - `add-allow`: no ALLOW is known. `add-allow-again`: the same, but the client had this access earlier, so something unseen took it away.
 * - `find-user`: a DENY applies if the client, whose login is not in the capture, is that user.
 * - `retry`: the ACLs were repaired after the last refusal, or just before it.
 * - `find-deny`: an ALLOW exists. `find-deny-after-change`: it was added since the refusals began, and did not help.
 * - `read-log`: all ACLs of the resource are known, and they allow the access.
 * - `check-release`: only an ACL for a range of hosts allows the access, and the broker may be too old to apply it.
 */
export interface RightStep {
  readonly kind:
    | 'add-allow'
    | 'add-allow-again'
    | 'find-user'
    | 'retry'
    | 'find-deny'
    | 'find-deny-after-change'
    | 'read-log'
    | 'check-release';
  readonly right: NeededRight;
}

export type AclStep = AclChangeStep | RightStep;

export function aclSteps(model: Model, right: NeededRight): AclStep[] {
  if (right.name === null || right.failures[0].isForUnnamedTopic) return [{ kind: 'add-allow', right }];

  const access = { ...right, name: right.name };
  const refusal = right.failures[0].lastRequest;
  const aclsAtEnd = accessControlAt(model, refusal.server).aclsOn(access, 'end');
  const denySteps = aclsAtEnd.filter((acl) => mayDeny(acl, access)).map((acl) => stepForDeny(model, right, acl));
  const allowsAtEnd = aclsAtEnd.filter((acl) => allows(acl, access));
  if (allowsAtEnd.length > 0) {
    if (denySteps.length > 0) return denySteps;

    const step = { kind: stepKindDespiteAllow(model, right, access), right };
    return allowsAtEnd.every((acl) => mayBeIgnored(acl, access)) ? [step, { kind: 'check-release', right }] : [step];
  }

  const deletedAllow = deletedAllowOf(model, right, access);
  if (deletedAllow !== undefined) return [...denySteps, { kind: 'restore-allow', right, acl: deletedAllow }];

  if (denySteps.some(({ kind }) => kind === 'find-user')) return denySteps;
  return [...denySteps, ...stepsWithoutKnownAllow(model, right, access, denySteps.length > 0)];
}

/** The host of a new ALLOW. If the client's user is or was allowed this only from certain hosts, the new ACL names a host too. */
export function hostToAllow(model: Model, right: NeededRight): string {
  const { name, host, failures } = right;
  if (name === null) return WILDCARD;

  const allowsFromItsHost = (acl: Acl) =>
    allows({ ...acl, host: WILDCARD }, { ...right, name, principal: right.principal ?? acl.principal });
  const knownAllows = accessControlAt(model, failures[0].request.server).acls.targets.filter(allowsFromItsHost);
  return knownAllows.some((acl) => acl.host !== WILDCARD) ? aclHostOf(host) : WILDCARD;
}

function allows(acl: Acl, access: Access): boolean {
  return acl.permission === 'ALLOW' && mismatchesOf(acl, access).length === 0;
}

/** Producers and consumers also look up their resources, which a DENY of DESCRIBE prevents. An unknown principal may be any. */
function mayDeny(acl: Acl, access: Access): boolean {
  if (acl.permission !== 'DENY') return false;

  const isForWork = access.operation === 'READ' || access.operation === 'WRITE';
  const operations = isForWork ? [access.operation, 'DESCRIBE'] : [access.operation];
  const principal = access.principal ?? acl.principal;
  return operations.some((operation) => mismatchesOf(acl, { ...access, operation, principal }).length === 0);
}

function stepForDeny(model: Model, right: NeededRight, acl: Acl): AclStep {
  const { acls } = accessControlAt(model, right.failures[0].request.server);
  const isSameAcl = (other: Acl) => acls.periodsOf(other) === acls.periodsOf(acl);
  const isCause = blamedAcls(model, right).some(isSameAcl);
  if (isCause) return { kind: 'remove-deny', right, acl };
  if (right.principal === null && acl.principal !== ANY_PRINCIPAL) return { kind: 'find-user', right };

  const isNew = acls.periodsOf(acl).at(-1)?.isSetByRequest;
  return { kind: isNew || isOnlyFor(acl, right) ? 'remove-deny' : 'narrow-deny', right, acl };
}

/** Whether an ACL is for no other principal or resource. */
export function isOnlyFor(acl: Acl, { name }: NeededRight): boolean {
  return acl.principal !== ANY_PRINCIPAL && acl.name === name && !acl.isPrefixed;
}

/** The ACLs whose creation or deletion caused the refusals. */
function blamedAcls(model: Model, { failures }: NeededRight): Acl[] {
  const changes = failures.flatMap((failure) => causingChanges(model).get(failure)?.change ?? []);
  return changes.flatMap((change) => ('acl' in change ? change.acl : []));
}

function deletedAllowOf(model: Model, right: NeededRight, access: Access): Acl | undefined {
  const { acls } = accessControlAt(model, right.failures[0].request.server);
  return blamedAcls(model, right).find((acl) => {
    const isStillDeleted = acls.periodsOf(acl).at(-1)?.entry === null;
    return isStillDeleted && allows(acl, { ...access, principal: access.principal ?? acl.principal });
  });
}

/** For a client that the known ACLs allow at the end. */
function stepKindDespiteAllow(model: Model, { failures }: NeededRight, access: Access): RightStep['kind'] {
  const [{ lastRequest: refusal }] = failures;
  const { acls, aclsOn } = accessControlAt(model, refusal.server);
  const aclsAtRefusal = aclsOn(access, { at: refusal.sentAt });
  const wasAllowed = aclsAtRefusal.some((acl) => allows(acl, access)) && !aclsAtRefusal.some((acl) => mayDeny(acl, access));
  if (!wasAllowed) return 'retry';

  const repairs = acls.targets.flatMap((acl) => repairOf(model, refusal, acl, access) ?? []);
  if (repairs.some(({ sentAt }) => elapsed(sentAt, refusal.sentAt) < PROPAGATION_MILLIS)) return 'retry';
  if (showsAllAclsOn(model, refusal.server, access)) return 'read-log';

  const wasRefusedBefore = ({ sentAt }: RequestInfo) => failures.some(({ first }) => isBefore(first, sentAt));
  return repairs.some(wasRefusedBefore) ? 'find-deny-after-change' : 'find-deny';
}

/** The request that last created this ACL, if it allows the access, or deleted it, if it denies the access. */
function repairOf(model: Model, { server }: RequestInfo, acl: Acl, access: Access): RequestInfo | null {
  const isAllow = allows(acl, access);
  if (!isAllow && !mayDeny(acl, access)) return null;

  const period = accessControlAt(model, server).acls.periodsOf(acl).at(-1);
  const exists = period?.entry !== null;
  return period?.isSetByRequest && exists === isAllow ? period.request : null;
}

function stepsWithoutKnownAllow(model: Model, right: NeededRight, access: Access, isDenied: boolean): RightStep[] {
  const refusal = right.failures[0].lastRequest;
  const { acls, aclsOn } = accessControlAt(model, refusal.server);
  // No ALLOW exists at the end, so one that the capture knows of has been deleted.
  const wasAllowDeleted = acls.targets.some((acl) => allows(acl, access));
  if (wasAllowDeleted || showsAllAclsOn(model, refusal.server, access)) return [{ kind: 'add-allow', right }];

  // A client that worked until a DENY has an ALLOW that the capture doesn't show.
  const hasWorked = hasWorkedBefore(model, right, access);
  if (isDenied) return hasWorked && !isListedWithoutAllow(model, right, access) ? [] : [{ kind: 'add-allow', right }];

  const wasDenied = aclsOn(access, { at: refusal.sentAt }).some((acl) => mayDeny(acl, access));
  if (wasDenied) return [{ kind: 'retry', right }];

  const isLossUnexplained = hasWorked && blamedAcls(model, right).length === 0;
  return [{ kind: isLossUnexplained ? 'add-allow-again' : 'add-allow', right }];
}

/** Whether a listing during the refusals covered the ALLOW for exactly this access. The caller has found no such ALLOW. */
function isListedWithoutAllow(model: Model, { failures: [{ request, first }] }: NeededRight, access: Access): boolean {
  const { typeName, name, principal, operation } = access;
  if (principal === null) return false;

  const allow = { typeName, name, isPrefixed: false, principal, host: WILDCARD, operation, permission: 'ALLOW' };
  const period = accessControlAt(model, request.server).acls.periodsOf(allow).at(-1);
  return period !== undefined && isAfter(period.last, first);
}

/** A refused Produce or Fetch counts as traffic too, so only the time before the client's first refusal is evidence. */
function hasWorkedBefore(model: Model, { failures: [{ request }] }: NeededRight, access: Access): boolean {
  // Kafka's tools share a default client id, so an earlier success may be that of another user on the same host.
  const principals = model.profiles.of(request.client)?.principals ?? [];
  if (principals.length > 1) return false;

  const refusals = (failuresByClient(model).get(request.client) ?? []).filter((failure) => {
    const acl = missingAcl(model, failure);
    return acl?.typeName === access.typeName && acl.name === access.name;
  });
  const firstRefusalAt = spanOf([request.sentAt, ...refusals.map((each) => each.request.sentAt)]).first;
  return hadAccess(model, request, access, firstRefusalAt);
}

/** The ACL whose creation or deletion came between a refusal and the success that ended it. */
export function repairBeforeRecovery(model: Model, failure: Failure): Acl | undefined {
  const { request, first, recoveredAt } = failure;
  const access = refusedAccess(model, failure);
  if (access === null || recoveredAt === null) return undefined;

  return accessControlAt(model, request.server).acls.targets.find((acl) => {
    const repair = repairOf(model, request, acl, access);
    return repair !== null && isAfter(repair.sentAt, first) && isBefore(repair.sentAt, recoveredAt);
  });
}
