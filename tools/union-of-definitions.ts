import type { FieldDefinition, MessageDefinition } from '../src/protocol/schema/definition.ts';
import { hasVersion, parseVersions } from '../src/protocol/schema/versions.ts';

/** The sort key of messages without an API key, which come last. */
const LAST_KEY = 0x7fff;

/** A field, with the message versions in which it has been found so far. */
interface UnionField {
  readonly name: string;
  readonly type: string;
  readonly tag: number | undefined;
  readonly default: FieldDefinition['default'];
  readonly entityType: FieldDefinition['entityType'];
  readonly versions: Set<number>;
  readonly nullable: Set<number>;
  readonly tagged: Set<number>;
  /** The versions in which the field itself is flexible; undefined if the field follows its message in that. */
  readonly flexible: Set<number> | undefined;
}

/** Structs by the name of their type, unique within a message; the body is ''. */
type Structs = Map<string, UnionField[]>;

/** One message in all versions of all releases. */
interface UnionMessage {
  readonly newest: MessageDefinition;
  readonly formerNames: Set<string>;
  readonly versions: Set<number>;
  readonly flexible: Set<number>;
  readonly structs: Structs;
}

/**
 * Merges the definitions of several releases, given newest first. Each version of a message is laid out as in the newest release that has
 * it. So newer field names take precedence, as do the final layouts of versions that older releases had as a preview. Throws if the
 * releases can't be merged into one definition (a gap in a field's versions, or fields in a different order).
 */
export function unionOfDefinitions(releases: readonly (readonly MessageDefinition[])[]): MessageDefinition[] {
  const messages = new Map<string, UnionMessage>();
  for (const definition of releases.flat()) {
    const key = definition.apiKey === undefined ? definition.name : `${definition.type} ${definition.apiKey}`;
    const message = messages.get(key) ?? {
      newest: definition,
      formerNames: new Set<string>(),
      versions: new Set<number>(),
      flexible: new Set<number>(),
      structs: new Map(),
    };
    messages.set(key, message);
    if (definition.name !== message.newest.name) message.formerNames.add(definition.name);
    // Go from the last version down, so that the newest version determines the order of the fields.
    const { first, last } = parseVersions(definition.validVersions);
    for (let version = last; version >= first; version--) addVersion(message, definition, version);
  }
  return [...messages.values()].map(toDefinition).sort(byKeyThenName);
}

function byKeyThenName(a: MessageDefinition, b: MessageDefinition): number {
  return (a.apiKey ?? LAST_KEY) - (b.apiKey ?? LAST_KEY) || (a.name < b.name ? -1 : 1);
}

function addVersion(message: UnionMessage, definition: MessageDefinition, version: number): void {
  if (message.versions.has(version)) return;
  message.versions.add(version);
  if (hasVersion(definition.flexibleVersions, version)) message.flexible.add(version);
  const common = new Map(definition.commonStructs?.map(({ name, fields }) => [name, fields]));
  const done = new Set<string>();
  const addStruct = (name: string, fields: readonly FieldDefinition[]): void => {
    if (done.has(name)) return;
    done.add(name);
    const present = fields.filter((field) => hasVersion(field.versions, version));
    const union = message.structs.get(name) ?? [];
    message.structs.set(name, union);
    mergeFields(union, present, version, `${definition.name} v${version} ${name}`);
    for (const field of present) {
      const type = structOf(field.type);
      const inner = field.fields ?? common.get(type);
      if (inner !== undefined) addStruct(type, inner);
    }
  };
  addStruct('', definition.fields);
}

/** Adds one version's fields to a struct. A new field is inserted after the field that precedes it in this version. */
function mergeFields(union: UnionField[], present: readonly FieldDefinition[], version: number, where: string): void {
  let nextIndex = 0;
  for (const field of present) {
    let index = union.findIndex((known) => isSameField(known, field));
    if (index < 0) {
      index = nextIndex;
      union.splice(index, 0, newField(field));
    }
    if (index < nextIndex) throw new Error(`${where}: ${field.name} stands elsewhere in a newer version`);
    const known = union[index] as UnionField;
    nextIndex = index + 1;
    known.versions.add(version);
    for (const member of ['nullable', 'tagged', 'flexible'] as const) {
      if (hasVersion(field[`${member}Versions`], version)) known[member]?.add(version);
    }
  }
}

function isSameField(known: UnionField, field: FieldDefinition): boolean {
  return (
    known.name === field.name && known.type === field.type && (known.flexible === undefined) === (field.flexibleVersions === undefined)
  );
}

function newField({ name, type, tag, default: byDefault, entityType, flexibleVersions }: FieldDefinition): UnionField {
  const flexible = flexibleVersions === undefined ? undefined : new Set<number>();
  return { name, type, tag, default: byDefault, entityType, versions: new Set(), nullable: new Set(), tagged: new Set(), flexible };
}

function structOf(type: string): string {
  return type.replace(/^\[\]/, '');
}

function toDefinition({ newest, formerNames, versions, flexible, structs }: UnionMessage): MessageDefinition {
  const last = Math.max(...versions);
  const uses = new Map<string, number>();
  for (const { type } of [...structs.values()].flat()) uses.set(structOf(type), (uses.get(structOf(type)) ?? 0) + 1);
  const isCommon = (name: string): boolean => structs.has(name) && (uses.get(name) ?? 0) > 1;
  const toFields = (struct: string): FieldDefinition[] => (structs.get(struct) ?? []).map(toField);
  const toField = (field: UnionField): FieldDefinition => {
    const struct = structOf(field.type);
    return {
      name: field.name,
      type: field.type,
      versions: toRange(field.versions, last),
      ...(field.nullable.size > 0 && { nullableVersions: toRange(field.nullable, last) }),
      ...(field.tagged.size > 0 && { taggedVersions: toRange(field.tagged, last), tag: field.tag as number }),
      ...(field.flexible !== undefined && { flexibleVersions: toRange(field.flexible, last) }),
      ...(field.default !== undefined && { default: field.default }),
      ...(field.entityType !== undefined && { entityType: field.entityType }),
      ...(structs.has(struct) && !isCommon(struct) && { fields: toFields(struct) }),
    };
  };
  const commonStructs = [...structs.keys()].filter(isCommon).map((name) => ({ name, fields: toFields(name) }));
  return {
    ...(newest.apiKey !== undefined && { apiKey: newest.apiKey }),
    type: newest.type,
    name: newest.name,
    ...(formerNames.size > 0 && { formerNames: [...formerNames] }),
    validVersions: toRange(versions, last)
      .replace('+', `-${last}`)
      .replace(/^(\d+)-\1$/, '$1'),
    flexibleVersions: toRange(flexible, last),
    fields: toFields(''),
    ...(commonStructs.length > 0 && { commonStructs }),
  };
}

function toRange(versions: ReadonlySet<number>, last: number): string {
  if (versions.size === 0) return 'none';
  const start = Math.min(...versions);
  const end = Math.max(...versions);
  if (end - start + 1 !== versions.size) throw new Error(`versions with a hole: ${[...versions]}`);
  if (end === last) return `${start}+`;
  return start === end ? `${start}` : `${start}-${end}`;
}
