// Kafka's StandardAuthorizer and kafka-acls, written without the code that they test. allow.everyone.if.no.acl.found is false.

import { BlockList, isIPv6 } from 'node:net';

export interface Resource {
  readonly type: 'topic' | 'group' | 'transactional-id' | 'cluster';
  readonly name: string;
}

export interface Need extends Resource {
  /** As kafka-acls takes it. */
  readonly operation: string;
}

export interface Sender {
  readonly principal: string;
  /** As Java prints the address. */
  readonly host: string;
}

export interface Binding extends Need {
  readonly effect: 'allow' | 'deny';
  readonly principal: string;
  /** `*`, an address or a CIDR range. */
  readonly host: string;
  readonly isPrefixed: boolean;
}

export const CLUSTER: Resource = { type: 'cluster', name: 'kafka-cluster' };

export function bindingId({ effect, principal, host, operation, type, name, isPrefixed }: Binding): string {
  return `${effect} ${principal} from ${host} ${operation} ${type} ${name}${isPrefixed ? '*' : ''}`;
}

export function includesBinding(acls: readonly Binding[], acl: Binding): boolean {
  return acls.some((each) => bindingId(each) === bindingId(acl));
}

export function withoutBinding(acls: readonly Binding[], acl: Binding): Binding[] {
  return acls.filter((each) => bindingId(each) !== bindingId(acl));
}

export function coversResource(acl: Binding, { type, name }: Resource): boolean {
  return acl.type === type && (acl.isPrefixed ? name.startsWith(acl.name) : [name, '*'].includes(acl.name));
}

function coversHost(acl: Binding, host: string): boolean {
  const [network = '', prefixLength] = acl.host.split('/');
  if (prefixLength === undefined) return [host, '*'].includes(acl.host);
  if (isIPv6(network) !== isIPv6(host)) return false;

  const family = isIPv6(host) ? 'ipv6' : 'ipv4';
  const range = new BlockList();
  range.addSubnet(network, Number(prefixLength), family);
  return range.check(host, family);
}

export function matches(acl: Binding, { principal, host }: Sender, need: Need): boolean {
  if (!coversResource(acl, need) || ![principal, 'User:*'].includes(acl.principal) || !coversHost(acl, host)) return false;
  if (acl.operation === 'ALL' || acl.operation === need.operation) return true;
  return acl.effect === 'allow' && need.operation === 'DESCRIBE' && ['READ', 'WRITE'].includes(acl.operation);
}

export function authorizes(acls: readonly Binding[], sender: Sender, need: Need): boolean {
  const effects = acls.filter((acl) => matches(acl, sender, need)).map(({ effect }) => effect);
  return effects.includes('allow') && !effects.includes('deny');
}

export type AclCommand =
  { readonly action: 'add' | 'remove'; readonly acl: Binding } | { readonly action: 'list'; readonly resource: Resource };

const RESOURCE = '(?:--cluster|--(?<type>topic|group|transactional-id) (?<name>[a-z.-]+))';
const LISTING = new RegExp(`^--list (?:--resource-pattern-type match )?${RESOURCE}$`);
const CHANGE = new RegExp(
  String.raw`^--(?<action>add|remove --force) --(?<effect>allow|deny)-principal (?<principal>User:[a-z]+|'User:\*') ` +
    String.raw`(?:--\k<effect>-host (?<host>[\da-f.:]+|'[\da-f.:]+/\d+') )?` +
    `--operation (?<operation>ALL|READ|WRITE|DESCRIBE|DescribeConfigs) ${RESOURCE}(?<prefixed> --resource-pattern-type prefixed)?$`,
);

/** Null if the line has a placeholder other than BROKER, or would not do what it should without a prompt. */
export function parseCommand(line: string): AclCommand | null {
  const [, options = ''] = /^kafka-acls --bootstrap-server BROKER (.*)/.exec(line) ?? [];
  const parts = (LISTING.exec(options) ?? CHANGE.exec(options))?.groups;
  if (parts === undefined) return null;

  const { type, name = '', action, effect, principal = '', host = '*', operation = '', prefixed } = parts;
  const resource = type === undefined ? CLUSTER : { type: type as Resource['type'], name };
  // Without the pattern type, the list would lack the ACLs with a prefix.
  if (action === undefined) return type === undefined || options.includes('match') ? { action: 'list', resource } : null;

  const entry = {
    effect: effect as Binding['effect'],
    principal: principal.replaceAll("'", ''),
    host: host.replaceAll("'", ''),
    operation,
  };
  return { action: action === 'add' ? 'add' : 'remove', acl: { ...resource, ...entry, isPrefixed: prefixed !== undefined } };
}

export function afterCommands(acls: readonly Binding[], commands: readonly AclCommand[]): readonly Binding[] {
  let result = acls;
  for (const command of commands) {
    if (command.action === 'list') continue;
    result = withoutBinding(result, command.acl);
    if (command.action === 'add') result = [...result, command.acl];
  }
  return result;
}
