import { Ajv2020 } from 'ajv/dist/2020.js';
import { recordSchema } from '../../src/contract/json-schema/record-schema.ts';

/** Validates the `date-time` format with Date.parse, because the schema allows years of six digits. */
const isDateTime = (text: string) => !Number.isNaN(Date.parse(text));
// With `strictTypes`, ajv rejects a schema for which it would otherwise only log warnings to the schema's users.
export const validate = new Ajv2020({ strictTypes: true, formats: { 'date-time': isDateTime } }).compile(recordSchema());

/** Returns the validation errors of the first NDJSON line that does not match the schema, or null if all lines match. */
export function firstMistake(ndjson: string): string | null {
  for (const line of ndjson.split('\n')) {
    if (line !== '' && !validate(JSON.parse(line))) return `${JSON.stringify(validate.errors?.slice(0, 3))} in ${line.slice(0, 400)}`;
  }
  return null;
}
