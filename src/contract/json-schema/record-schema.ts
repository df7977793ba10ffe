// This folder builds the JSON Schema of the NDJSON output. The schemas of the records in `printed-record.ts` are generated from their types
// at build time. `body-schema.ts` and `record-batch-schema.ts` derive those of Kafka's messages from their definitions.

import { recordSchemas } from '#record-schemas';
import type { MessageDefinition } from '../../protocol/schema/definition.ts';
import { describeConfigsRequest, describeConfigsResponse } from '../../protocol/schema/describe-configs.ts';
import { messages } from '../../protocol/schema/generated/messages.ts';
import { SCHEMA_VERSION } from '../records.ts';
import { bodySchema } from './body-schema.ts';
import type { JsonSchema } from './json-schema.ts';
import { recordBatchSchema } from './record-batch-schema.ts';

/**
 * The JSON Schema (draft 2020-12) of every record that any command prints as a line of NDJSON. The member `type` distinguishes them.
 * `$defs` has the bodies of each API by name: `alterConfigsRequest`, `alterConfigsResponse`. Members that it doesn't list are allowed, so
 * that stored lines stay valid when a member is removed.
 */
export function recordSchema(): JsonSchema {
  const definitions = bodyDefinitions();
  return {
    $schema: 'https://json-schema.org/draft/2020-12/schema',
    $id: `urn:kafka-dissect:records:${SCHEMA_VERSION}`,
    title: 'Records of kafka-dissect',
    description: 'One line of NDJSON is one of these, told apart by its type',
    oneOf: Object.keys(recordSchemas).map((type) => ({ $ref: `#/$defs/${type}` })),
    $defs: {
      ...recordSchemas,
      bodies: { description: 'Which bodies an API has', allOf: definitions.filter(({ type }) => type === 'request').map(bodiesOfApi) },
      ...Object.fromEntries(definitions.map((definition) => [memberName(definition.name), bodySchema(definition)])),
      recordBatch: recordBatchSchema(),
    },
  };
}

/** All request and response definitions. For DescribeConfigs it uses those that have Kafka's description of each field. */
function bodyDefinitions(): MessageDefinition[] {
  const all = messages.filter(({ type }) => type === 'request' || type === 'response');
  const described = [describeConfigsRequest, describeConfigsResponse];
  return all.map((definition) => described.find(({ name }) => name === definition.name) ?? definition);
}

function bodiesOfApi({ apiKey, name }: MessageDefinition): JsonSchema {
  const request = memberName(name);
  const body = (definition: string) => ({ anyOf: [{ $ref: `#/$defs/${definition}` }, { type: 'null' }] });
  return {
    if: { type: 'object', properties: { apiKey: { const: apiKey } } },
    // biome-ignore lint/suspicious/noThenProperty: a keyword of JSON Schema
    then: { type: 'object', properties: { request: body(request), response: body(request.replace(/Request$/, 'Response')) } },
  };
}

function memberName(name: string): string {
  return name.charAt(0).toLowerCase() + name.slice(1);
}
