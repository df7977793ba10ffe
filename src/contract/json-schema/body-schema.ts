import { mayBeSecret } from '../../protocol/decode/secrets.ts';
import type { FieldDefinition, MessageDefinition } from '../../protocol/schema/definition.ts';
import { codedField } from '../../protocol/schema/enums.ts';
import type { JsonSchema } from './json-schema.ts';

const integer: JsonSchema = { type: 'integer' };
const text: JsonSchema = { type: 'string' };
const primitives: Readonly<Record<string, JsonSchema>> = {
  bool: { type: 'boolean' },
  int8: integer,
  int16: integer,
  uint16: integer,
  int32: integer,
  uint32: integer,
  int64: integer,
  float64: { anyOf: [{ type: 'number' }, { enum: ['NaN', 'Infinity', '-Infinity'] }] },
  uuid: text,
  string: text,
  bytes: { type: 'string', contentEncoding: 'base64' },
};

/**
 * The schema of the `…Decoded` members: consumer subscriptions and assignments, and internal records. The members of `data` depend on the
 * type and version.
 */
export const meaningSchema: JsonSchema = { type: 'object', properties: { type: text, version: integer, data: { type: 'object' } } };

type Member = readonly [name: string, schema: JsonSchema];

/**
 * The schema of a message body in all its versions, built from its definition: Kafka's JSON form, plus the members that we add. No member
 * is required, since versions differ and a damaged message may end anywhere. Records fields refer to `recordBatch`.
 */
export function bodySchema(definition: MessageDefinition): JsonSchema {
  return structSchema(definition, definition.fields);
}

function structSchema(message: MessageDefinition, fields: readonly FieldDefinition[]): JsonSchema {
  const properties = Object.fromEntries(fields.flatMap((field) => memberSchemas(message, field)));
  return { type: 'object', properties };
}

function memberSchemas(message: MessageDefinition, field: FieldDefinition): Member[] {
  const name = field.name.charAt(0).toLowerCase() + field.name.slice(1);
  if (field.type === 'records') return recordMembers(name);
  const schema = { ...fieldSchema(message, field), ...(field.about === undefined ? {} : { description: field.about }) };
  return [[name, schema], ...derivedMembers(message, field, name)];
}

function derivedMembers({ name: message, apiKey = -1 }: MessageDefinition, { name: field, type }: FieldDefinition, name: string): Member[] {
  const derived: Member[] = [];
  const nameMember = codedField(message, field, type)?.nameMember ?? null;
  if (nameMember !== null) derived.push([nameMember, text]);
  if (mayBeSecret(apiKey, name)) derived.push([`${name}Redacted`, { const: true }]);
  if (name === 'topicId') derived.push(['topicIdName', text], ['topicIdNameInferred', { const: true }]);
  if (type === 'bytes' && /metadata$|assignment$/i.test(name)) derived.push([`${name}Decoded`, meaningSchema]);
  return derived;
}

/** A records field is printed either as null, or as its size and its batches. */
function recordMembers(name: string): Member[] {
  return [
    [name, { type: 'null' }],
    [`${name}SizeInBytes`, integer],
    ['recordBatches', { type: 'array', items: { $ref: '#/$defs/recordBatch' } }],
    ['partialBatchBytes', integer],
    ['recordsError', text],
  ];
}

function fieldSchema(message: MessageDefinition, field: FieldDefinition): JsonSchema {
  const itemType = field.type.replace(/^\[\]/, '');
  const fields = field.fields ?? message.commonStructs?.find(({ name }) => name === itemType)?.fields ?? [];
  const item = primitives[itemType] ?? structSchema(message, fields);
  const schema: JsonSchema = field.type.startsWith('[]') ? { type: 'array', items: item } : item;
  return field.nullableVersions === undefined ? schema : { ...schema, type: [schema['type'], 'null'].flat() };
}
