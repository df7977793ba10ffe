import { unique } from '../../../base/collections.ts';
import type { ConfigChange } from '../../../configs/levels/change.ts';
import type { ConfigWrite } from '../../../configs/messages/facts.ts';
import { isUnnamedBroker } from '../../../configs/semantics/values.ts';
import type { Resource } from '../../../protocol/decode/resources.ts';
import { TOPIC } from '../../../protocol/schema/enums.ts';
import type { Client } from '../../../request/request-info.ts';
import type { Broker } from '../../entities/brokers/brokers.ts';
import { entitiesOfConfigs, namedResource, type PlacedResource } from '../../entities/resources.ts';
import type { Topic } from '../../entities/topics/topics.ts';
import { PAST_EVENT } from '../../findings/course.ts';
import type { Evidence } from '../../findings/evidence.ts';
import { type Finding, resourceFields, senderFields } from '../../findings/rule.ts';
import type { Model } from '../../model/model.ts';

/** A change of one key, or a request for several keys. `madeBy` is the request, or null if the capture lacks it. */
type ConfigEvent = Pick<ConfigChange, 'resource' | 'server' | 'madeBy' | 'at'> & { readonly key: string | readonly string[] };

/** Resources, topics, keys, brokers and clients that a finding's text names in addition to those of its changes. */
interface Mentioned {
  readonly resources?: readonly PlacedResource[];
  readonly topics?: readonly Topic[];
  readonly keys?: readonly string[];
  readonly brokers?: readonly Broker[];
  readonly clients?: readonly Client[];
  /** The resource that the output row names, instead of that of the first change. */
  readonly mainResource?: Resource | undefined;
}

/** The fields of a finding about config changes, except for its title, text and harm. The output row names the first change. */
export function changeFinding(model: Model, events: readonly ConfigEvent[], mentioned: Mentioned = {}) {
  const keys = [...new Set(events.flatMap((event) => event.key))];
  const first = events[0] as ConfigEvent;
  const { madeBy, at, server } = first;
  const firstResource = namedResource(first.resource);

  const resources: PlacedResource[] = [...events, ...(mentioned.resources ?? [])];
  const entities = entitiesOfConfigs(model, resources);
  // Topics are already listed in `entities.topics`.
  const otherResources = resources.filter(({ resource }) => resource.type !== TOPIC && !isUnnamedBroker(resource));
  const authors = events.flatMap((event) => event.madeBy?.client ?? []);
  // Each request counts once, and so does each change whose request was not captured.
  const count = unique(events, (event) => event.madeBy ?? event).length;

  const isOneResource = events.every((event) => event.resource.name === first.resource.name);
  const evidence: Evidence = {
    view: 'timeline',
    resource: isOneResource && !isUnnamedBroker(first.resource) ? firstResource : undefined,
    configKey: keys.length === 1 && !isUnnamedBroker(first.resource) ? keys[0] : undefined,
  };

  return {
    about: {
      ...entities,
      topics: [...new Set([...entities.topics, ...(mentioned.topics ?? [])])],
      brokers: [...new Set([...entities.brokers, ...(mentioned.brokers ?? [])])],
      resources: otherResources.map(({ resource }) => namedResource(resource)),
      clients: [...new Set([...authors, ...(mentioned.clients ?? [])])],
      configKeys: [...keys, ...(mentioned.keys ?? [])],
    },
    count,
    first: at,
    last: events.at(-1)?.at ?? at,
    ...(madeBy === null ? { server } : senderFields(madeBy)),
    ...rowFieldsOf(mentioned.mainResource ?? first.resource),
    course: PAST_EVENT,
    subjects: entities.topics,
    evidence,
  } satisfies Partial<Finding>;
}

/** The row's `server` identifies a broker whose node id is unknown. */
function rowFieldsOf(resource: Resource): Pick<Finding, 'resourceTypeName' | 'resourceName'> {
  return isUnnamedBroker(resource) ? { resourceTypeName: 'BROKER' } : resourceFields(namedResource(resource));
}

/** Like {@link changeFinding}, for whole requests. `keys` are the configs that the finding is about. */
export function writeFinding(model: Model, writes: readonly ConfigWrite[], keys: readonly string[]) {
  const events = writes.map((write) => ({ madeBy: write, resource: write.resource, at: write.sentAt, server: write.server, key: keys }));
  return changeFinding(model, events);
}
