import { fc, sample } from '../../helpers/seeded.ts';
import { type Binding, bindingId, type Need, type Sender } from './acl-authorizer.ts';
import { CLIENTS, type ClientKind } from './acl-clients.ts';

export const USER = 'User:ann';

/** The client has the last address of `range`, and `neighbour` the first one after it. */
export const NETWORKS = {
  IPv4: { host: '10.0.0.15', neighbour: '10.0.0.16', range: '10.0.0.8/29', otherRanges: ['10.0.0.16/28', '::/0'] },
  IPv6: {
    host: '2001:db8:0:0:0:0:0:f',
    neighbour: '2001:db8:0:0:0:0:0:10',
    range: '2001:db8::8/125',
    otherRanges: ['2001:db8::10/124', '0.0.0.0/0'],
  },
};

type Network = keyof typeof NETWORKS;

/** A change creates an ACL or deletes it, whichever has an effect. A change of the password likewise breaks or corrects it. */
export interface Change {
  readonly target: Binding | 'password';
  readonly isCaptured: boolean;
}

export interface History {
  readonly client: ClientKind;
  readonly network: Network;
  /** Without a login, the client has one connection that is older than the capture. */
  readonly hasLogin: boolean;
  readonly hasWrongPassword: boolean;
  readonly acls: readonly Binding[];
  readonly changes: readonly Change[];
  /** When somebody lists all ACLs. */
  readonly listing: 'never' | 'first' | 'last';
}

export function senderOf({ network }: History): Sender {
  return { principal: USER, host: NETWORKS[network].host };
}

/** The ACL that grants exactly what is needed. */
export function plainAllow(need: Need): Binding {
  return { ...need, effect: 'allow', principal: USER, host: '*', isPrefixed: false };
}

function variantsOf(need: Need, network: Network): Binding[] {
  const allow = plainAllow(need);
  const allows = [allow, { ...allow, principal: 'User:*' }, { ...allow, operation: need.operation === 'DESCRIBE' ? 'READ' : 'DESCRIBE' }];
  if (need.type !== 'cluster') allows.push({ ...allow, name: need.name.slice(0, 3), isPrefixed: true, operation: 'ALL' });

  const { host, range, otherRanges } = NETWORKS[network];
  allows.push(...[host, range, ...otherRanges].map((each) => ({ ...allow, host: each })));
  return allows.flatMap((each): Binding[] => [each, { ...each, effect: 'deny' }]);
}

/** A sample of histories with up to three changes. `TEST_SEED` chooses it. */
export function historiesOf(client: ClientKind, count: number): History[] {
  return [...historiesIn('IPv4', client, Math.ceil(count / 2)), ...historiesIn('IPv6', client, Math.floor(count / 2))];
}

function historiesIn(network: Network, client: ClientKind, count: number): History[] {
  const plainAllows = CLIENTS[client].needs.map(plainAllow);
  const variant = fc.constantFrom(...CLIENTS[client].needs.flatMap((need) => variantsOf(need, network)));
  const target = fc.oneof(
    { arbitrary: fc.constantFrom(...plainAllows), weight: 3 },
    { arbitrary: variant, weight: 4 },
    { arbitrary: fc.constant('password' as const), weight: 1 },
  );
  const mostly = fc.constantFrom(true, true, true, false);

  const parts = fc.record({
    hasLogin: mostly,
    hasRightPassword: fc.integer({ min: 0, max: 7 }).map((value) => value > 0),
    allows: fc.tuple(...plainAllows.map((allow) => mostly.map((exists) => (exists ? [allow] : [])))),
    others: fc.array(variant, { maxLength: 2 }),
    changes: fc.array(fc.record({ target, isCaptured: mostly }), { maxLength: 3 }),
    listing: fc.constantFrom('never', 'first', 'last', 'last'),
  });

  return sample(parts, { numRuns: count, unbiased: true }).map(({ hasLogin, hasRightPassword, allows, others, changes, listing }) => ({
    client,
    network,
    hasLogin,
    hasWrongPassword: hasLogin && !hasRightPassword,
    acls: [...new Map([...allows.flat(), ...others].map((acl) => [bindingId(acl), acl])).values()],
    changes: changes.filter((change) => hasLogin || change.target !== 'password'),
    listing,
  }));
}

export function historyText({ client, network, hasLogin, hasWrongPassword, acls, changes, listing }: History): string {
  const changeTexts = changes.map(
    ({ target, isCaptured }) => `${isCaptured ? '' : 'unseen '}${target === 'password' ? target : bindingId(target)}`,
  );
  const login = hasWrongPassword ? 'a wrong password' : 'a login';
  return `${client} on ${network} with ${hasLogin ? login : 'no login'}, listed ${listing}, ACLs [${acls.map(bindingId)}], changes [${changeTexts}]`;
}
