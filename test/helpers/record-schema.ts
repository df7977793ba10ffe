import { Ajv2020 } from 'ajv/dist/2020.js';
import { recordSchema } from '../../src/contract/json-schema/record-schema.ts';

/** Validates the `date-time` format with Date.parse, because the schema allows years of six digits. */
const isDateTime = (text: string) => !Number.isNaN(Date.parse(text));
const ajv = new Ajv2020({
  // Rejects a schema for which ajv would otherwise only log warnings to the schema's users.
  strictTypes: true,
  formats: { 'date-time': isDateTime },
  // Optimizing the generated code takes seconds for a schema of this size, and changes no result.
  code: { optimize: false },
});
export const validate = ajv.compile(recordSchema());

/** Returns the validation errors of the first NDJSON line that does not match the schema, or null if all lines match. */
export function firstMistake(ndjson: string): string | null {
  for (const line of ndjson.split('\n')) {
    if (line !== '' && !validate(JSON.parse(line))) return `${JSON.stringify(validate.errors?.slice(0, 3))} in ${line.slice(0, 400)}`;
  }
  return null;
}
