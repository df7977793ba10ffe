import type { LastConfig } from '../../../configs/conclusions/last-values.ts';
import { type ConfigChange, mayHaveEffect } from '../../../configs/levels/change.ts';
import type { ConfigEntry } from '../../../configs/messages/config-set.ts';
import type { ConfigResource, ResourceDescription } from '../../../configs/messages/facts.ts';
import { isStaticChange } from '../../../configs/semantics/values.ts';
import { hasChanged } from '../../../protocol/schema/config-verdicts.ts';
import { isBefore } from '../../../request/instants.ts';
import { chosenChanges } from '../../scope/chosen-changes.ts';
import { isResourceSide } from './diff-side.ts';
import { belongsToSide, type ComparedSide, descriptionsOf, snapshotOf } from './diff-snapshots.ts';

// `diff` compares the values in the DescribeConfigs responses ("descriptions") of two "sides". A side is a capture, a capture up to some
// time, one server's responses, or one broker, topic or group. This file finds the compared values that a later change has made stale.

/** A config that changed after a side of `diff` last described it, so that the compared value is out of date. */
interface OutdatedConfig extends Pick<ConfigChange, 'resource' | 'key'> {
  /** It was described again after the change, but the response did not show the change's result. */
  readonly hasConflictingRead: boolean;
}

/** `resources` are those that the side described. */
export function outdatedConfigs(side: ComparedSide, resources: readonly ConfigResource[]): OutdatedConfig[] {
  const alteredConfigs = chosenChanges(side.scope)
    .filter((change) => isLastAlteration(side, change) && !isDescribedAfter(side, change))
    .map(({ resource, key, conflictingRead }) => ({ resource, key, hasConflictingRead: conflictingRead !== undefined }));

  if (!isResourceSide(side.selector)) return alteredConfigs;

  // If the side is one resource, `alteredConfigs` has only that resource's own changes. A value also goes stale when the default
  // that it inherits changes, such as `log.retention.ms` of the brokers for a topic's `retention.ms`.
  return [...alteredConfigs, ...resources.flatMap((resource) => outdatedInheritedConfigs(side, resource))];
}

/** Whether a change altered an existing config, and is the last such change within a side. */
function isLastAlteration(side: ComparedSide, change: ConfigChange): boolean {
  if (!mayHaveEffect(change) || change.op === 'CREATE') return false;

  // `next` is the following change of the same config.
  const isSuperseded = change.next !== null && affectsSide(side, change.next);
  return affectsSide(side, change) && !isSuperseded;
}

function affectsSide(side: ComparedSide, change: ConfigChange): boolean {
  const { resource, key, server, notAfter } = change;
  if (side.selector.kind !== 'server') return belongsToSide(side, resource, server, notAfter);

  const described = side.model.configs.get(resource.type, resource.name);
  const descriptions = described ? descriptionsOf(side, described) : [];
  const description = descriptions.findLast(({ configs, isComplete }) => isComplete || configs.get(key) !== undefined);
  if (description === undefined) return false;
  if (description.server === server) return true;

  // A change reaches all brokers of the cluster, whichever took the request, unless it is in one broker's own settings.
  const isLimitedToBroker = change.broker !== null || isStaticChange(change);
  return !isLimitedToBroker && side.model.configs.history.servers.isOneCluster(description.server, server);
}

/** Whether the side has an up-to-date description of the config: one no older than the first response that showed the new value. */
function isDescribedAfter(side: ComparedSide, { resource, key, firstShownAt }: ConfigChange): boolean {
  if (firstShownAt === null) return false;

  const descriptions = side.model.configs.get(resource.type, resource.name)?.descriptions ?? [];
  return descriptions.some(({ configs, isComplete, absentKeys, server, last }) => {
    const predatesNewValue = isBefore(last, firstShownAt);
    if (predatesNewValue) return false;

    // A response also settles a key by lacking it, if the response lists all keys or the request asked for this one (`absentKeys`).
    const coversKey = isComplete || configs.get(key) !== undefined || absentKeys.includes(key);
    return coversKey && belongsToSide(side, resource, server, last) && side.scope.isInWindow(last);
  });
}

/** The configs of one broker, topic or group that inherit a value which has changed since they were described. */
function outdatedInheritedConfigs(side: ComparedSide, resourceInAnyCluster: ConfigResource): OutdatedConfig[] {
  const { model, scope } = side;
  const descriptions = descriptionsOf(side, resourceInAnyCluster);
  // The side described the resource, so there is a last description. Several clusters may have a resource of this name, and the server of
  // that description selects the right one.
  const { server } = descriptions.at(-1) as ResourceDescription;
  const resource = model.configs.get(resourceInAnyCluster.type, resourceInAnyCluster.name, server) ?? resourceInAnyCluster;

  const comparedSnapshot = snapshotOf({ side, resource, descriptions });
  const configsAtWindowEnd = model.configs.history.lastConfigs({ resource, server }, (at) => scope.isBeforeWindowEnd(at));
  return configsAtWindowEnd
    .filter((latest) => scope.selectsKey(latest.key) && inheritsNewValue(latest, comparedSnapshot.configs.get(latest.key)?.inEffect))
    .map(({ key, conflictsWith }) => ({ resource, key, hasConflictingRead: conflictsWith === 'change' }));
}

function inheritsNewValue(latest: LastConfig, describedEntry: ConfigEntry | undefined): boolean {
  // `isSet` says whether the resource overrides the default, and is null if that is unknown.
  const isInherited = latest.isSet === false;
  if (!isInherited || describedEntry === undefined) return false;

  // A change may have replaced even the last known value, with an unknown result. The described value then counts as stale too.
  if (latest.isOutdated) return true;

  // Otherwise the last value counts as new only if it was worked out from a change, and not read from the response of a `broker`.
  const isDerivedFromChange = latest.broker === null;
  return isDerivedFromChange && hasChanged(describedEntry, latest);
}
