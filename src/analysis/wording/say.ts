import { groupBy, type NonEmpty, unique } from '../../base/collections.ts';
import * as quantities from '../../base/text/quantities.ts';
import { hostOf } from '../../contract/address.ts';
import type { ValueKind } from '../../contract/value-kind.ts';
import { apiNames } from '../../protocol/schema/api-keys.ts';
import { codeName } from '../../protocol/schema/enums.ts';
import { errorNames } from '../../protocol/schema/error-codes.ts';
import type { Client } from '../../request/request-info.ts';
import type { Server } from '../../request/server.ts';
import { countClients } from '../../wording/client-count.ts';
import { literal, type Message, message, messageText, term, typed } from '../../wording/message.ts';
import { byServiceKey, type ClientOnHost, countedServiceId, isDefaultId, KnownIds, serviceName } from '../../wording/service-name.ts';
import { type Broker, brokerAt } from '../entities/brokers.ts';
import { type Countable, countConnections } from '../entities/connection-counts.ts';
import type { Group } from '../entities/groups.ts';
import type { Partition, Topic } from '../entities/topics.ts';
import type { Model } from '../model/model.ts';

// The names, numbers and lists that the sentences of findings, pages and `summary` are made of.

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
export const api = (apiKey: number) => literal(codeName(apiNames, apiKey));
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
  if (typeName.startsWith('UNKNOWN')) return message`resource ${typed('resource', name)} of unknown type`;
  const kind = RESOURCE_KINDS.get(typeName) ?? 'resource';
  const isNodeId = typeName.startsWith('BROKER') && /^\d+$/.test(name);
  return message`${literal(typeName.toLowerCase().replaceAll('_', ' '))} ${isNodeId ? node(name) : typed(kind, name)}`;
}

/** `host 10.0.0.9`, `hosts 10.0.0.8 and 10.0.0.9` */
export function hosts(all: readonly string[], most = MAX_LISTED): Message {
  return message`${plural(all.length, 'host')} ${list(all.map(host), most)}`;
}

/** For titles: `host 10.0.0.9`, `3 hosts` */
export function hostsInBrief(all: readonly string[]): Message {
  return all.length === 1 ? hosts(all) : pluralize(all.length, 'host');
}

/** The clients of each name in a list: of each service, or of each id if there are few. */
function byName(all: readonly ClientOnHost[]): NonEmpty<ClientOnHost>[] {
  const byId = groupBy(all, ({ id }) => id);
  return byId.size > MAX_UNFOLDED_IDS ? byServiceKey(all, ({ id }) => id) : [...byId.values()];
}

function hasOneId(all: readonly ClientOnHost[]): boolean {
  return all.every(({ id }) => id === all[0]?.id);
}

