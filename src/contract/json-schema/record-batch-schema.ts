import { legacyMessage, recordBatch } from '../../protocol/schema/record-batch.ts';
import { bodySchema, meaningSchema } from './body-schema.ts';
import type { JsonSchema } from './json-schema.ts';

const flag: JsonSchema = { type: 'boolean' };
const text: JsonSchema = { type: 'string' };

/** A key, value or header is printed as its length unless `--show-records` is given, and as base64 if it isn't UTF-8. */
const bytesMembers = (name: string) => ({
  [name]: { type: ['string', 'null'] },
  [`${name}Redacted`]: { const: true },
  [`${name}Encoding`]: { const: 'base64' },
});

const record = {
  type: 'object',
  properties: {
    offset: { type: 'integer' },
    timestamp: { type: 'integer' },
    ...bytesMembers('key'),
    ...bytesMembers('value'),
    headers: { type: 'array', items: { type: 'object', properties: { ...bytesMembers('key'), ...bytesMembers('value') } } },
    keyDecoded: meaningSchema,
    valueDecoded: meaningSchema,
  },
};

/** The schema of a record batch, or of a legacy message (magic 0 or 1). */
export function recordBatchSchema(): JsonSchema {
  const { key: _, value: __, ...legacy } = bodySchema(legacyMessage)['properties'] as Readonly<Record<string, JsonSchema>>;
  return {
    type: 'object',
    properties: {
      ...legacy,
      ...(bodySchema(recordBatch)['properties'] as object),
      crcIsValid: flag,
      compression: text,
      timestampType: text,
      isTransactional: flag,
      isControlBatch: flag,
      deleteHorizonMs: { type: ['integer', 'null'] },
      records: { type: 'array', items: record },
      recordsError: text,
    },
  };
}
