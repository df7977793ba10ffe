import { FILTER_NAMES } from '../../base/text/filter-words.ts';
import type { Filter } from '../../filters/filter.ts';
import type { FilterOptions } from '../../filters/filter-options.ts';
import type { Finding } from '../findings/rule.ts';
import { type ComparedNames, intersects, some } from './compared-names.ts';
import type { Scope } from './scope.ts';

/**
 * Whether a finding matches the filter, or one of its options. It is `undecided` if the finding names nothing of that kind: for example, a
 * finding about a stopped broker names no client id.
 */
type FilterVerdict = 'match' | 'mismatch' | 'undecided';

/**
 * How each option selects findings:
 * - `compared`: the functions below compare its value with what the finding states.
 * - `per-exchange`: it tests single exchanges, so a finding that is not in a matching one is `undecided`.
 * - `time`: the caller applies the time window.
 */
// biome-ignore format: a table
const OPTION_ROLES: Record<keyof FilterOptions, 'compared' | 'per-exchange' | 'time' | 'ignored'> = {
  clientId: 'compared', principal: 'compared', client: 'compared', server: 'compared', resource: 'compared', topic: 'compared',
  group: 'compared', key: 'compared', error: 'compared',
  status: 'per-exchange', apiVersion: 'per-exchange', slowerThan: 'per-exchange', delayedBy: 'per-exchange', stream: 'per-exchange',
  correlationId: 'per-exchange',
  since: 'time', until: 'time', localTime: 'time', nonDefault: 'ignored',
};
const PER_EXCHANGE_OPTIONS = FILTER_NAMES.filter((name) => OPTION_ROLES[name] === 'per-exchange');

export function filterVerdict(finding: Finding, names: ComparedNames, scope: Scope, filter: Filter): FilterVerdict {
  const verdicts = [...resourceVerdicts(names, scope, filter), ...exchangeVerdicts(finding, names, scope, filter)];
  if (verdicts.includes('mismatch')) return 'mismatch';
  return verdicts.includes('undecided') ? 'undecided' : 'match';
}

/** Any name that is `related` to a finding can match an option. Only a `stated` name, which the finding is about, can mismatch. */
function verdict(hasMatch: boolean, statesNameOfThisKind: boolean): FilterVerdict {
  if (hasMatch) return 'match';
  return statesNameOfThisKind ? 'mismatch' : 'undecided';
}

/** The verdicts for `--topic`, `--group` and `--resource` together, and for `--key`. */
function resourceVerdicts({ stated, related }: ComparedNames, scope: Scope, filter: Filter): FilterVerdict[] {
  const verdicts: FilterVerdict[] = [];
  if (scope.hasResourceOptions) {
    const hasMatch = related.allResources().some((resource) => scope.selectsResource(resource));
    const statesNameOfThisKind = stated.allResources().some(({ type }) => filter.asksFor(type));
    verdicts.push(verdict(hasMatch, statesNameOfThisKind));
  }
  if (filter.options.key !== undefined) {
    const hasMatch = some(related.configKeys, (key) => filter.key(key));
    verdicts.push(verdict(hasMatch, stated.configKeys.size > 0));
  }
  return verdicts;
}

/** The verdicts for the options that select exchanges. `filter.head` has a test for each option on a request's sender or server. */
function exchangeVerdicts(
  { first, proof, principal, clientId }: Finding,
  { stated, related, inExchanges }: ComparedNames,
  scope: Scope,
  filter: Filter,
): FilterVerdict[] {
  // If the finding's first packet, or the packet that proves it, is in an exchange that passed all options, names need no comparison.
  const isInMatchingExchange = [first, proof].some((packet) => packet && scope.selectsPacket(packet));
  if (isInMatchingExchange) return ['match'];

  const { head, error, options } = filter;
  const verdicts: FilterVerdict[] = [];
  if (head.clientId) {
    const hasMatch = some(related.clientIds, head.clientId);
    verdicts.push(verdict(hasMatch, stated.clientIds.size > 0));
  }
  if (head.principal) {
    // Only the principal of the finding's own client may be known. Any other client matches if it sent a matching request, and so had logged in
    // as that user.
    const otherIds = principal ? related.clientIds.difference(new Set([clientId])) : related.clientIds;
    const hasMatch = (principal ? head.principal(principal) : false) || intersects(otherIds, inExchanges.clientIds);
    verdicts.push(verdict(hasMatch, Boolean(principal) || stated.clientIds.size > 0));
  }
  if (head.client) {
    const hasMatch = some(related.clientAddresses, head.client);
    verdicts.push(verdict(hasMatch, stated.clientAddresses.size > 0));
  }
  if (head.server) {
    const hasMatch = [...related.servers].map(({ address }) => address).some(head.server);
    verdicts.push(verdict(hasMatch, stated.servers.size > 0));
  }
  if (error) {
    const hasMatch = some(related.errorCodes, error);
    verdicts.push(verdict(hasMatch, stated.errorCodes.size > 0));
  }

  if (PER_EXCHANGE_OPTIONS.some((name) => options[name] !== undefined)) verdicts.push('undecided');
  return verdicts;
}
