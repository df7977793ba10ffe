// How Kafka's authorizer decides (`StandardAuthorizerData`). Codes have the names that kafka-acls prints.

import ipaddr from 'ipaddr.js';
import { isLegalTopicName } from './topic-names.ts';

/** As a resource name or a host, this matches all resources or hosts. */
export const WILDCARD = '*';
export const ANY_PRINCIPAL = 'User:*';

export interface Acl {
  readonly typeName: string;
  readonly name: string;
  readonly isPrefixed: boolean;
  readonly principal: string;
  /** The wildcard, an address, or a CIDR range. */
  readonly host: string;
  readonly operation: string;
  readonly permission: string;
}

/** The operation that a request needs on a resource, and who sent the request. */
export interface Access {
  readonly typeName: string;
  readonly name: string;
  readonly operation: string;
  /** Null if it isn't known. Then only ACLs for `User:*` match. */
  readonly principal: string | null;
  readonly host: string;
  /** Whether the broker applies ACLs for a range of hosts. Null if it isn't known, and such ACLs then match. */
  readonly appliesRanges: boolean | null;
}

/** `unmatched`: the resource has ACLs, but none for this access, which is refused. With `no-acls`, `allow.everyone.if.no.acl.found` decides. */
export type AclDecision =
  { readonly outcome: 'denied' | 'allowed'; readonly acl: Acl } | { readonly outcome: 'unmatched' | 'no-acls'; readonly acl?: undefined };

export type AclPart = 'resource' | 'principal' | 'operation' | 'host';

/** The filter of a DescribeAcls request. Null and `ANY` match everything. */
export interface AclFilter {
  readonly typeName: string;
  readonly name: string | null;
  readonly pattern: string;
  readonly principal: string | null;
  readonly host: string | null;
  readonly operation: string;
  readonly permission: string;
}

type Resource = Pick<Access, 'typeName' | 'name'>;

/** Maps an operation to the others whose ALLOW implies it. A DENY implies nothing. */
const impliedBy = new Map([
  ['DESCRIBE', ['READ', 'WRITE', 'DELETE', 'ALTER']],
  ['DESCRIBE_CONFIGS', ['ALTER_CONFIGS']],
]);

/** A DENY overrides every ALLOW, however specific. Super users are exempt from ACLs, but a capture doesn't show who they are. */
export function authorize(acls: readonly Acl[], access: Access): AclDecision {
  const ofResource = acls.filter((acl) => coversResource(acl, access));
  const matching = ofResource.filter((acl) => mismatchesOf(acl, access).length === 0);
  const denials = matching.filter(({ permission }) => permission === 'DENY');
  const acl = denials.find((denial) => !mayBeIgnored(denial, access)) ?? denials[0] ?? matching[0];
  if (acl !== undefined) return { outcome: acl.permission === 'DENY' ? 'denied' : 'allowed', acl };
  return { outcome: ofResource.length > 0 ? 'unmatched' : 'no-acls' };
}

/** The parts of an ACL that keep it from applying to an access. */
export function mismatchesOf(acl: Acl, access: Access): AclPart[] {
  const parts: AclPart[] = [];
  if (!coversResource(acl, access)) parts.push('resource');
  if (acl.principal !== ANY_PRINCIPAL && acl.principal !== access.principal) parts.push('principal');
  if (!coversOperation(acl, access.operation)) parts.push('operation');
  if (!coversHost(acl, access)) parts.push('host');
  return parts;
}

export function coversResource(acl: Acl, { typeName, name }: Resource): boolean {
  return acl.typeName === typeName && (acl.isPrefixed ? name.startsWith(acl.name) : acl.name === WILDCARD || acl.name === name);
}

/** Whether an ALLOW can give access to this resource, and to no other. Kafka checks ACLs first, so it also refuses an illegal name. */
export function isGrantable({ typeName, name }: Resource): boolean {
  if (typeName === 'TOPIC') return isLegalTopicName(name);
  return name !== WILDCARD && name !== '';
}

export function isForAnyResource({ name, isPrefixed }: Acl): boolean {
  return name === WILDCARD && !isPrefixed;
}

function coversOperation({ operation, permission }: Acl, needed: string): boolean {
  return operation === 'ALL' || operation === needed || (permission === 'ALLOW' && impliedBy.get(needed)?.includes(operation) === true);
}

/** Kafka 4.4 added ranges (KIP-1276). An older broker stores such an ACL, but applies it to nobody. */
export function isForHostRange({ host }: Acl): boolean {
  return host.includes('/');
}

/** Whether an ACL is for a range of hosts, and the broker's release is unknown. */
export function mayBeIgnored(acl: Acl, { appliesRanges }: Access): boolean {
  return isForHostRange(acl) && appliesRanges === null;
}

function coversHost(acl: Acl, { host, appliesRanges }: Access): boolean {
  if (isForHostRange(acl)) return appliesRanges !== false && isInRange(host, acl.host);
  return acl.host === WILDCARD || acl.host === aclHostOf(host);
}

/** A range includes its first and last address, and no address of the other IP version (`CidrUtils.isInRange`). */
function isInRange(host: string, cidr: string): boolean {
  // Kafka reads a number with leading zeros as decimal, and ipaddr.js as octal.
  const range = cidr.replace(/\b0+(?=\d)/g, '');
  if (!ipaddr.isValid(host) || !ipaddr.isValidCIDR(range)) return false;

  const address = ipaddr.parse(host);
  const [network, prefixLength] = ipaddr.parseCIDR(range);
  return address.kind() === network.kind() && address.match(network, prefixLength);
}

/** A single address is compared as text with `InetAddress.getHostAddress`, which writes all eight groups of an IPv6 address. */
export function aclHostOf(address: string): string {
  return address.includes(':') && ipaddr.IPv6.isValid(address) ? ipaddr.IPv6.parse(address).toNormalizedString() : address;
}

/** Whether a DescribeAcls with this filter lists an ACL if it exists (`AclBindingFilter`). Wildcards in the filter match only themselves. */
export function filterSelectsAcl(filter: AclFilter, acl: Acl): boolean {
  return (
    selectsResource(filter, acl) &&
    (filter.principal === null || filter.principal === acl.principal) &&
    (filter.host === null || filter.host === acl.host) &&
    (filter.operation === 'ANY' || filter.operation === acl.operation) &&
    (filter.permission === 'ANY' || filter.permission === acl.permission)
  );
}

function selectsResource({ typeName, name, pattern }: AclFilter, acl: Acl): boolean {
  if (typeName !== 'ANY' && typeName !== acl.typeName) return false;
  if (pattern === 'MATCH') return name === null || coversResource(acl, { typeName: acl.typeName, name });
  return (pattern === 'ANY' || pattern === (acl.isPrefixed ? 'PREFIXED' : 'LITERAL')) && (name === null || name === acl.name);
}

/** Whether a DescribeAcls with this filter lists every ACL that covers a resource. */
export function filterSelectsAllOn(filter: AclFilter, resource: Resource): boolean {
  const { typeName, name, pattern, principal, host, operation, permission } = filter;
  const hasAllPatterns = name === null ? pattern === 'ANY' || pattern === 'MATCH' : pattern === 'MATCH' && name === resource.name;
  const hasAllEntries = principal === null && host === null && operation === 'ANY' && permission === 'ANY';
  return (typeName === 'ANY' || typeName === resource.typeName) && hasAllPatterns && hasAllEntries;
}
