import { argumentsOf, commandOf, redactedCommand } from '../base/text/filter-words.ts';
import type { ValueKind } from '../contract/value-kind.ts';
import { resourceTypes } from '../protocol/schema/enums.ts';
import { type Message, messageOf, messageText, type TypedValue } from '../wording/message.ts';
import { keptMembers, memberKinds, resourceKind } from './kinds.ts';
import type { Pseudonyms } from './pseudonyms.ts';

/** Members that hold an address with a port. Those of `HOST_MEMBERS` have no port. */
const ENDPOINT_MEMBERS: ReadonlySet<string> = new Set(['client', 'server', 'proxiedFor', 'connection']);
const HOST_MEMBERS: ReadonlySet<string> = new Set(['address', 'addresses', 'clientHost', 'altNames']);
const PRINCIPAL_MEMBERS: ReadonlySet<string> = new Set(['principal', 'principals']);
/** Members that are maps and need special handling: counts keyed by client id, and config values keyed by config key. */
const COUNTS_BY_CLIENT = 'clients';
const CONFIGS_BY_KEY = 'configs';
const SOFTWARE = 'software';
/** The arguments of a command. */
const ARGUMENTS = 'see';
/** Command lines of Kafka's tools. The list has the message of each line under its index. */
const KAFKA_COMMANDS = 'commands';
/** These members of the `capture` row are redacted when they are made. */
const PROVENANCE_MEMBERS: ReadonlySet<string> = new Set(['files', 'filter']);
/** Matches the placeholder of a secret, which reveals only its length. */
const SECRET_PLACEHOLDER = /^<redacted, \d+ bytes>$/;
const NUMBER = /^\d+$/;

type Json = string | number | boolean | bigint | null | undefined | readonly Json[] | JsonObject;
interface JsonObject {
  readonly [member: string]: Json;
}

/** A copy of a row with names, addresses and values replaced by pseudonyms. Strings of unrecognised members are replaced too. */
export function redactRow<Row extends object>(row: Row, pseudonyms: Pseudonyms): Row {
  return redactStruct(row as unknown as JsonObject, pseudonyms) as unknown as Row;
}

function redactStruct(struct: JsonObject, pseudonyms: Pseudonyms): JsonObject {
  const redacted: Record<string, Json> = {};
  for (const [member, value] of Object.entries(struct)) redacted[member] = redactMember(member, value, struct, pseudonyms);
  return redacted;
}

function redactMember(member: string, value: Json, parent: JsonObject, pseudonyms: Pseudonyms): Json {
  if (parent['type'] === 'capture' && PROVENANCE_MEMBERS.has(member)) return value;
  if (typeof value === 'string') return redactText(member, value, parent, pseudonyms);
  if (typeof value !== 'object' || value === null || member === SOFTWARE) return value;
  if (member === ARGUMENTS) {
    const command = commandOf(parent);
    return command === null ? [] : argumentsOf(redactedCommand(command));
  }
  if (member === KAFKA_COMMANDS) return Object.keys(value).map((index) => redactedText(messageOf(value, index) ?? [], pseudonyms));
  if (isList(value)) return value.map((element) => redactMember(member, element, parent, pseudonyms));
  if (member === COUNTS_BY_CLIENT) {
    return Object.fromEntries(Object.entries(value).map(([id, count]) => [id === '(null)' ? id : pseudonyms.of('client', id), count]));
  }
  if (member === CONFIGS_BY_KEY) {
    const memberOf = (key: string) => (messageOf(value, key) === null ? 'value' : key);
    return Object.fromEntries(Object.entries(value).map(([key, config]) => [key, redactMember(memberOf(key), config, value, pseudonyms)]));
  }
  return redactStruct(value, pseudonyms);
}

function isList(value: readonly Json[] | JsonObject): value is readonly Json[] {
  return Array.isArray(value);
}

function redactText(member: string, text: string, parent: JsonObject, pseudonyms: Pseudonyms): string {
  const message = messageOf(parent, member);
  if (message !== null) return redactedText(message, pseudonyms);
  if (keptMembers.has(member) || SECRET_PLACEHOLDER.test(text)) return text;
  if (ENDPOINT_MEMBERS.has(member) || (member === 'addresses' && parent['type'] === 'broker')) return pseudonyms.endpoint(text);
  if (HOST_MEMBERS.has(member)) return pseudonyms.host(text);
  if (PRINCIPAL_MEMBERS.has(member)) return pseudonyms.principal(text);
  if (member === 'broker' || member === 'brokers') return NUMBER.test(text) || text === '(metadata log)' ? text : pseudonyms.endpoint(text);
  if (member === 'resourceName') return redactResource(text, parent, pseudonyms);
  return pseudonyms.of(memberKinds.get(member) ?? 'text', text);
}

export function pseudonymOf(kind: ValueKind, value: string, pseudonyms: Pseudonyms): string {
  return kind === 'host' || kind === 'endpoint' || kind === 'principal' ? pseudonyms[kind](value) : pseudonyms.of(kind, value);
}

export function redactedText(message: Message, pseudonyms: Pseudonyms): string {
  return messageText(message, (value) => redactValue(value, pseudonyms));
}

function redactValue({ kind, value, shown, note }: TypedValue, pseudonyms: Pseudonyms): string {
  const pseudonym = pseudonymOf(kind, value, pseudonyms);
  const text = shown.startsWith('"') ? JSON.stringify(pseudonym) : pseudonym;
  return note ? `${text} (${note})` : text;
}

function redactResource(name: string, { resourceType, resourceTypeName }: JsonObject, pseudonyms: Pseudonyms): string {
  const type =
    typeof resourceType === 'number' ? resourceType : [...resourceTypes].find(([, typeName]) => typeName === resourceTypeName)?.[0];
  const kind = resourceTypeName === 'USER' ? 'user' : resourceKind(type ?? null, name);
  return kind === null ? name : pseudonyms.of(kind, name);
}

const QUOTED = /"(?:[^"\\]|\\.)*"/g;
const ENDPOINT = /(?:\d{1,3}(?:\.\d{1,3}){3}|\[[\da-f:.]+\])(?::\d+)?/gi;

/** Replaces the addresses and quoted strings in a sentence with pseudonyms. */
export function redactMessage(message: string, pseudonyms: Pseudonyms): string {
  return message
    .replace(QUOTED, (quoted) => `"${pseudonyms.of('text', quoted)}"`)
    .replace(ENDPOINT, (endpoint) => pseudonyms.endpoint(endpoint));
}
