import { Ajv2020 } from 'ajv/dist/2020.js';
import { recordSchema } from '../../src/contract/json-schema/record-schema.ts';

/** As the schema writes times: years may have six digits. */
const isDateTime = (text: string) => !Number.isNaN(Date.parse(text));
// With strictTypes ajv refuses what it otherwise warns its users of.
export const validate = new Ajv2020({ strictTypes: true, formats: { 'date-time': isDateTime } }).compile(recordSchema());

/** What is wrong with the first line that isn't as the schema says. */
export function firstMistake(ndjson: string): string | null {
  for (const line of ndjson.split('\n')) {
    if (line !== '' && !validate(JSON.parse(line))) return `${JSON.stringify(validate.errors?.slice(0, 3))} in ${line.slice(0, 400)}`;
  }
  return null;
}
