import { groupBy, isNonEmpty, type NonEmpty, unique } from '../../base/collections.ts';
import { hostOf } from '../../base/text/endpoint.ts';
import * as quantities from '../../base/text/quantities.ts';
import type { ValueKind } from '../../contract/value-kind.ts';
import { apiNameOf, codeName } from '../../protocol/schema/enums.ts';
import { errorNames } from '../../protocol/schema/error-codes.ts';
import type { Client } from '../../request/request-info.ts';
import type { Server } from '../../request/server.ts';
import { countClients } from '../../wording/client-count.ts';
import { literal, type Message, message, messageText, term, typed } from '../../wording/message.ts';
import {
  byServiceKey,
  type ClientOnHost,
  countedServiceId,
  hasOneServiceKey,
  isDefaultId,
  KnownIds,
  serviceName,
} from '../../wording/service-name.ts';
import { type Broker, brokerAt } from '../entities/brokers/brokers.ts';
import { type Countable, countConnections } from '../entities/connections/connection-counts.ts';
import type { Group } from '../entities/groups/groups.ts';
import type { Partition, Topic } from '../entities/topics/topics.ts';
import type { Model } from '../model/model.ts';

// The names, numbers and lists that the sentences of findings, pages and `summary` are made of.
//
// A `Message` is a list of parts. `literal` makes one from our own words, `typed` from a value of the capture (its optional third argument
// is the text to show instead of the quoted value), and `term` from a Kafka term. A service is one application with all its instances.

const MAX_LISTED = 3;
/** Naming this many client ids takes no more room than naming their service. */
const MAX_UNFOLDED_IDS = 2;

export const principal = (name: string) => typed('principal', name);
/** Any other text from the capture: an error message, a transactional id. */
export const quoted = (text: string) => typed('text', text);
export const endpoint = (address: string) => typed('endpoint', address, address);
/** `10.0.0.3:9092`; `b2.example.com at 10.0.0.3:9092` where the address has several TLS server names. */
export function server({ address, name, isShared }: Server): Message {
  return isShared && name !== null ? message`${serverName(name)} at ${endpoint(address)}` : endpoint(address);
}

/** The name in a TLS ClientHello. */
export const serverName = (name: string) => typed('host', name, safeName(name));

/** Quotes a name, unless it has only characters that can't make it look like part of our sentence. */
function safeName(name: string): string {
  return /^[\w.:@/=-]+$/.test(name) ? name : JSON.stringify(name);
}

/** An address without its port. */
export const host = (address: string) => typed('host', hostOf(address), hostOf(address));
export const api = (apiKey: number) => literal(apiNameOf(apiKey));
export const error = (code: number) => term('error', codeName(errorNames, code));
export const configKey = (key: string) => term('config', key);
/** A bare node id. */
export const node = (nodeId: number | string) => term('broker', String(nodeId));

export function clientId(id: string | null): Message {
  return id === null ? literal('a client without an id') : typed('client', id);
}

const RESOURCE_KINDS = new Map<string, ValueKind>([
  ['TOPIC', 'topic'],
  ['GROUP', 'group'],
  ['USER', 'user'],
]);

/** `topic "orders"`, `broker 1`, `all brokers`. */
export function resource(typeName: string, name: string): Message {
  if (typeName === 'BROKER' && name === '') return literal('all brokers');
  if (typeName.startsWith('UNKNOWN')) return message`resource ${typed('resource', name)} of type ${literal(typeName)}`;

  const kind = RESOURCE_KINDS.get(typeName) ?? 'resource';
  const isNodeId = typeName.startsWith('BROKER') && /^\d+$/.test(name);
  return message`${literal(typeName.toLowerCase().replaceAll('_', ' '))} ${isNodeId ? node(name) : typed(kind, name)}`;
}

/** `host 10.0.0.9`, `hosts 10.0.0.8 and 10.0.0.9` */
export function hosts(addresses: readonly string[], maxListed = MAX_LISTED): Message {
  return message`${plural(addresses.length, 'host')} ${list(addresses.map(host), maxListed)}`;
}

/** For titles: `host 10.0.0.9`, `3 hosts` */
export function hostsInBrief(addresses: readonly string[]): Message {
  return addresses.length === 1 ? hosts(addresses) : pluralize(addresses.length, 'host');
}

