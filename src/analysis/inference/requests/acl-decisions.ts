import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { type Access, type Acl, authorize, coversResource, filterSelectsAllOn, mismatchesOf } from '../../../protocol/schema/acls.ts';
import { accessControlAt, principalOf } from '../../entities/access.ts';
import type { Failure } from '../../entities/failures.ts';
import type { Operation } from '../../entities/operations.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { Server } from '../../model/server.ts';
import { missingAcl } from './acls.ts';
import { hadAccess } from './earlier-use.ts';

/** How an ACL change removed access: a DENY was created, an ALLOW was deleted, or an open resource got its first ACL. */
export type AclEffect = 'denied' | 'revoked' | 'first-acl';

/** The access that a refused request needed; null for other errors, and if the resource's name is unknown. */
export function refusedAccess(cluster: Cluster, failure: Failure): Access | null {
  const needed = missingAcl(cluster, failure);
  if (needed === null || needed.name === null) return null;
  return { ...needed, name: needed.name, principal: principalOf(cluster, failure.origin), host: failure.origin.client.host };
}

/** Whether the capture has all ACLs that cover a resource, because a listing included them all and no change was dropped. */
export function showsAllAclsOn(cluster: Cluster, server: Server, resource: Access): boolean {
  return (
    cluster.operations.hasAllChanges &&
    accessControlAt(cluster, server).acls.listings.some(({ filter }) => filterSelectsAllOn(filter, resource))
  );
}

/** How an ACL change caused a failure. Null unless the request would have been allowed before the change, and is refused after it. */
export function aclEffect(cluster: Cluster, change: Extract<Operation, { acl: Acl }>, failure: Failure): AclEffect | null {
  const { acl, kind, origin } = change;
  const refused = refusedAccess(cluster, failure);
  if (refused === null || !coversResource(acl, refused)) return null;
  const control = accessControlAt(cluster, origin.server);
  const outcomeOf = (access: Access, at: PacketPosition, isBefore = false) =>
    authorize(control.aclsOn(access, { at, isBefore }), access).outcome;
  const isComplete = showsAllAclsOn(cluster, origin.server, refused);
  const workedBefore = (operation = refused.operation) => hadAccess(cluster, failure.origin, { ...refused, operation }, origin.last);
  const isRestriction = (kind === 'acl-created') === (acl.permission === 'DENY');
  // If the capture lacks the login of a client that stops working, assume that it is the principal that the ACL names.
  const access = isRestriction && refused.principal === null && workedBefore() ? { ...refused, principal: acl.principal } : refused;
  const before = outcomeOf(access, origin.first, true);
  if (before === 'denied' || [origin.first, failure.origin.first].some((at) => outcomeOf(access, at) === 'allowed')) return null;
  if (isRestriction && mismatchesOf(acl, access).length === 0) {
    if (kind === 'acl-deleted') return 'revoked';
    return before === 'unmatched' && isComplete && !workedBefore() ? null : 'denied';
  }
  // With `allow.everyone.if.no.acl.found`, a resource is open until it gets an ACL. Brokers don't describe that config's value, so only the
  // client's earlier success reveals it. If the resource certainly had no ACL, a success with any operation is enough.
  return kind === 'acl-created' && before === 'no-acls' && workedBefore(isComplete ? 'DESCRIBE' : refused.operation) ? 'first-acl' : null;
}
