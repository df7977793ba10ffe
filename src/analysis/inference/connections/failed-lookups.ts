import { groupBy } from '../../../base/collections.ts';
import { isLoopback } from '../../../contract/address.ts';
import type { Bootstrap } from '../../model/bootstraps.ts';
import { dnsName, type FailedLookup } from '../../model/lookups.ts';
import { type Model, memoized } from '../../model/model.ts';

/** The DNS lookups of advertised names that failed. The `host` of a lookup is the address that sent the query. */
export const failedLookups = memoized((model) => {
  const lookups = [...model.bootstraps.lookups.failures.values()];

  // A local caching resolver gets a query from a loopback address, and forwards it from another address. That copy is left out.
  const namesAskedLocally = new Set(lookups.filter(({ host }) => isLoopback(host)).map(({ name }) => name));
  const isForwardedCopy = ({ host, name }: FailedLookup) =>
    namesAskedLocally.has(name) && !isLoopback(host) && !clientHosts(model).has(host);
  return lookups.filter((lookup) => !isForwardedCopy(lookup));
});

/**
 * The failed lookup that keeps a client from its brokers, if any. `bootstrap` has the client's request and the broker addresses that were
 * advertised in response. Only the first address is checked. `isStuck` means that the client's own requests show that it doesn't reach the
 * brokers.
 */
export function lookupOf(model: Model, bootstrap: Bootstrap, { isStuck }: { readonly isStuck: boolean }): FailedLookup | null {
  const { host } = bootstrap.request.client;
  const name = dnsName(bootstrap.advertised[0]?.host ?? '');

  const lookupFromClientAddress = model.bootstraps.lookups.failures.get(`${host} ${name}`);
  if (lookupFromClientAddress !== undefined) return lookupFromClientAddress;

  // A machine may send its DNS queries from another address than its Kafka requests. So the client's lookup may be an "unattributed" one,
  // which came from a loopback address or from an address without Kafka clients.
  const unattributedLookup = unattributedLookups(model).get(name);
  // The other addresses of a client on loopback are unknown, so any lookup of the name may be this client's.
  if (isLoopback(host)) return unattributedLookup ?? lookupsByName(model).get(name)?.[0] ?? null;
  if (unattributedLookup === undefined) return null;

  // The client is not on loopback. A lookup from loopback counts as its own. Any other may be another machine's, so it counts only if the
  // client is stuck.
  return isLoopback(unattributedLookup.host) || isStuck ? unattributedLookup : null;
}

/** The addresses from which Kafka requests came. */
export const clientHosts = memoized(({ profiles }) => new Set(Array.from(profiles.all(), ({ client }) => client.host)));

/** For each name, a failed lookup from an address that may be any client's: a loopback address, or one without Kafka clients. */
const unattributedLookups = memoized((model) => {
  const lookups = failedLookups(model).filter(({ host }) => isLoopback(host) || !clientHosts(model).has(host));
  return new Map(lookups.map((lookup) => [lookup.name, lookup]));
});

const lookupsByName = memoized((model) => groupBy(failedLookups(model), ({ name }) => name));