/** Groups clients under the names by which they are listed: their ids if there are few, otherwise their services, such as `cart-*`. */
function groupByDisplayName(senders: readonly ClientOnHost[]): NonEmpty<ClientOnHost>[] {
  if (hasEnoughIdsToFold(senders)) return byServiceKey(senders, ({ id }) => id);
  return [...groupBy(senders, ({ id }) => id).values()];
}

function hasEnoughIdsToFold(senders: readonly ClientOnHost[]): boolean {
  const ids = new Set<string | null>();
  for (const { id } of senders) {
    ids.add(id);
    if (ids.size > MAX_UNFOLDED_IDS) return true;
  }
  return false;
}

function hasOneId(senders: readonly ClientOnHost[]): boolean {
  return senders.every(({ id }) => id === senders[0]?.id);
}

/** `client "a"`, `clients "a" and cart-* (6 pods)`, without their hosts. */
export function clientIds(senders: readonly ClientOnHost[]): Message {
  const knownIds = new KnownIds(senders);
  const nameOf = (instances: NonEmpty<ClientOnHost>) =>
    hasOneId(instances) ? clientId(instances[0].id) : countedServiceId(instances, knownIds);
  return message`${hasOneId(senders) ? 'client' : 'clients'} ${clientList(groupByDisplayName(senders), nameOf)}`;
}

/** `client "till"`. Adds the host if the id is missing or a library default: `client "rdkafka" on 10.0.0.8`. */
export function client({ id, host: address }: Pick<Client, 'id' | 'host'>): Message {
  if (!id) return message`a client without an id on ${host(address)}`;
  return message`client ${clientId(id)}${isDefaultId(id) ? message` on ${host(address)}` : ''}`;
}

/** `client "till" on 10.0.0.8`, for sentences that need the host to distinguish processes. */
export function clientOnHost({ id, host: address }: Pick<Client, 'id' | 'host'>): Message {
  return id ? message`client ${clientId(id)} on ${host(address)}` : client({ id, host: address });
}

/** `client "a"`, `clients "a" and cart-* (6 pods)`; `client "a" on 3 hosts`. */
export function clients(senders: readonly ClientOnHost[], maxListed = MAX_LISTED): Message {
  const knownIds = new KnownIds(senders);
  const isOnlyId = senders.length > 0 && hasOneId(senders);
  const nameOf = (instances: NonEmpty<ClientOnHost>) =>
    hasOneId(instances) ? idWithHosts(instances, isOnlyId) : serviceName(instances, knownIds);
  return message`${isOnlyId ? 'client' : 'clients'} ${clientList(groupByDisplayName(senders), nameOf, maxListed)}`;
}

/**
 * The id that these clients share. Their hosts are added if the id is missing or a library default: `"rdkafka" on 10.0.0.8`. They are also
 * added if the sentence names no other id (`isOnlyId`) and there are several hosts: `"till" on 3 hosts`.
 */
function idWithHosts(instances: NonEmpty<ClientOnHost>, isOnlyId: boolean): Message {
  const [{ id }] = instances;
  const addresses = unique(instances, (instance) => instance.host).map(host);
  const hostList = addresses.length >= MAX_LISTED ? message`${addresses.length} hosts` : list(addresses);
  if (!id) return message`(no id) on ${hostList}`;

  const needsHosts = isDefaultId(id) || (isOnlyId && addresses.length > 1);
  return needsHosts ? message`${clientId(id)} on ${hostList}` : clientId(id);
}

/** `"a", cart-* (6 pods) and 137 more clients`. A name may stand for many clients, so the rest is counted in clients and not in names. */
export function clientList<Instances extends readonly ClientOnHost[]>(
  services: readonly Instances[],
  nameOf: (instances: Instances, index: number) => Message,
  maxListed = MAX_LISTED,
): Message {
  // `list` also names a single item beyond the limit, instead of saying "1 more".
  if (services.length <= maxListed + 1) return list(services.map(nameOf), maxListed);

  const unlisted = countClients(services.slice(maxListed).flat());
  const unlistedCount = message`${atLeastIf(unlisted.isLowerBound, number(unlisted.clients))} more clients`;
  return list([...services.slice(0, maxListed).map(nameOf), unlistedCount], maxListed);
}

/** `cart-* (6 pods)`; null unless the clients are several instances of one service, with different ids. */
function soleService(senders: readonly Client[]): Message | null {
  const instances = [...senders];
  if (!isNonEmpty(instances) || !hasEnoughIdsToFold(instances) || !hasOneServiceKey(instances)) return null;
  return countedServiceId(instances, new KnownIds(instances));
}

