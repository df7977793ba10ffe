import test from 'ava';
import {
  type Acl,
  type AclDecision,
  type AclFilter,
  authorize,
  filterSelectsAcl,
  filterSelectsAllOn,
} from '../../../src/protocol/schema/acls.ts';
import { filterSelectsEntity, type QuotaClient, quotaEntitiesOf } from '../../../src/protocol/schema/quotas.ts';

const access = {
  typeName: 'TOPIC',
  name: 'orders',
  operation: 'DESCRIBE',
  principal: 'User:ann',
  host: '2001:db8::9',
  appliesRanges: true,
};
const allow: Acl = { ...access, isPrefixed: false, host: '*', permission: 'ALLOW' };

const decisions: readonly (readonly [about: string, acls: Partial<Acl>[], outcome: AclDecision['outcome']])[] = [
  ['READ implies DESCRIBE', [{ operation: 'READ' }], 'allowed'],
  ['a DENY of READ implies nothing', [{}, { operation: 'READ', permission: 'DENY' }], 'allowed'],
  ['a wildcard DENY overrides a literal ALLOW', [{}, { name: '*', principal: 'User:*', permission: 'DENY' }], 'denied'],
  ['a prefix covers longer names', [{ name: 'ord', isPrefixed: true }], 'allowed'],
  ['a literal name does not', [{ name: 'ord' }], 'no-acls'],
  ['an asterisk as a prefix is no wildcard', [{ name: '*', isPrefixed: true }], 'no-acls'],
  ["another principal's ACL closes the resource", [{ principal: 'User:bob' }], 'unmatched'],
  ['an IPv6 host matches in its long form', [{ host: '2001:db8:0:0:0:0:0:9' }], 'allowed'],
  ['an IPv6 host does not match in its short form', [{ host: '2001:db8::9' }], 'unmatched'],
];

for (const [about, acls, outcome] of decisions) {
  test(`authorize: ${about}`, (t) => {
    const all = acls.map((fields) => ({ ...allow, ...fields }));
    t.is(authorize(all, access).outcome, outcome);
  });
}

/** The results of `CidrUtils.isInRange` in Kafka 4.4.0. */
const ranges: readonly (readonly [host: string, range: string, isInRange: boolean])[] = [
  ['10.0.0.0', '10.0.0.0/24', true],
  ['10.0.0.255', '10.0.0.0/24', true],
  ['10.0.1.0', '10.0.0.0/24', false],
  ['10.0.0.1', '10.0.0.77/24', true],
  ['10.0.0.1', '10.0.0.1/32', true],
  ['200.0.0.1', '0.0.0.0/0', true],
  ['10.0.0.1', '010.0.0.0/24', true],
  ['8.0.0.1', '010.0.0.0/24', false],
  ['10.0.0.1', '10.0.0.0/33', false],
  ['10.0.0.1', '10.0.0.0/255.0.0.0', false],
  ['10.0.0.1', '::/0', false],
  ['10.0.0.1', '::ffff:10.0.0.0/120', false],
  ['2001:db8::9', '0.0.0.0/0', false],
  ['2001:db8::9', '2001:DB8::/32', true],
  ['2001:db8::9', '::/0', true],
];

for (const [host, range, isInRange] of ranges) {
  test(`an ACL for ${range} ${isInRange ? 'applies' : 'does not apply'} to ${host}`, (t) => {
    t.is(authorize([{ ...allow, host: range }], { ...access, host }).outcome, isInRange ? 'allowed' : 'unmatched');
  });
}

const anyAcl: AclFilter = { typeName: 'ANY', name: null, pattern: 'ANY', principal: null, host: null, operation: 'ANY', permission: 'ANY' };
const filters: readonly (readonly [Partial<AclFilter>, selectsPrefix: boolean, selectsAll: boolean])[] = [
  [{}, true, true],
  [{ name: 'orders', pattern: 'MATCH' }, true, true],
  [{ name: 'orders' }, false, false],
  [{ pattern: 'LITERAL' }, false, false],
  [{ principal: 'User:ann' }, true, false],
  [{ typeName: 'GROUP' }, false, false],
];

for (const [fields, selectsPrefix, selectsAll] of filters) {
  test(`the ACLs that the filter ${JSON.stringify(fields)} lists`, (t) => {
    const filter = { ...anyAcl, ...fields };
    t.is(filterSelectsAcl(filter, { ...allow, name: 'ord', isPrefixed: true }), selectsPrefix);
    t.is(filterSelectsAllOn(filter, access), selectsAll);
  });
}

const orders: readonly (readonly [QuotaClient, string])[] = [
  [{ user: 'ann', clientId: 'shop' }, 'ann+shop, ann+client-id, ann, user+shop, user+client-id, user, shop, client-id'],
  [{ user: 'ann', clientId: '' }, 'ann, user'],
  [{ user: null, clientId: 'shop' }, 'user+shop, user+client-id, user, shop, client-id'],
];

for (const [client, order] of orders) {
  test(`the order of quotas for ${JSON.stringify(client)}`, (t) => {
    // A default is written as its type.
    const entities = quotaEntitiesOf(client).map((entity) => entity.map(({ type, name }) => name ?? type).join('+'));
    t.is(entities.join(', '), order);
  });
}

test('a strict filter of quotas leaves out entities with further types', (t) => {
  const [withClientId = []] = quotaEntitiesOf({ user: 'ann', clientId: 'shop' });
  t.true(filterSelectsEntity({ components: [{ type: 'user' }], isStrict: false }, withClientId));
  t.false(filterSelectsEntity({ components: [{ type: 'user' }], isStrict: true }, withClientId));
  t.false(filterSelectsEntity({ components: [{ type: 'user', name: null }], isStrict: false }, withClientId));
});
