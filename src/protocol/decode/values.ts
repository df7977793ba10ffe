import { codeName } from '../schema/enums.ts';
import { Kind } from '../schema/plan.ts';
import { contentBuffer, contentBytes, float64At, integerAt, redactedText, textAt, uuidAt, varlongAt } from './content.ts';
import type { Decoded } from './decoded.ts';
import { auxAt, bodyEntry, childEntries, NO_ENTRY, nodeAt } from './walk.ts';

/** A field's value in the form of Kafka's JSON converters. An int64 beyond ±2^53 is a bigint. */
export type Value = null | boolean | number | bigint | string | Value[] | StructValue;
/** A struct: its members by name, in wire order. */
export interface StructValue {
  [member: string]: Value;
}

/** A set of tape indexes; null if it is empty. */
type Entries = ReadonlySet<number> | null;
/** Returns extra JSON members that explain a tape entry, such as the name for a topic id; null if there are none. */
export type DerivedMembers = (decoded: Decoded, index: number) => StructValue | null;

/** The options of {@link bodyValue}. */
interface BodyOptions {
  readonly hidden: Entries;
  readonly leftOut: Entries;
  readonly derived: DerivedMembers | null;
}

/**
 * The body as plain objects, with the names and values of Kafka's JSON converters, and an extra member with the name of each code. Fields
 * that weren't decoded are absent; the result is null if none of the body was decoded.
 *
 * The entries in `hidden` (from `secretEntries`) are redacted, and the array elements in `leftOut` are omitted. `derived` supplies extra
 * members that depend on context.
 */
export function bodyValue(
  decoded: Decoded,
  hidden: Entries,
  leftOut: Entries = null,
  derived: DerivedMembers | null = null,
): StructValue | null {
  const index = bodyEntry(decoded);
  return index === NO_ENTRY ? null : structValue(decoded, index, { hidden, leftOut, derived });
}

function structValue(decoded: Decoded, index: number, options: BodyOptions): StructValue {
  const value: StructValue = {};
  for (const child of childEntries(decoded, index)) {
    if (nodeAt(decoded, child).kind !== Kind.tags) setMember(value, decoded, child, options);
    else for (const field of knownTagEntries(decoded, child)) setMember(value, decoded, field, options);
  }
  return value;
}

function* knownTagEntries(decoded: Decoded, tags: number): Generator<number> {
  for (const tag of childEntries(decoded, tags)) yield* childEntries(decoded, tag);
}

function setMember(value: StructValue, decoded: Decoded, index: number, options: BodyOptions): void {
  const node = nodeAt(decoded, index);
  const { jsonName } = node;
  if (options.hidden?.has(index)) {
    value[jsonName] = redactedText(contentBytes(decoded, index));
    value[`${jsonName}Redacted`] = true;
    return;
  }
  // Kafka's converters print only the size of a records field.
  if (node.kind === Kind.records && auxAt(decoded, index) >= 0) {
    value[`${jsonName}SizeInBytes`] = contentBytes(decoded, index);
  } else {
    value[jsonName] = entryValue(decoded, index, options);
    if (node.nameMember !== null && node.names !== null) {
      // The only coded int64 is the ListOffsets timestamp, where most values are real times and get no name.
      const name = node.kind === Kind.int64 ? node.names.get(Number(value[jsonName])) : codeName(node.names, auxAt(decoded, index));
      if (name !== undefined) value[node.nameMember] = name;
    }
  }
  if (options.derived !== null && decoded.plan.hasContext) Object.assign(value, options.derived(decoded, index));
}

function entryValue(decoded: Decoded, index: number, options: BodyOptions): Value {
  const { kind } = nodeAt(decoded, index);
  const aux = auxAt(decoded, index);
  switch (kind) {
    case Kind.bool:
      return aux !== 0;
    case Kind.int8:
    case Kind.int16:
    case Kind.uint16:
    case Kind.int32:
      return aux;
    case Kind.uint32:
      return aux >>> 0;
    case Kind.int64:
      return integerAt(decoded, index);
    case Kind.varlong:
      return varlongAt(decoded, index);
    case Kind.float64:
      return finite(float64At(decoded, index));
    case Kind.uuid:
      return uuidAt(decoded, index);
    case Kind.string:
      return textAt(decoded, index);
    case Kind.bytes:
    case Kind.records:
      return aux < 0 ? null : contentBuffer(decoded, index).toString('base64');
    case Kind.array:
      return aux < 0 ? null : elements(decoded, index, options.leftOut).map((child) => entryValue(decoded, child, options));
    case Kind.struct:
      return aux < 0 ? null : structValue(decoded, index, options);
    default:
      return auxAt(decoded, index);
  }
}

function elements(decoded: Decoded, array: number, leftOut: Entries): number[] {
  const children = [...childEntries(decoded, array)];
  return leftOut === null ? children : children.filter((child) => !leftOut.has(child));
}

/** JSON has no NaN or Infinity, so Kafka's converters write them as strings. */
function finite(value: number): number | string {
  return Number.isFinite(value) ? value : String(value);
}
