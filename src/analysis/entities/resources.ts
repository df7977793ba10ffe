import { unique } from '../../base/collections.ts';
import type { ConfigChange } from '../../configs/levels/change.ts';
import type { Resource } from '../../protocol/decode/resources.ts';
import { BROKER, codeName, GROUP, resourceTypes, TOPIC } from '../../protocol/schema/enums.ts';
import type { Server } from '../../request/server.ts';
import type { Model } from '../model/model.ts';
import type { NamedResource } from '../model/requests/stored-failure.ts';
import { brokerWithId } from './brokers/brokers.ts';
import { Group, groupAt } from './groups/groups.ts';
import { Topic, topicAt } from './topics/topics.ts';

// Config changes and ACLs name a resource of any type. These functions look up its topic, group or broker on demand. Other facts are
// copied with their entities filled in, but config changes can't be copied, because they refer to each other.

/** A topic or a group, or another resource by its name. */
export type AnyResource = Topic | Group | NamedResource;

/** A resource that has configs, with a server that identifies its cluster. */
export type PlacedResource = Pick<ConfigChange, 'resource' | 'server'>;

export function resourceAt(model: Model, resource: NamedResource, server: Server): AnyResource {
  if (resource.typeName === 'TOPIC') return topicAt(model, resource.name, server);
  return resource.typeName === 'GROUP' ? groupAt(model, resource.name, server) : resource;
}

export function namedResource(resource: AnyResource | Resource): NamedResource {
  if (resource instanceof Topic) return { typeName: 'TOPIC', name: resource.name };
  if (resource instanceof Group) return { typeName: 'GROUP', name: resource.id };
  return 'type' in resource ? { typeName: codeName(resourceTypes, resource.type), name: resource.name } : resource;
}

/** The topic that has these configs. The resource must be a topic. */
export function topicOfConfig(model: Model, { resource, server }: PlacedResource): Topic {
  return topicAt(model, resource.name, server);
}

/** The topics, groups and brokers among resources. */
export function entitiesOfConfigs(model: Model, resources: readonly PlacedResource[]) {
  const ofType = (type: number) => resources.filter(({ resource }) => resource.type === type);
  // A broker resource is named by its node id. The cluster-wide default has an empty name, and is left out.
  const nodes = ofType(BROKER).filter(({ resource }) => /^\d+$/.test(resource.name));
  return {
    topics: unique(ofType(TOPIC), (each) => topicOfConfig(model, each)),
    groups: unique(ofType(GROUP), ({ resource, server }) => groupAt(model, resource.name, server)),
    brokers: unique(nodes, ({ resource, server }) => brokerWithId(model, Number(resource.name), server)),
  };
}
