import { Ajv2020, type ValidateFunction } from 'ajv/dist/2020.js';
import type { JsonSchema } from '../../src/contract/json-schema/json-schema.ts';
import { recordSchema } from '../../src/contract/json-schema/record-schema.ts';

/** Validates the `date-time` format with Date.parse, because the schema allows years of six digits. */
const isDateTime = (text: string) => !Number.isNaN(Date.parse(text));

export function compile(schema: JsonSchema): ValidateFunction {
  return new Ajv2020({
    // Rejects a schema for which ajv would otherwise only log warnings to the schema's users.
    strictTypes: true,
    formats: { 'date-time': isDateTime },
    // Optimizing the generated code takes seconds for a schema of this size, and changes no result.
    code: { optimize: false },
  }).compile(schema);
}

/** The published schema, changed to refuse the members that it doesn't describe. Today's output must fit it. */
export function closedSchema(): JsonSchema {
  return JSON.parse(JSON.stringify(recordSchema()), (key, value) => {
    // `if` and `then` name only the members that tie an exchange's bodies to its API.
    const listsAllMembers = value?.properties !== undefined && key !== 'if' && key !== 'then';
    return listsAllMembers ? { additionalProperties: false, ...value } : value;
  });
}

export const validate = compile(closedSchema());

/** Returns the validation errors of the first NDJSON line that does not match the schema, or null if all lines match. */
export function firstMistake(ndjson: string, isValid = validate): string | null {
  for (const line of ndjson.split('\n')) {
    if (line !== '' && !isValid(JSON.parse(line))) return `${JSON.stringify(isValid.errors?.slice(0, 3))} in ${line.slice(0, 400)}`;
  }
  return null;
}
