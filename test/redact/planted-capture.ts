import type { Value } from '../../src/protocol/decode/values.ts';
import type { EncodableStruct } from '../../src/protocol/encode/encode.ts';
import { messages } from '../../src/protocol/schema/generated/messages.ts';
import { Kind, type PlanNode } from '../../src/protocol/schema/plan.ts';
import { Schemas } from '../../src/protocol/schema/schemas.ts';
import { changed, join, leave, range } from '../helpers/group-lab.ts';
import {
  alter,
  captureOf,
  cutResponse,
  describeConfigs,
  envelope,
  metadata,
  type ScriptedConnection,
  type ScriptedExchange,
  saslAuthenticate,
  saslHandshake,
} from '../helpers/lab.ts';
import { recordBatch } from '../helpers/record-batch.ts';
import { commit, fetchExchange, idOf, produce, topicNames } from '../helpers/traffic-lab.ts';

// Captures in which every name, id, value and record contains "planted", and every address is in 203.0.113.0/24.

export const NAMES = { topic: 'planted-topic', group: 'planted-group', client: 'planted-writer', broker: '1' };

/** Matches the word as text, in hexadecimal and in base64 at each of its three alignments, and the addresses as text and as bytes. */
export const PLANTED = /planted|70\s*6c\s*61\s*6e\s*74|cGxhbnRl|BsYW50ZW|wbGFudGVk|203\.0\.113|\xcb\x00\x71/;

const BROKER_HOST = '203.0.113.1';
const MESSAGE_TOO_LARGE = 10;
const TOPIC_AUTHORIZATION_FAILED = 29;
const SET = 0;
const DYNAMIC_TOPIC_CONFIG = 1;
const records = recordBatch(0, 0, [{ key: Buffer.from('planted-key'), value: Buffer.from('planted-record') }]);

function connection(port: number, clientId: string, ...script: ScriptedConnection['script']): ScriptedConnection {
  return { client: `203.0.113.9:${40_000 + port}`, server: `${BROKER_HOST}:9092`, script: script.map((each) => ({ ...each, clientId })) };
}

/** A config change and the errors that follow it, with a login, a consumer, a forwarded request and a truncated response. */
export function plantedIncident(): Uint8Array {
  const resource = `topic:${NAMES.topic}`;
  const place = `${NAMES.topic}-0`;
  const batches = [Buffer.from(records, 'base64')];
  const key = 'max.message.bytes';
  const described = (at: number, value: string) => describeConfigs(at, resource, [{ key, value, source: DYNAMIC_TOPIC_CONFIG }]);
  const written = { ...alter(10, resource, [[key, SET, 'planted-new']]), clientId: 'planted-admin' };
  const fetched = (at: number, version: number) =>
    fetchExchange(at, { [place]: {} }, { [place]: { highWatermark: 9, records: batches } }, { version });
  const topics = topicNames(0, NAMES.topic).response?.['topics'] ?? [];
  return captureOf(
    connection(
      1,
      'planted-admin',
      saslHandshake(0, 'PLAIN'),
      saslAuthenticate(0.1, '\0planted-user\0planted-password'),
      changed(metadata(0.2, [[1, BROKER_HOST, 9092]], 'planted-cluster'), {}, { topics }),
      described(1, 'planted-old'),
      written,
      described(20, 'planted-new'),
      describeConfigs(21, 'topic:planted-forbidden', [], { errorCode: TOPIC_AUTHORIZATION_FAILED }),
      ...cutResponse(described(22, 'planted-new'), 0.85),
    ),
    connection(2, 'planted-broker', envelope(10.0002, written, 'User:planted-user', [203, 0, 113, 9])),
    connection(
      3,
      NAMES.client,
      produce(2, { [place]: { records: batches } }),
      produce(11, { [place]: { records: batches, errorCode: MESSAGE_TOO_LARGE, errorMessage: 'planted-message' } }, { version: 13 }),
    ),
    connection(
      4,
      'planted-reader',
      changed(join(3, 1, 'planted-member'), { groupId: NAMES.group }),
      fetched(4, 12),
      fetched(5, 13),
      changed(commit(6, NAMES.group, { [place]: { committedOffset: 1 } }), { memberId: 'planted-member' }),
      changed(leave(12, 'planted-member', 'planted-reason'), { groupId: NAMES.group }),
    ),
  );
}

/** One exchange of every API, in its newest version, with a value in every field. */
export function plantedInEveryApi(): Uint8Array {
  const schemas = new Schemas();
  schemas.add(messages);
  const exchanges = range(128).flatMap((api): ScriptedExchange[] => {
    const version = range(32).findLast((each) => schemas.plan(api, each, 'request') !== null) ?? 0;
    const request = schemas.plan(api, version, 'request');
    const response = schemas.plan(api, version, 'response');
    return request && response
      ? [{ api, version, at: api, request: plantedStruct(request.body), response: plantedStruct(response.body) }]
      : [];
  });
  return captureOf(...exchanges.map((exchange, index) => connection(index, NAMES.client, exchange)));
}

/** The text fields that SECURITY.md lists as readable, apart from the keys of configs and quotas. */
const READABLE = /^(configurationKeys|documentation|mechanisms?|protocol(Type|Name)|entityType|clientSoftware(Name|Version))$/;

function plantedStruct({ fields }: PlanNode): EncodableStruct {
  const members = fields.flatMap((field) => (field.kind === Kind.tags ? [...field.known.values()] : [field]));
  const hasValue = members.some(({ jsonName }) => jsonName === 'value');
  const textOf = (name: string) => (READABLE.test(name) || (hasValue && ['name', 'key'].includes(name)) ? 'readable' : `planted-${name}`);
  return Object.fromEntries(members.map((field) => [field.jsonName, plantedValue(field, textOf(field.jsonName))]));
}

function plantedValue(node: PlanNode, text: string): Value {
  switch (node.kind) {
    case Kind.string:
      return text;
    case Kind.uuid:
      return idOf(text);
    case Kind.bytes:
      return Buffer.from(text).toString('base64');
    case Kind.records:
      return records;
    case Kind.array:
      return [plantedValue(node.element as PlanNode, text)];
    case Kind.struct:
      return plantedStruct(node);
    case Kind.bool:
      return false;
    default:
      return node.holdsErrors ? 0 : 1;
  }
}