/** For titles that have no room for a second name: `client "a"`, `cart-* (6 pods)`, `3 clients`. */
export function clientOrCount(senders: readonly Client[]): Message {
  const [first, ...others] = new Set(senders);
  if (first !== undefined && others.length === 0) return client(first);
  return soleService(senders) ?? pluralize(others.length + 1, 'client');
}

/** For titles: `client "a"`, `clients cart-* (6 pods)`, `client "a" and 9 other clients`. */
export function clientsInBrief(senders: readonly Client[]): Message {
  const [first] = senders;
  if (first === undefined) return [];

  const service = soleService(senders);
  if (service !== null) return message`clients ${service}`;

  const count = new Set(senders).size;
  if (!first.id) return firstAndCount(message`host ${host(first.host)}`, count, 'client');
  if (count === 1) return client(first);
  if (hasOneId(senders)) return message`client ${clientId(first.id)} on ${count} hosts`;
  return firstAndCount(message`client ${clientId(first.id)}`, count, 'client');
}

/** `topic "a" and 9 other topics` */
export function firstAndCount(first: Message, count: number, noun: string): Message {
  return count > 1 ? message`${first} and ${number(count - 1)} other ${plural(count - 1, noun)}` : first;
}

/** Who changed something: `client "terraform" (User:ops)`. A client can choose any id, so the principal is added whenever it is known. */
export function actor(request: { readonly client: Pick<Client, 'id' | 'host'>; readonly principal: string | null }): Message {
  const { client: sender, principal: name } = request;
  const isKnown = name !== null && name !== 'User:ANONYMOUS';
  return isKnown ? message`${client(sender)} (${typed('principal', name, safeName(name))})` : client(sender);
}

/** `topic "orders"`; `topic id "W3Am…"` where the capture lacks the name. */
export function topic({ name, isUnnamed }: Topic): Message {
  return message`topic ${isUnnamed ? 'id ' : ''}${typed('topic', name)}`;
}

/** `topic "a"`, `topics "a", "b", "c" and 7 more` */
export function topics(items: readonly Topic[]): Message {
  const distinctTopics = [...new Set(items)];
  if (distinctTopics.some(({ isUnnamed }) => isUnnamed)) return list(distinctTopics.map(topic));
  return message`${plural(distinctTopics.length, 'topic')} ${list(distinctTopics.map(({ name }) => typed('topic', name)))}`;
}

/** `partition 2 of topic "a"`, `partitions 0 and 2 of topic "a"`, `6 partitions of topic "a"`, `9 partitions of 3 topics` */
export function partitions(items: readonly Partition[]): Message {
  const distinctPartitions = [...new Set(items)];
  const count = distinctPartitions.length;
  const [firstTopic, ...otherTopics] = unique(distinctPartitions, (partition) => partition.topic);

  if (firstTopic === undefined) return literal('no partition');
  if (otherTopics.length > 0) return message`${pluralize(count, 'partition')} of ${pluralize(otherTopics.length + 1, 'topic')}`;
  if (count > MAX_LISTED) return message`${pluralize(count, 'partition')} of ${topic(firstTopic)}`;

  const indexes = distinctPartitions.map(({ index }) => index).sort((one, other) => one - other);
  return message`${plural(count, 'partition')} ${list(indexes.map((index) => message`${index}`))} of ${topic(firstTopic)}`;
}

/** `group "billing"` */
export function group({ id }: Pick<Group, 'id'>): Message {
  return message`group ${typed('group', id)}`;
}

/** `broker 3`; `broker 10.0.0.3:9092` where its node id isn't known. */
export function broker({ nodeId, servers, role }: Broker): Message {
  return message`${role} ${nodeId === null ? list(servers.map(server)) : node(nodeId)}`;
}

/** `broker 1`, `brokers 1 and 2`; `nodes 1 and 9` if only some are controllers. */
export function brokers(items: readonly Broker[], maxListed = MAX_LISTED): Message {
  const sortKey = ({ nodeId }: Broker) => nodeId ?? Number.MAX_VALUE;
  const nodes = [...new Set(items)].sort((one, other) => sortKey(one) - sortKey(other));
  const names = nodes.flatMap(({ nodeId, servers }) => (nodeId === null ? servers.map(server) : [node(nodeId)]));
  return message`${plural(nodes.length, nounOfBrokers(nodes))} ${list(names, maxListed)}`;
}

