import type { Filter } from '../../filters/filter.ts';
import type { PacketTime } from '../../pipeline/capture/packet.ts';
import type { Resource } from '../../protocol/decode/resources.ts';
import { BROKER, GROUP, TOPIC } from '../../protocol/schema/enums.ts';
import type { PrioritizedEntry, Priority } from '../model/memory/store-limits.ts';
import type { Model } from '../model/model.ts';
import type { Matches } from './matches.ts';
import { resourceOf } from './names.ts';

/** What the user's filter selects. `Scope` implements this. */
interface FilterSelection {
  readonly model: Model;
  readonly filter: Filter | null;
  /** The filter without its resource and config options; null if it has no others. */
  readonly exchangeFilter: Filter | null;
  /** Whether the filter selects resources, as `--topic` and `--group` do. */
  readonly hasResourceOptions: boolean;
  readonly matches: Matches;
  selectsPacket(at: PacketTime): boolean;
  selectsResource(resource: Resource): boolean;
}

/**
 * How much an entry is worth keeping when its store in the model is full.
 *
 * - `chosen`: it matches the filter, and is dropped last.
 * - `context`: it may matter to the result, so the user is told if it is dropped.
 * - `unrelated`: it is about other resources, and is dropped silently.
 */
export function priorityOf(entry: PrioritizedEntry, scope: FilterSelection): Priority {
  const { request, topic } = entry;
  const hasMatchingRequest = request ? scope.selectsPacket(request.sentAt) : false;
  if (!scope.hasResourceOptions) return hasMatchingRequest ? 'chosen' : 'context';

  const resources = resourcesOf(entry);
  if (resources.length === 0) return 'context';
  if (resources.some((resource) => needsResource(resource, scope))) {
    const hasOnlyResourceOptions = scope.exchangeFilter === null;
    return hasOnlyResourceOptions || hasMatchingRequest ? 'chosen' : 'context';
  }

  if (typeof topic === 'string' && mayMatchLater(topic, scope)) return 'context';
  return 'unrelated';
}

function mayMatchLater(topic: string, { filter, model }: FilterSelection): boolean {
  // The selected group may yet read this topic.
  if (filter?.asksFor(GROUP)) return true;

  // A topic that is known only by its id may yet turn out to have a selected name.
  return filter?.topics?.mayBeId(model.topics.name(topic)) ?? false;
}

function needsResource(resource: Resource, scope: FilterSelection): boolean {
  if (scope.selectsResource(resource)) return true;
  // Broker configs are the defaults of the selected resources.
  if (resource.type === BROKER) return true;
  // A group's lag needs the topics that the group reads.
  return scope.filter?.asksFor(GROUP) === true && scope.matches.topics.has(resource.name);
}

function resourcesOf({ topic, group, resource }: PrioritizedEntry): Resource[] {
  const resources: Resource[] = [];
  if (typeof topic === 'string') resources.push({ type: TOPIC, name: topic });
  if (typeof group === 'string') resources.push({ type: GROUP, name: group });
  if (resource) resources.push(resourceOf(resource));
  return resources;
}
