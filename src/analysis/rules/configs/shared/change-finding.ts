import { unique } from '../../../../base/collections.ts';
import { TOPIC } from '../../../../protocol/schema/enums.ts';
import { entitiesOfConfigs, namedResource, type PlacedResource } from '../../../entities/resources.ts';
import type { Evidence } from '../../../findings/evidence.ts';
import { aboutResource, type Finding, sentBy } from '../../../findings/rule.ts';
import type { Client } from '../../../model/clients.ts';
import type { Cluster } from '../../../model/cluster.ts';
import type { ConfigChange, ConfigWrite } from '../../../model/configs/facts.ts';

type Event = Pick<ConfigChange, 'resource' | 'server' | 'by' | 'at'> & { readonly key: string | readonly string[] };

/** Resources, keys and clients that a finding's text names in addition to those of its changes. */
interface Mentioned {
  readonly resources?: readonly PlacedResource[];
  readonly keys?: readonly string[];
  readonly clients?: readonly Client[];
}

/** The fields of a finding about config changes, except for its title, text and harm. The output row names the first change. */
export function changeFinding(cluster: Cluster, events: readonly Event[], mentioned: Mentioned = {}) {
  const keys = [...new Set(events.flatMap((event) => event.key))];
  const first = events[0] as Event;
  const { by, at, server } = first;
  const resource = namedResource(first.resource);
  const isOneResource = events.every(({ resource }) => resource.name === first.resource.name);
  const resources = [...events, ...(mentioned.resources ?? [])];
  const entities = entitiesOfConfigs(cluster, resources);
  const evidence: Evidence = {
    view: 'timeline',
    resource: isOneResource ? resource : undefined,
    configKey: keys.length === 1 ? keys[0] : undefined,
  };
  return {
    about: {
      ...entities,
      resources: resources.filter(({ resource }) => resource.type !== TOPIC).map(({ resource }) => namedResource(resource)),
      clients: [...new Set([...events.flatMap((event) => event.by?.client ?? []), ...(mentioned.clients ?? [])])],
      configKeys: [...keys, ...(mentioned.keys ?? [])],
    },
    count: unique(events, (event) => event.by ?? event).length,
    first: at,
    last: events.at(-1)?.at ?? at,
    ...(by === null ? { server } : sentBy(by)),
    ...aboutResource(resource),
    subjects: entities.topics,
    evidence,
  } satisfies Partial<Finding>;
}

/** Like {@link changeFinding}, for whole requests. `keys` are the configs that the finding is about. */
export function writeFinding(cluster: Cluster, writes: readonly ConfigWrite[], keys: readonly string[]) {
  const events = writes.map((write) => ({ by: write, resource: write.resource, at: write.first, server: write.server, key: keys }));
  return changeFinding(cluster, events);
}

/** The clients that undid the changes; empty unless all the changes were undone. */
export function undoingClients(changes: readonly ConfigChange[]): Client[] {
  return changes.every(({ next }) => next?.isUndo) ? changes.flatMap(({ next }) => next?.by?.client ?? []) : [];
}
