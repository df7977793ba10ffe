import { unique } from '../../../../base/collections.ts';
import { codeName, resourceTypes, TOPIC } from '../../../../protocol/schema/enums.ts';
import { entitiesOfConfigs, type PlacedResource } from '../../../entities/resources.ts';
import type { Evidence } from '../../../findings/evidence.ts';
import { aboutResource, type Finding, sentBy } from '../../../findings/rule.ts';
import type { Client } from '../../../model/clients.ts';
import type { Cluster } from '../../../model/cluster.ts';
import type { ConfigChange, ConfigWrite } from '../../../model/configs/facts.ts';
import type { NamedResource } from '../../../model/errors.ts';

type Event = Pick<ConfigChange, 'resource' | 'server' | 'by' | 'at'>;

/** Resources, keys and clients that a finding's text names in addition to those of its changes. */
interface Mentioned {
  readonly resources?: readonly PlacedResource[];
  readonly keys?: readonly string[];
  readonly clients?: readonly Client[];
}

/** The fields of a finding about config changes, except for its title, text and harm. The output row names the first change. */
export function changeFinding(cluster: Cluster, changes: readonly ConfigChange[], mentioned: Mentioned = {}) {
  const keys = unique(changes, ({ key }) => key);
  return findingOf(cluster, changes, keys, mentioned);
}

/** Like {@link changeFinding}, for whole requests. `keys` are the configs that the finding is about. */
export function writeFinding(cluster: Cluster, writes: readonly ConfigWrite[], keys: readonly string[]) {
  const events = writes.map((write) => ({ by: write, resource: write.resource, at: write.first, server: write.server }));
  return findingOf(cluster, events, keys, {});
}

function findingOf(cluster: Cluster, events: readonly Event[], keys: readonly string[], mentioned: Mentioned) {
  const first = events[0] as Event;
  const { by, at, server } = first;
  const isOneResource = events.every(({ resource }) => resource.name === first.resource.name);
  const resources = [...events, ...(mentioned.resources ?? [])];
  const entities = entitiesOfConfigs(cluster, resources);
  const evidence: Evidence = {
    view: 'timeline',
    resource: isOneResource ? namedResource(first) : undefined,
    configKey: keys.length === 1 ? keys[0] : undefined,
  };
  return {
    about: {
      ...entities,
      resources: resources.filter(({ resource }) => resource.type !== TOPIC).map(namedResource),
      clients: [...new Set([...events.flatMap((event) => event.by?.client ?? []), ...(mentioned.clients ?? [])])],
      configKeys: [...keys, ...(mentioned.keys ?? [])],
    },
    count: unique(events, (event) => event.by ?? event).length,
    first: at,
    last: events.at(-1)?.at ?? at,
    ...(by === null ? { server } : sentBy(by)),
    ...aboutResource(namedResource(first)),
    subjects: entities.topics,
    evidence,
  } satisfies Partial<Finding>;
}

function namedResource({ resource }: PlacedResource): NamedResource {
  return { typeName: codeName(resourceTypes, resource.type), name: resource.name };
}

/** The clients that undid the changes; empty unless all the changes were undone. */
export function undoingClients(changes: readonly ConfigChange[]): Client[] {
  return changes.every(({ next }) => next?.isUndo) ? changes.flatMap(({ next }) => next?.by?.client ?? []) : [];
}
