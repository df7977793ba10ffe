import type { ConfigChange } from '../../configs/levels/change.ts';
import { isUnnamedBroker } from '../../configs/semantics/values.ts';
import { isBefore, type Span } from '../../request/instants.ts';
import type { Scope } from './scope.ts';

/** The changes of the configs that the filter selects, if it also selects an exchange that made or shows the change. */
export function chosenChanges(scope: Scope): ConfigChange[] {
  // A broker without a node id is no resource that a row could name. The changes of its topics name its address.
  const changes = scope.model.configs.changes().filter(({ resource }) => !isUnnamedBroker(resource));
  return changes.filter((change) => scope.selectsConfig(change) && (selectsSource(scope, change) || selectsOldAndNewValue(scope, change)));
}

/** The source of a change is the request that made it or, if that wasn't captured, another message that reveals it. */
function selectsSource(scope: Scope, change: ConfigChange): boolean {
  if (change.madeBy !== null) return scope.selectsRequest(change.madeBy);
  if (scope.selectsPacket(change.at)) return true;
  if (change.writesToDefault.some(({ write }) => scope.selectsRequest(write))) return true;
  return change.evidence.includes('metadata-log') && selectsLogRecord(scope, change);
}

/** A record of the metadata log has a timestamp of its own, which belongs to no packet. So only its server and that time are tested. */
function selectsLogRecord(scope: Scope, { server, at }: ConfigChange): boolean {
  const selectsServer = scope.exchangeFilter?.isTimeOnly || scope.matches.servers.has(server);
  return selectsServer && scope.isInWindow(at);
}

/** Whether the filter selects both a response with the old value and one with the new value. */
function selectsOldAndNewValue(scope: Scope, change: ConfigChange): boolean {
  const newValueShownAt = change.firstShownAt;
  if (newValueShownAt === null) return false;

  const responseRuns = selectedResponseRuns(scope, change);
  const hasOldValue = responseRuns.some((run) => isBefore(run.first, newValueShownAt));
  const hasNewValue = responseRuns.some((run) => {
    const endsBeforeChange = isBefore(run.last, newValueShownAt);
    return !endsBeforeChange && mayPrecedeNextChange(run, change);
  });
  return hasOldValue && hasNewValue;
}

/** The selected runs of identical responses that list either the changed config or all configs of its resource. */
function selectedResponseRuns(scope: Scope, { resource, key }: ConfigChange): Span[] {
  const descriptions = scope.model.configs.get(resource.type, resource.name)?.descriptions ?? [];
  return descriptions
    .filter(({ last }) => scope.selectsPacket(last))
    .filter(({ configs, isComplete }) => isComplete || configs.get(key) !== undefined);
}

function mayPrecedeNextChange(run: Span, { next }: ConfigChange): boolean {
  if (next === null) return true;

  const latestPossibleTime = next.notAfter;
  return isBefore(run.first, latestPossibleTime);
}
