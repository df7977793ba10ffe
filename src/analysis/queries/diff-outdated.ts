import type { ConfigEntry } from '../../configs/config-set.ts';
import { type ConfigChange, type ConfigResource, mayHaveEffect, type ResourceDescription } from '../../configs/facts.ts';
import type { LastConfig } from '../../configs/last-values.ts';
import { hasChanged } from '../../protocol/schema/config-verdicts.ts';
import { isAfter } from '../../request/instants.ts';
import { chosenChanges } from '../scope/chosen-changes.ts';
import { belongsToSide, type ComparedSide, descriptionsOf, snapshotOf } from './diff-snapshots.ts';

/** A config that changed after a side of `diff` last described it, so that the compared value is out of date. */
interface OutdatedConfig extends Pick<ConfigChange, 'resource' | 'key'> {
  /** It was described again after the change, but the response did not show the change's result. */
  readonly hasConflictingRead: boolean;
}

/** `resources` are those that the side described. */
export function outdatedConfigs(side: ComparedSide, resources: readonly ConfigResource[]): OutdatedConfig[] {
  const { kind } = side.selector;
  if (kind === 'server') return [];

  const alteredConfigs = chosenChanges(side.scope)
    .filter((change) => isLastAlteration(side, change) && !isDescribedAfter(side, change))
    .map(({ resource, key, conflictingRead }) => ({ resource, key, hasConflictingRead: conflictingRead !== undefined }));
  if (kind !== 'broker' && kind !== 'topic') return alteredConfigs;

  // A side that is one resource doesn't include the changes of other resources, but may inherit from them.
  return [...alteredConfigs, ...resources.flatMap((resource) => outdatedInheritedConfigs(side, resource))];
}

/** Whether a change altered an existing config, and is the last such change within a side. */
function isLastAlteration(side: ComparedSide, change: ConfigChange): boolean {
  if (!mayHaveEffect(change) || change.op === 'CREATE') return false;

  const isOfSide = ({ resource, server, notAfter }: ConfigChange) => belongsToSide(side, resource, server, notAfter);
  const isSuperseded = change.next !== null && isOfSide(change.next);
  return isOfSide(change) && !isSuperseded;
}

/**
 * Whether a side described the changed key at or after `shownAt`, the first response with the new value. That response alone doesn't
 * suffice, because it may be about a topic which inherits the value.
 */
function isDescribedAfter(side: ComparedSide, { resource, key, shownAt }: ConfigChange): boolean {
  if (shownAt === null) return false;

  const descriptions = side.model.configs.get(resource.type, resource.name)?.descriptions ?? [];
  return descriptions.some(({ configs, isComplete, absentKeys, server, last }) => {
    if (isAfter(shownAt, last)) return false;

    const coversKey = isComplete || configs.get(key) !== undefined || absentKeys.includes(key);
    return coversKey && belongsToSide(side, resource, server, last) && side.scope.overlapsWindow(last);
  });
}

/** The configs of one broker or topic that inherit a value which has changed since they were described. */
function outdatedInheritedConfigs(side: ComparedSide, resourceInAnyCluster: ConfigResource): OutdatedConfig[] {
  const { model, scope } = side;
  const descriptions = descriptionsOf(side, resourceInAnyCluster);
  const { server } = descriptions.at(-1) as ResourceDescription;
  const resource = model.configs.get(resourceInAnyCluster.type, resourceInAnyCluster.name, server) ?? resourceInAnyCluster;

  const snapshot = snapshotOf({ side, resource, descriptions });
  const latestConfigs = model.configs.history.lastConfigs({ resource, server }, (at) => scope.overlapsWindow(at, null));
  return latestConfigs
    .filter((latest) => scope.selectsKey(latest.key) && inheritsNewValue(latest, snapshot.configs.get(latest.key)?.inEffect))
    .map(({ key, conflictsWith }) => ({ resource, key, hasConflictingRead: conflictsWith === 'change' }));
}

function inheritsNewValue(latest: LastConfig, describedEntry: ConfigEntry | undefined): boolean {
  const isInherited = latest.isSet === false;
  if (!isInherited || describedEntry === undefined) return false;
  if (latest.isOutdated) return true;

  // A value that no broker described was derived from a change.
  return latest.broker === null && hasChanged(describedEntry, latest);
}