/** `client "a"`, `clients "a" and cart-* (6 pods)`, without their hosts. */
export function clientIds(all: readonly ClientOnHost[]): Message {
  const known = new KnownIds(all);
  const names = clientList(byName(all), (same) => (hasOneId(same) ? clientId(same[0].id) : countedServiceId(same, known)));
  return message`${hasOneId(all) ? 'client' : 'clients'} ${names}`;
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
export function clients(all: readonly ClientOnHost[], most = MAX_LISTED): Message {
  const known = new KnownIds(all);
  const isOne = hasOneId(all);
  const nameOf = (same: NonEmpty<ClientOnHost>) => {
    if (!hasOneId(same)) return serviceName(same, known);
    const addresses = unique(same, (each) => each.host).map(host);
    const { id } = same[0];
    const where = addresses.length >= MAX_LISTED ? message`${addresses.length} hosts` : list(addresses);
    if (!id) return message`(no id) on ${where}`;
    return isDefaultId(id) || (addresses.length > 1 && isOne) ? message`${clientId(id)} on ${where}` : clientId(id);
  };
  return message`${isOne && all.length > 0 ? 'client' : 'clients'} ${clientList(byName(all), nameOf, most)}`;
}

/** `"a", cart-* (6 pods) and 137 more clients`. A name may stand for many clients, so the rest is counted in clients and not in names. */
export function clientList<Named extends readonly ClientOnHost[]>(
  all: readonly Named[],
  nameOf: (same: Named, index: number) => Message,
  most = MAX_LISTED,
): Message {
  if (all.length <= most + 1) return list(all.map(nameOf), most);
  const others = countClients(all.slice(most).flat());
  const more = message`${atLeastIf(others.isLowerBound, number(others.clients))} more clients`;
  return list([...all.slice(0, most).map(nameOf), more], most);
}

/** `cart-* (6 pods)`; null unless the clients are several instances of one service, with different ids. */
function soleService(all: readonly Client[]): Message | null {
  const [first, ...others] = byName(all);
  return first && others.length === 0 && !hasOneId(first) ? countedServiceId(first, new KnownIds(all)) : null;
}

/** For titles that have no room for a second name: `client "a"`, `cart-* (6 pods)`, `3 clients`. */
export function clientOrCount(all: readonly Client[]): Message {
  const [first, ...others] = new Set(all);
  return first && others.length === 0 ? client(first) : (soleService(all) ?? pluralize(others.length + 1, 'client'));
}

/** For titles: `client "a"`, `clients cart-* (6 pods)`, `client "a" and 9 other clients`. */
export function clientsInBrief(all: readonly Client[]): Message {
  const [first, ...others] = new Set(all);
  if (first === undefined) return [];
  const service = soleService(all);
  if (service !== null) return message`clients ${service}`;
  if (first.id && others.length > 0 && hasOneId(all)) return message`client ${clientId(first.id)} on ${others.length + 1} hosts`;
  if (first.id && others.length > 0) return firstAndCount(message`client ${clientId(first.id)}`, others.length + 1, 'client');
  return first.id ? client(first) : firstAndCount(message`host ${host(first.host)}`, others.length + 1, 'client');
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
export function topics(all: readonly Topic[]): Message {
  const each = [...new Set(all)];
  if (each.some(({ isUnnamed }) => isUnnamed)) return list(each.map(topic));
  return message`${plural(each.length, 'topic')} ${list(each.map(({ name }) => typed('topic', name)))}`;
}

/** `partition 2 of topic "a"`, `partitions 0 and 2 of topic "a"`, `6 partitions of topic "a"`, `9 partitions of 3 topics` */
export function partitions(all: readonly Partition[]): Message {
  const each = [...new Set(all)];
  const [first, ...others] = unique(each, (partition) => partition.topic);
  if (first === undefined) return literal('no partition');
  if (others.length > 0) return message`${pluralize(each.length, 'partition')} of ${pluralize(others.length + 1, 'topic')}`;
  const indexes = each.map(({ index }) => index).sort((one, other) => one - other);
  const which =
    each.length > MAX_LISTED
      ? pluralize(each.length, 'partition')
      : message`${plural(each.length, 'partition')} ${list(indexes.map((index) => message`${index}`))}`;
  return message`${which} of ${topic(first)}`;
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
export function brokers(all: readonly Broker[], most = MAX_LISTED): Message {
  const each = [...new Set(all)].sort((one, other) => (one.nodeId ?? Number.MAX_VALUE) - (other.nodeId ?? Number.MAX_VALUE));
  const noun = nounOfBrokers(each);
  return message`${plural(each.length, noun)} ${list(
    each.flatMap(({ nodeId, servers }) => (nodeId === null ? servers.map(server) : [node(nodeId)])),
    most,
  )}`;
}

function nounOfBrokers(all: readonly Broker[]): string {
  const controllers = all.filter(({ role }) => role === 'controller').length;
  if (controllers === 0) return 'broker';
  return controllers === all.length ? 'controller' : 'node';
}

/**
 * `broker 3 (10.0.0.3:9092)`, `broker 10.0.0.3:9092`; `server 10.0.0.3:9093` if nothing proves that it is a broker. The `short` form, for
 * titles, omits the address if the node id is known.
 */
export function listener(model: Model, at: Server, form: 'full' | 'short' = 'full'): Message {
  const { nodeId, isController } = brokerAt(model, at);
  const noun = isController ? 'controller' : 'broker';
  if (nodeId === null) return message`${model.servers.states.get(at)?.lastResponse ? noun : 'server'} ${server(at)}`;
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

/** `3 connections`, `at least 40,000 empty connections`. It includes those that were dropped at the limit. */
export function connections(all: readonly Countable[], noun = 'connection'): Message {
  const { count, isLowerBound } = countConnections(all);
  return atLeastIf(isLowerBound, pluralize(count, noun));
}

/** `9 SYNs`, of these connections. */
export function syns(all: readonly Countable[]): Message {
  const counted = countConnections(all);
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

/** `a, b, c and 7 more`, without duplicates. `more` replaces the last word. */
export function list(items: readonly Message[], most = MAX_LISTED, more = 'more'): Message {
  if (items.length === 1) return items[0] as Message;
  const all = [...new Map(items.map((item) => [messageText(item), item])).values()];
  const shown = all.length > most + 1 ? [...all.slice(0, most), message`${all.length - most} ${literal(more)}`] : all;
  return shown.flatMap((item, index) => [separatorBefore(index, shown.length), ...item]);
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
