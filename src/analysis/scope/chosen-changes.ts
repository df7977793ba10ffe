import type { ConfigChange } from '../../configs/facts.ts';
import { isAfter } from '../../request/instants.ts';
import type { Scope } from './scope.ts';

/** The changes of configs that match the filter, if a matching request made them or matching responses show them. */
export function chosenChanges(scope: Scope): ConfigChange[] {
  return scope.model.configs
    .changes()
    .filter((change) => scope.hasConfig(change) && (hasMatchingCause(change, scope) || isInMatchingResponses(change, scope)));
}

function hasMatchingCause({ by, inherited, at, server, evidence }: ConfigChange, scope: Scope): boolean {
  if (by !== null) return scope.hasRequest(by);
  if (scope.hasPacket(at) || inherited.some(({ write }) => scope.hasRequest(write))) return true;
  // A record of the metadata log has its own timestamp, which may be before the start of the capture.
  const isFetched = scope.exchanges?.isTimeOnly || scope.matches.servers.has(server);
  return evidence.includes('metadata-log') && isFetched && scope.overlaps(at);
}

/** Whether matching responses show the config both before the change, and after it but before the next change. */
function isInMatchingResponses({ resource, key, shownAt, next }: ConfigChange, scope: Scope): boolean {
  if (shownAt === null) return false;
  const { descriptions = [] } = scope.model.configs.get(resource.type, resource.name) ?? {};
  const chosen = descriptions.filter(
    ({ last, configs, isComplete }) => scope.hasPacket(last) && (isComplete || configs.get(key) !== undefined),
  );
  const isBefore = chosen.some(({ first }) => isAfter(shownAt, first));
  return isBefore && chosen.some(({ first, last }) => !isAfter(shownAt, last) && (next === null || isAfter(next.notAfter, first)));
}
