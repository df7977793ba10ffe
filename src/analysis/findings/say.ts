import { hostOf } from '../../printed/address.ts';
import { type Message, message, messageText, omitted, plain, term, typed } from '../../printed/message.ts';
import { apiNames } from '../../schema/api-keys.ts';
import { codeName } from '../../schema/enums.ts';
import { errorNames } from '../../schema/error-codes.ts';
import * as quantities from '../../text/quantities.ts';
import type { Client, Origin } from '../model/clients.ts';

// The parts of findings' sentences.

const LISTED = 3;
/** Default ids of client libraries. They decide how a client is described, never a verdict. */
const DEFAULT_ID = /^(adminclient|consumer|producer|rdkafka|sarama|kgo|kafkajs|kafka-python|aiokafka|segmentio|kafka-node-client)\b/;

export const topic = (name: string) => typed('topic', name);
export const group = (name: string) => typed('group', name);
export const principal = (name: string) => typed('principal', name);
/** Any other text from the capture: an error message, a transactional id. */
export const quoted = (text: string) => typed('text', text);
export const endpoint = (address: string) => typed('endpoint', address, address);
/** An address without its port. */
export const host = (address: string) => typed('host', hostOf(address), hostOf(address));
export const api = (apiKey: number) => plain(codeName(apiNames, apiKey));
export const error = (code: number) => term('error', codeName(errorNames, code));
export const configKey = (key: string) => term('config', key);
/** A bare node id. */
export const node = (nodeId: number | string) => term('broker', String(nodeId));

export function clientId(id: string | null): Message {
  return id === null ? plain('a client without an id') : typed('client', id);
}

/** `"terraform"`; with principal and host where the id names nobody: `"adminclient-1" ("User:alice", 10.0.0.8)`. */
export function sender({
  client,
  principal: user,
}: {
  readonly client: Pick<Client, 'id' | 'host'>;
  readonly principal: string | null;
}): Message {
  if (client.id && !DEFAULT_ID.test(client.id)) return clientId(client.id);
  const login = user === null || user === 'User:ANONYMOUS' ? '' : message`${principal(user)}, `;
  return message`${clientId(client.id)} (${login}${host(client.host)})`;
}

/** Like {@link sender}, but always with the principal, where it is known. */
export function user(origin: Origin): Message {
  const { client, principal: name } = origin;
  return name === null || !client.id || DEFAULT_ID.test(client.id) ? sender(origin) : message`${clientId(client.id)} (${principal(name)})`;
}

/** The ids of the clients that sent some requests. */
export function clients(origins: readonly Origin[]): Message {
  return listed([...new Set(origins.map(({ client }) => client.id))].map(clientId));
}

/** `broker 3 (10.0.0.3:9092)`, or as much of it as is known. */
export function broker(nodeId: number | null, server?: string): Message {
  if (server === undefined) return message`broker ${nodeId === null ? '?' : node(nodeId)}`;
  return nodeId === null ? endpoint(server) : message`broker ${node(nodeId)} (${endpoint(server)})`;
}

/** `partition 2 of topic "a"`, `6 partitions of topic "a"`, `9 partitions of 3 topics` */
export function partitions(all: readonly { readonly topic: string; readonly partition: number }[]): Message {
  const [first = '', ...others] = new Set(all.map((each) => each.topic));
  const { size } = new Set(all.map((each) => `${each.partition} ${each.topic}`));
  const which = size === 1 ? message`partition ${all[0]?.partition ?? 0}` : counted(size, 'partition');
  const topics = message`${counted(others.length + 1, 'topic')}${omitted([first, ...others].map(topic))}`;
  return message`${which} of ${others.length === 0 ? resource('TOPIC', first) : topics}`;
}

/** `topic "orders"`, `broker "1"`, `all brokers`. */
export function resource(typeName: string, name: string): Message {
  if (typeName === 'BROKER' && name === '') return plain('all brokers');
  if (typeName.startsWith('UNKNOWN')) return message`resource ${typed('resource', name)} of unknown type`;
  const kind = typeName === 'TOPIC' ? 'topic' : typeName === 'GROUP' ? 'group' : typeName === 'USER' ? 'user' : 'resource';
  const isNodeId = typeName.startsWith('BROKER') && /^\d+$/.test(name);
  return message`${plain(typeName.toLowerCase().replaceAll('_', ' '))} ${isNodeId ? message`"${node(name)}"` : typed(kind, name)}`;
}

/** `once`, `24 times` */
export function times(count: number): Message {
  return count === 1 ? plain('once') : count === 2 ? plain('twice') : counted(count, 'time');
}

export function plural(count: number, noun: string): Message {
  return plain(quantities.plural(count, noun));
}

/** `3 connections` */
export function counted(count: number, noun: string): Message {
  return plain(quantities.many(count, noun));
}

/** `7,221` */
export function number(count: number): Message {
  return plain(quantities.countText(count));
}

/** `2.5 min`, `9.9 s`, `200 ms` */
export function duration(millis: number): Message {
  return plain(Number.isNaN(millis) ? 'an unknown time' : quantities.durationText(millis));
}

/** `50 MiB`, `1000 bytes` */
export function bytes(count: number): Message {
  return plain(quantities.sizeText(count));
}

/** `a, b, c and 7 more`, each once. */
export function listed(items: readonly Message[]): Message {
  const all = [...new Map(items.map((item) => [messageText(item), item])).values()];
  const shown =
    all.length > LISTED + 1 ? [...all.slice(0, LISTED), message`${all.length - LISTED} more${omitted(all.slice(LISTED))}`] : all;
  return shown.flatMap((item, index) => [index === 0 ? '' : index === shown.length - 1 ? ' and ' : ', ', ...item]);
}

/** Clauses with a separator between them; those that are false or null are left out. */
export function joined(separator: string, ...clauses: readonly (Message | false | null | undefined)[]): Message {
  return clauses.flatMap((clause) => (clause ? [separator, ...clause] : [])).slice(1);
}
