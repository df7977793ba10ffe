import { groupBy } from '../../../base/collections.ts';
import { isLoopback } from '../../../contract/address.ts';
import type { Bootstrap } from '../../model/bootstraps.ts';
import { dnsName, type FailedLookup } from '../../model/lookups.ts';
import { type Model, memoized } from '../../model/model.ts';

const clientHosts = memoized(({ profiles }) => new Set(Array.from(profiles.all(), ({ client }) => client.host)));

/** A local caching resolver responds to a loopback address. Its own queries, which come from another address, are left out. */
export const failedLookups = memoized((model) => {
  const all = [...model.bootstraps.lookups.failures.values()];
  const local = new Set(all.flatMap(({ host, name }) => (isLoopback(host) ? name : [])));
  return all.filter(({ host, name }) => !local.has(name) || isLoopback(host) || clientHosts(model).has(host));
});

/** For each name, a failed lookup from an address that may be any client's: a loopback address, or one without Kafka clients. */
const unassignedLookups = memoized((model) => {
  const unassigned = failedLookups(model).filter(({ host }) => isLoopback(host) || !clientHosts(model).has(host));
  return new Map(unassigned.map((lookup) => [lookup.name, lookup]));
});

const lookupsByName = memoized((model) => groupBy(failedLookups(model), ({ name }) => name));

/**
 * The failed lookup that keeps a client from its brokers. A host may send DNS queries from another address than its Kafka requests.
 * `isStranded` means that the client's own requests show that it doesn't reach them.
 */
export function lookupOf(model: Model, bootstrap: Bootstrap, isStranded: boolean): FailedLookup | undefined {
  const { host } = bootstrap.request.client;
  const name = dnsName(bootstrap.advertised[0]?.host ?? '');
  const own = model.bootstraps.lookups.failures.get(`${host} ${name}`);
  if (own !== undefined) return own;
  const other = unassignedLookups(model).get(name);
  if (isLoopback(host)) return other ?? lookupsByName(model).get(name)?.[0];
  return other && (isLoopback(other.host) || isStranded) ? other : undefined;
}