function nounOfBrokers(nodes: readonly Broker[]): string {
  const controllers = nodes.filter(({ role }) => role === 'controller').length;
  if (controllers === 0) return 'broker';
  return controllers === nodes.length ? 'controller' : 'node';
}

/**
 * `broker 3 (10.0.0.3:9092)`, `broker 10.0.0.3:9092`; `server 10.0.0.3:9093` if nothing proves that it is a broker. The `short` form, for
 * titles, omits the address if the node id is known.
 */
export function listener(model: Model, at: Server, form: 'full' | 'short' = 'full'): Message {
  const { nodeId, isController } = brokerAt(model, at);
  const noun = isController ? 'controller' : 'broker';
  if (nodeId === null) {
    const hasSentKafkaResponse = Boolean(model.servers.states.get(at)?.lastResponse);
    return message`${hasSentKafkaResponse ? noun : 'server'} ${server(at)}`;
  }
  return message`${noun} ${node(nodeId)}${form === 'full' ? message` (${server(at)})` : ''}`;
}

/** `once`, `24 times` */
export function times(count: number): Message {
  if (count === 1) return literal('once');
  if (count === 2) return literal('twice');
  return pluralize(count, 'time');
}

export function plural(count: number, noun: string): Message {
  return literal(quantities.plural(count, noun));
}

export type Tense = 'present' | 'past';

/** `is`, `are`, `was` or `were` */
export function be(count: number, tense: Tense): Message {
  if (tense === 'present') return literal(count === 1 ? 'is' : 'are');
  return literal(count === 1 ? 'was' : 'were');
}

/** `3 connections` */
export function pluralize(count: number, noun: string): Message {
  return literal(quantities.pluralize(count, noun));
}

/** Puts `at least` before a count or a duration that may be too low. */
export function atLeastIf(isLowerBound: boolean | undefined, count: Message): Message {
  return isLowerBound ? message`at least ${count}` : count;
}

/** `3 connections`, `at least 40,000 empty connections`. The count includes similar connections that the model had no room to keep. */
export function connections(keptConnections: readonly Countable[], noun = 'connection'): Message {
  const { count, isLowerBound } = countConnections(keptConnections);
  return atLeastIf(isLowerBound, pluralize(count, noun));
}

/** `9 SYNs`, of these connections. */
export function syns(keptConnections: readonly Countable[]): Message {
  const counted = countConnections(keptConnections);
  return atLeastIf(counted.isLowerBound, pluralize(counted.syns, 'SYN'));
}

/** `7,221` */
export function number(count: number): Message {
  return literal(quantities.countText(count));
}

/** `2.5 min`, `9.9 s`, `200 ms` */
export function duration(millis: number): Message {
  return literal(Number.isNaN(millis) ? 'an unknown time' : quantities.durationText(millis));
}

/** `50 MiB`, `1000 bytes` */
export function bytes(count: number): Message {
  return literal(quantities.sizeText(count));
}

/** `2 MiB` if all amounts read alike, else the smallest: `2 MiB or more`. */
export function atLeast(amounts: readonly number[], phrase: (amount: number) => Message): Message {
  const least = phrase(amounts.reduce((one, other) => Math.min(one, other)));
  return amounts.every((each) => messageText(phrase(each)) === messageText(least)) ? least : message`${least} or more`;
}

/** `a, b, c and 7 more`, without duplicates. A single item beyond `maxListed` is listed too, since counting it would save no room. */
export function list(items: readonly Message[], maxListed = MAX_LISTED, wordForRest = 'more'): Message {
  if (items.length === 1) return items[0] as Message;

  let entries = [...new Map(items.map((item) => [messageText(item), item])).values()];
  const restCount = entries.length - maxListed;
  if (restCount > 1) entries = [...entries.slice(0, maxListed), message`${restCount} ${literal(wordForRest)}`];

  return entries.flatMap((entry, index) => [separatorBefore(index, entries.length), ...entry]);
}

function separatorBefore(index: number, count: number): string {
  if (index === 0) return '';
  return index === count - 1 ? ' and ' : ', ';
}

/** Clauses with a separator between them; those that are false or null are left out. */
export function joined(separator: string, ...clauses: readonly (Message | false | null | undefined)[]): Message {
  // A loop, since flatMap is several times slower, and a summary may have 10,000 profiles and findings.
  const parts: Message[number][] = [];
  let isFirst = true;
  for (const clause of clauses) {
    if (!clause) continue;
    if (!isFirst) parts.push(separator);
    for (const part of clause) parts.push(part);
    isFirst = false;
  }
  return parts;
}
