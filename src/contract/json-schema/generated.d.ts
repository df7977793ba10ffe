import type { JsonSchema } from './json-schema.ts';

/** The schema of each `PrintedRecord`, by its type. The build writes this module, `#record-schemas` (tools/record-schemas.ts). */
export const recordSchemas: Readonly<Record<string, JsonSchema>>;
