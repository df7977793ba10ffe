import { groupBy } from '../../../base/collections.ts';
import { isLoopback } from '../../../contract/address.ts';
import type { Bootstrap } from '../../model/connections/bootstraps.ts';
import { dnsName, type FailedLookup } from '../../model/connections/lookups.ts';
import { type Model, memoized } from '../../model/model.ts';

/** The DNS lookups of advertised names that failed. The `host` of a lookup is the address that sent the query. */
export const failedLookups = memoized((model) => withoutForwardedCopies(model, [...model.bootstraps.lookups.failures.values()]));

/** The same for names that failed for a long time, and then resolved. */
export function endedLookupFailures(model: Model): FailedLookup[] {
  return withoutForwardedCopies(model, model.bootstraps.lookups.endedFailures.all());
}

function withoutForwardedCopies(model: Model, lookups: readonly FailedLookup[]): FailedLookup[] {
  // A local caching resolver gets a query from a loopback address, and forwards it from another address. That copy is left out.
  const namesAskedLocally = new Set(lookups.filter(({ host }) => isLoopback(host)).map(({ name }) => name));
  const isForwardedCopy = ({ host, name }: FailedLookup) => {
    if (isLoopback(host)) return false;
    return namesAskedLocally.has(name) && !clientHosts(model).has(host);
  };
  return lookups.filter((lookup) => !isForwardedCopy(lookup));
}

/**
 * The failed lookup that keeps a client from its brokers, if any. `bootstrap` has the client's request and the broker addresses that were
 * advertised in response. Only the first address is checked. `isStuck` means that the client's own requests show that it doesn't reach the
 * brokers.
 */
export function lookupOf(model: Model, bootstrap: Bootstrap, { isStuck }: { readonly isStuck: boolean }): FailedLookup | null {
  const clientHost = bootstrap.request.client.host;
  const name = dnsName(bootstrap.advertised[0]?.host ?? '');

  const ownLookup = model.bootstraps.lookups.failures.get(`${clientHost} ${name}`);
  if (ownLookup !== undefined) return ownLookup;

  // A machine may send its DNS queries from another address than its Kafka requests.
  const candidate = unattributedLookups(model).get(name);
  if (isLoopback(clientHost)) {
    // The client's other addresses are unknown, so any lookup of the name may be its own.
    return candidate ?? lookupsByName(model).get(name)?.[0] ?? null;
  }

  if (candidate === undefined) return null;
  if (isLoopback(candidate.host)) return candidate;
  // The candidate may come from another machine, so it needs the evidence of the client's requests.
  return isStuck ? candidate : null;
}

/** The addresses from which Kafka requests came. */
export const clientHosts = memoized(({ profiles }) => new Set(Array.from(profiles.all(), ({ client }) => client.host)));

/** For each name, a failed lookup from an address that may be any client's: a loopback address, or one without Kafka clients. */
const unattributedLookups = memoized((model) => {
  const lookups = failedLookups(model).filter(({ host }) => isLoopback(host) || !clientHosts(model).has(host));
  return new Map(lookups.map((lookup) => [lookup.name, lookup]));
});

const lookupsByName = memoized((model) => groupBy(failedLookups(model), ({ name }) => name));
