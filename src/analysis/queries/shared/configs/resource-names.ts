import type { NonEmpty } from '../../../../base/collections.ts';
import type { Configured } from '../../../../configs/conclusions/last-values.ts';
import { isClusterDefault } from '../../../../configs/semantics/values.ts';
import { BROKER, codeName, GROUP, resourceTypes, TOPIC } from '../../../../protocol/schema/enums.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import { plainName } from '../../../../wording/resources.ts';
import { clusterIdOf } from '../../../entities/brokers/brokers.ts';
import * as say from '../../../names/say.ts';
import type { ScopeFacts } from '../scope-facts.ts';
import { name, type ShortenableList } from '../tables/cells.ts';

const MAX_NAMES = 12;
/** Ends a list that was shortened. */
export const MORE_NAMES = ', …';

/** Resources of one type in one cluster. */
type Resources = NonEmpty<{ readonly configured: Configured }>;

/** `topic orders`, `topics a, b, c` */
export function resourceNames(facts: ScopeFacts, resources: Resources): Message {
  const [{ configured: first }] = resources;
  if (resources.length === 1 && isClusterDefault(first.resource)) return inCluster(facts, first, literal('the default for all brokers'));

  // A single name beyond the limit is listed too, since "and 1 more" would save no room.
  const namedResources = facts.isFull || resources.length <= MAX_NAMES + 1 ? resources : resources.slice(0, MAX_NAMES);
  const names = say.joined(', ', ...namedResources.map(({ configured }) => resourceName(configured)));
  const more = namedResources.length < resources.length ? message` and ${say.number(resources.length - namedResources.length)} more` : '';
  return inCluster(facts, first, message`${say.plural(resources.length, nounOf(first))} ${names}${more}`);
}

/** `40 topics: a, b, …`, with as many names as a table has room for. */
export function resourceList(facts: ScopeFacts, resources: Resources): ShortenableList {
  if (resources.length === 1) return () => resourceNames(facts, resources);

  const [{ configured: first }] = resources;
  const count = inCluster(facts, first, say.pluralize(resources.length, nounOf(first)));
  return (maxItems) => {
    const names = resources
      .slice(0, maxItems)
      .flatMap(({ configured }, index) => message`${index > 0 ? ', ' : ''}${resourceName(configured)}`);
    return message`${count}: ${names}${maxItems < resources.length ? MORE_NAMES : ''}`;
  };
}

function nounOf({ resource }: Configured): string {
  return plainName(codeName(resourceTypes, resource.type));
}

/** Adds the cluster's id if the capture has several clusters, or the server's address if its cluster is unknown. */
function inCluster({ model }: ScopeFacts, { server }: Configured, names: Message): Message {
  if (model.configs.history.servers.hasUnknownCluster(server)) return message`${names} at ${say.server(server)}`;

  const clusterId = clusterIdOf(model, server);
  return say.joined(' of cluster ', names, clusterId !== null && name('cluster', clusterId));
}

function resourceName({ resource }: Configured): Message {
  if (resource.type === TOPIC) return name('topic', resource.name);
  if (resource.type === GROUP) return name('group', resource.name);
  if (resource.type === BROKER && /^\d+$/.test(resource.name)) return say.node(resource.name);
  return isClusterDefault(resource) ? literal('(default for all)') : name('resource', resource.name);
}
