// Folds clients into services, for every list that people read. wording/service-name.ts recognises the ids; this file adds what the whole
// capture shows: which other ids a pattern must not select, and to which service a client with a generic id belongs.
//
//   for (const { name, items } of byService(model, flows, ({ request }) => request.client)) …   // a row for each service
//
// A sentence lists clients with `say.clients`, which folds them by their ids alone.

import { getOrCreate, groupBy, type NonEmpty, unique } from '../../base/collections.ts';
import { visibleText } from '../../base/text/config-values.ts';
import type { Client } from '../../request/request-info.ts';
import { type Message, message, typed } from '../../wording/message.ts';
import { byServiceKey, isGenericId, KnownIds, serviceId, serviceKey, serviceName } from '../../wording/service-name.ts';
import { flowsByClient } from '../entities/topics.ts';
import { type Model, memoized } from '../model/model.ts';
import * as say from './say.ts';

/** In a capture with more clients than this, people look for services rather than for instances. */
const MAX_CLIENTS_WITHOUT_FOLDING = 30;

/** The items of a list that belong to one service. */
export interface Service<Item> {
  readonly items: NonEmpty<Item>;
  /** The clients of these items, each once. The service may have other instances. */
  readonly clients: NonEmpty<Client>;
  /** `clickstream-* (6 pods)`, `"pricing" on 5 hosts`, `"sarama" on 3 hosts (group "shipping")`. A single client keeps its exact id. */
  readonly name: Message;
  /** The name without counts and hosts, which works as a `--client-id` pattern: `clickstream-*`, `"pricing"`. */
  readonly id: Message;
}

/** Groups items by the service of their client, in the order of their first items. */
export function byService<Item>(model: Model, items: Iterable<Item>, clientOf: (item: Item) => Client): Service<Item>[] {
  const all = groupBy(items, (item) => serviceOf(model, clientOf(item)));
  return Array.from(all.values(), (same) => serviceFrom(model, same, clientOf, workOf(model, clientOf(same[0]))));
}

/** Like {@link byService}, for the users of one topic. There, clients with one generic id are told apart only if their groups differ. */
export function byServiceInTopic<Item>(model: Model, items: Iterable<Item>, clientOf: (item: Item) => Client): Service<Item>[] {
  return byServiceKey(items, (item) => clientOf(item).id).flatMap((same) => {
    const groups = same.map((item) => workOf(model, clientOf(item))).filter((work) => work?.kind === 'group');
    return unique(groups, (group) => group?.name).length > 1 ? byService(model, same, clientOf) : serviceFrom(model, same, clientOf, null);
  });
}

function serviceFrom<Item>(model: Model, items: NonEmpty<Item>, clientOf: (item: Item) => Client, work: Work | null): Service<Item> {
  const clients = unique(items, clientOf) as NonEmpty<Client>;
  return {
    items,
    clients,
    // Getters, since most lists show only a few of their services.
    get name() {
      const name = serviceName(clients, knownIds(model));
      return work === null ? name : message`${name} (${work.kind === 'group' ? 'group' : 'writes to'} ${typed(work.kind, work.name)})`;
    },
    get id() {
      return serviceId(clients, knownIds(model));
    },
  };
}

/** A key that is equal for the instances of one service. Clients with a generic id are told apart by their work, or else by their host. */
export function serviceOf(model: Model, client: Client): string {
  return getOrCreate(serviceKeys(model), client, () => {
    const key = serviceKey(client.id);
    if (!isGenericId(client.id)) return key;
    const work = workOf(model, client);
    return `${key}\0${work === null ? client.host : `${work.kind} ${work.name}`}`;
  });
}

/** Whether to show services instead of these `count` clients, in a list that has room for `most`. */
export function isWorthFolding(model: Model, count: number, most: number): boolean {
  return count > most || allClients(model).length > MAX_CLIENTS_WITHOUT_FOLDING;
}

/** A service's name for a cell of a table, without quotes. It leaves out a group or topic that the row has anyway. */
export function serviceCell(
  model: Model,
  { clients, name }: Pick<Service<unknown>, 'clients' | 'name'>,
  ...stated: readonly (string | undefined)[]
): Message {
  const work = workOf(model, clients[0]);
  const words = work !== null && stated.includes(work.name) ? serviceName(clients, knownIds(model)) : name;
  return words.map((part) => (typeof part !== 'string' && 'value' in part ? { ...part, shown: visibleText(part.value) } : part));
}

/** A service's name in a statement about its reads, where the topic that it writes to would be taken for the one that it reads. */
export function consumerName(model: Model, { clients, name }: Service<unknown>): Message {
  const [first] = clients;
  if (workOf(model, first)?.kind !== 'topic') return name;
  const hasOtherHosts = clients.some(({ host }) => host !== first.host);
  return message`${serviceName(clients, knownIds(model))}${hasOtherHosts ? message`, such as ${say.host(first.host)}` : ''}`;
}

const serviceKeys = memoized(() => new Map<Client, string>());
const allClients = memoized(({ clients }) => [...clients.all()]);
export const knownIds = memoized((model) => new KnownIds(allClients(model)));

/** What tells a client with a generic id from others with that id. */
interface Work {
  readonly kind: 'group' | 'topic';
  readonly name: string;
}

/**
 * The only group of the client's host, or else the topic to which the client wrote the most records. Null if there is neither, if the id
 * isn't generic, or if only one host has such an id.
 */
function workOf(model: Model, client: Client): Work | null {
  if (!isGenericId(client.id) || !sharedGenericKeys(model).has(serviceKey(client.id))) return null;
  const [group, ...otherGroups] = groupsByHost(model).get(client.host) ?? [];
  if (group !== undefined && otherGroups.length === 0) return { kind: 'group', name: group };
  const written = (flowsByClient(model).get(client) ?? []).filter(({ role, topic }) => role === 'producer' && !topic.isUnnamed);
  const [most] = written.sort((one, other) => other.records - one.records);
  return most === undefined ? null : { kind: 'topic', name: most.topic.name };
}

const sharedGenericKeys = memoized((model) => {
  const generic = allClients(model).filter(({ id }) => isGenericId(id));
  const shared = byServiceKey(generic, ({ id }) => id).filter((same) => same.some(({ host }) => host !== same[0].host));
  return new Set(shared.map(([{ id }]) => serviceKey(id)));
});

/** The default id of a Java consumer (`ConsumerConfig.maybeOverrideClientId`). It shows the group even if its coordinator wasn't captured. */
const JAVA_CONSUMER = /^consumer-(?!null-)(.+)-\d+$/;

const groupsByHost = memoized((model) => {
  const groups = new Map<string, Set<string>>();
  const add = ({ host }: Client, group: string) => getOrCreate(groups, host, () => new Set()).add(group);
  const members = new Set<Client>();
  for (const { lastRequest, groupId } of model.groups.members()) {
    add(lastRequest.client, groupId);
    members.add(lastRequest.client);
  }
  for (const client of allClients(model)) {
    const group = members.has(client) ? undefined : JAVA_CONSUMER.exec(client.id ?? '')?.[1];
    if (group !== undefined) add(client, group);
  }
  return groups;
});
