import { isAfter } from '../instants.ts';
import type { ConfigChange } from '../model/configs/facts.ts';
import type { Scope } from './scope.ts';

/** The changes of the chosen configs that a chosen request made, or that chosen responses show. */
export function chosenChanges(scope: Scope): ConfigChange[] {
  return scope.cluster.configs
    .changes()
    .filter((change) => scope.hasConfig(change) && (isOfChosen(change, scope) || isShown(change, scope)));
}

function isOfChosen({ by, inherited, at, server, evidence }: ConfigChange, scope: Scope): boolean {
  if (by !== null) return scope.hasRequest(by);
  if (scope.hasPacket(at) || inherited.some(({ write }) => scope.hasRequest(write))) return true;
  // A record of the metadata log has a time of its own, which may be before the capture began.
  const isFetched = scope.exchanges?.isTimeOnly || scope.matches.servers.has(server);
  return evidence.includes('metadata-log') && isFetched && scope.overlaps(at);
}

/** Chosen responses have the config before the change, and again before the next one. */
function isShown({ resource, key, shownAt, next }: ConfigChange, scope: Scope): boolean {
  if (shownAt === null) return false;
  const { descriptions = [] } = scope.cluster.configs.get(resource.type, resource.name) ?? {};
  const chosen = descriptions.filter(
    ({ last, configs, isComplete }) => scope.hasPacket(last) && (isComplete || configs.get(key) !== undefined),
  );
  const isBefore = chosen.some(({ first }) => isAfter(shownAt, first));
  return isBefore && chosen.some(({ first, last }) => !isAfter(shownAt, last) && (next === null || isAfter(next.notAfter, first)));
}
