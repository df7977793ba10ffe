import type { ConfigChange } from '../../configs/facts.ts';
import { isAfter } from '../../request/instants.ts';
import type { Scope } from './scope.ts';

/** The changes of configs that match the filter, if a matching request made them or matching responses show them. */
export function chosenChanges(scope: Scope): ConfigChange[] {
  return scope.model.configs
    .changes()
    .filter((change) => scope.selectsConfig(change) && (hasMatchingCause(change, scope) || isInMatchingResponses(change, scope)));
}

/** Whether the filter matches the request that made a change or, if that wasn't captured, another message that announces the change. */
function hasMatchingCause({ by: request, inherited: changesOfDefault, at, server, evidence }: ConfigChange, scope: Scope): boolean {
  if (request !== null) return scope.selectsRequest(request);
  if (scope.selectsPacket(at) || changesOfDefault.some(({ write }) => scope.selectsRequest(write))) return true;
  if (!evidence.includes('metadata-log')) return false;

  // A record of the metadata log has its own timestamp, which may be before the start of the capture. So it is matched by that time and
  // by the server that sent it, instead of by its packet.
  const matchesServer = scope.exchangeFilter?.isTimeOnly || scope.matches.servers.has(server);
  return matchesServer && scope.isInWindow(at);
}

/** Whether matching responses show the config both before the change, and after it but before the next change. */
function isInMatchingResponses({ resource, key, shownAt, next }: ConfigChange, scope: Scope): boolean {
  if (shownAt === null) return false;

  // A description stands for consecutive identical responses about the resource, from `first` to `last`. A complete description lists all
  // configs, so it is informative even if it lacks the key.
  const descriptions = scope.model.configs.get(resource.type, resource.name)?.descriptions ?? [];
  const matchingDescriptions = descriptions
    .filter(({ last }) => scope.selectsPacket(last))
    .filter(({ configs, isComplete }) => isComplete || configs.get(key) !== undefined);

  // `shownAt` is the first response with the new value. `next.notAfter` is the latest time at which the next change can have happened.
  const showsOldValue = matchingDescriptions.some(({ first }) => isAfter(shownAt, first));
  const showsNewValue = matchingDescriptions.some(({ first, last }) => {
    const endsBeforeChange = isAfter(shownAt, last);
    const beginsBeforeNextChange = next === null || isAfter(next.notAfter, first);
    return !endsBeforeChange && beginsBeforeNextChange;
  });
  return showsOldValue && showsNewValue;
}
