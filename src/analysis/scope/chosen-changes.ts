import type { ConfigChange } from '../../configs/facts.ts';
import { isBefore, type Span } from '../../request/instants.ts';
import type { Scope } from './scope.ts';

/** The changes of the configs that the filter selects, if it also selects an exchange that made or shows the change. */
export function chosenChanges(scope: Scope): ConfigChange[] {
  return scope.model.configs
    .changes()
    .filter((change) => scope.selectsConfig(change) && (selectsSource(scope, change) || selectsOldAndNewValue(scope, change)));
}

/** The source of a change is the request that made it or, if that wasn't captured, another message that reveals it. */
function selectsSource(scope: Scope, change: ConfigChange): boolean {
  const { madeBy, at: firstPacketWithNewValue, writesToDefault: writesToInheritedDefault, evidence } = change;
  if (madeBy !== null) return scope.selectsRequest(madeBy);
  if (scope.selectsPacket(firstPacketWithNewValue)) return true;
  if (writesToInheritedDefault.some(({ write }) => scope.selectsRequest(write))) return true;
  return evidence.includes('metadata-log') && selectsLogRecord(scope, change);
}

/** A record of the metadata log has a timestamp of its own, which belongs to no packet. So only its server and that time are tested. */
function selectsLogRecord(scope: Scope, { server, at }: ConfigChange): boolean {
  const selectsEveryServer = scope.exchangeFilter?.isTimeOnly;
  const selectsServer = selectsEveryServer || scope.matches.servers.has(server);
  return selectsServer && scope.isInWindow(at);
}

/** Whether the filter selects both a response with the old value and one with the new value. */
function selectsOldAndNewValue(scope: Scope, change: ConfigChange): boolean {
  const newValueShownAt = change.firstShownAt;
  if (newValueShownAt === null) return false;

  const descriptions = selectedDescriptions(scope, change);
  const hasOldValue = descriptions.some(({ first }) => isBefore(first, newValueShownAt));
  const hasNewValue = descriptions.some((description) => {
    const endsBeforeChange = isBefore(description.last, newValueShownAt);
    return !endsBeforeChange && mayPrecedeNextChange(description, change);
  });
  return hasOldValue && hasNewValue;
}

/** The selected descriptions that list the changed config, or all configs of its resource. Each spans a series of identical responses. */
function selectedDescriptions(scope: Scope, { resource, key }: ConfigChange): Span[] {
  const descriptions = scope.model.configs.get(resource.type, resource.name)?.descriptions ?? [];
  return descriptions
    .filter(({ last }) => scope.selectsPacket(last))
    .filter(({ configs, isComplete }) => isComplete || configs.get(key) !== undefined);
}

function mayPrecedeNextChange(description: Span, { next }: ConfigChange): boolean {
  if (next === null) return true;

  const latestPossibleTime = next.notAfter;
  return isBefore(description.first, latestPossibleTime);
}
