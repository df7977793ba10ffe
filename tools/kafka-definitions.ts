import { readFileSync } from 'node:fs';
import { strFromU8, unzipSync } from 'fflate';
import jsonc from 'jsonc-parser';
import type { FieldDefinition, MessageDefinition } from '../src/protocol/schema/definition.ts';

/** A field as Kafka's JSON files define it. They omit some members, and write defaults with various types. */
interface FieldFile extends Omit<FieldDefinition, 'versions' | 'default' | 'fields'> {
  readonly versions?: string;
  readonly default?: string | number | boolean;
  readonly fields?: readonly FieldFile[];
}
interface MessageFile extends Omit<MessageDefinition, 'flexibleVersions' | 'fields' | 'commonStructs'> {
  readonly flexibleVersions?: string;
  readonly fields?: readonly FieldFile[];
  readonly commonStructs?: readonly { readonly name: string; readonly fields: readonly FieldFile[] }[];
}

/**
 * All message definitions in a Kafka jar, except those of messages that the release dropped (`validVersions` is `none`). The files are JSON
 * with comments, and are parsed as leniently as Kafka parses them: one file in 2.8 has an extra brace.
 */
export function readKafkaDefinitions(jar: string): MessageDefinition[] {
  const files = unzipSync(readFileSync(jar), { filter: ({ name }) => /^common\/(message|metadata)\/\w+\.json$/.test(name) });
  const definitions: MessageDefinition[] = [];
  for (const bytes of Object.values(files)) {
    const { flexibleVersions = 'none', fields = [], commonStructs, ...facts }: MessageFile = jsonc.parse(strFromU8(bytes));
    if (facts.validVersions === 'none') continue;
    const structs = commonStructs?.map((struct) => ({ name: struct.name, fields: struct.fields.map(toField) }));
    definitions.push({ ...facts, flexibleVersions, fields: fields.map(toField), ...(structs && { commonStructs: structs }) });
  }
  return definitions;
}

function toField({ default: byDefault, fields, ...facts }: FieldFile): FieldDefinition {
  // A tagged field may leave out its versions (`FieldSpec.java`).
  const { versions = facts.taggedVersions ?? 'none' } = facts;
  return {
    ...facts,
    versions,
    ...(byDefault !== undefined && { default: String(byDefault) }),
    ...(fields && { fields: fields.map(toField) }),
  };
}
