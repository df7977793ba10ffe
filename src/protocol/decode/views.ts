import type { Bodies } from '../schema/generated/bodies.ts';
import { Kind, type PlanNode } from '../schema/plan.ts';
import { contentBuffer, float64At, numberAt, textAt, uuidAt } from './content.ts';
import { type Decoded, ENTRY_WORDS } from './decoded.ts';
import { auxAt, bodyEntry, memberEntry, NO_ENTRY, nextAt } from './walk.ts';

export type { Bodies };

/**
 * A view is a typed object that reads a struct from the tape on demand, without copying it. Each struct of a plan gets a class with a
 * getter for each field.
 */
interface View {
  readonly $message: Decoded;
  readonly $entry: number;
}

type Read = (message: Decoded, entry: number) => unknown;

const bodyReaders = new WeakMap<PlanNode, Read>();

/**
 * A view of a message's body; null unless the body was decoded completely. The view borrows the message, and each access reads the tape
 * again. An int64 is a number, exact up to 2^53.
 */
export function viewOf<Name extends keyof Bodies>(message: Decoded | null): Bodies[Name] | null {
  return message === null || message.error !== null ? null : (partialViewOf(message) as Bodies[Name]);
}

/** A body in which any field may be missing. */
export type PartialBody<Body> = Body extends Buffer
  ? Body
  : Body extends (infer Item)[]
    ? PartialBody<Item>[]
    : { [Field in keyof Body]?: PartialBody<Body[Field]> };

/** Like {@link viewOf}, for as much of the body as was decoded. */
export function partialViewOf<Name extends keyof Bodies>(message: Decoded): PartialBody<Bodies[Name]> {
  const { body } = message.plan;
  let read = bodyReaders.get(body);
  if (read === undefined) {
    read = readerOf(body);
    bodyReaders.set(body, read);
  }
  const entry = bodyEntry(message);
  return (entry === NO_ENTRY ? {} : read(message, entry)) as PartialBody<Bodies[Name]>;
}

/** The tape entry of a view, or of one of its fields. */
export function entryOf<Struct extends object>(struct: Struct, field?: keyof Struct & string): number {
  const { $message, $entry } = struct as View;
  return field === undefined ? $entry : memberEntry($message, $entry, field);
}

function readerOf(node: PlanNode): Read {
  switch (node.kind) {
    case Kind.bool:
      return (message, entry) => auxAt(message, entry) !== 0;
    case Kind.int64:
      return numberAt;
    case Kind.float64:
      return float64At;
    case Kind.uuid:
      return uuidAt;
    case Kind.string:
      return textAt;
    case Kind.bytes:
    case Kind.records:
      return (message, entry) => (auxAt(message, entry) < 0 ? null : contentBuffer(message, entry));
    case Kind.array:
      return arrayReader(readerOf(node.element as PlanNode));
    case Kind.struct:
      return structReader(node);
    default:
      return auxAt;
  }
}

function arrayReader(readElement: Read): Read {
  return (message, entry) => {
    if (auxAt(message, entry) < 0) return null;
    const end = nextAt(message, entry);
    // Allocated at its exact length, because the cluster model retains some of these arrays and a grown array has 16 spare slots.
    let count = 0;
    for (let child = entry + ENTRY_WORDS; child < end; child = nextAt(message, child)) count++;
    const elements: unknown[] = new Array(count);
    for (let index = 0, child = entry + ENTRY_WORDS; child < end; child = nextAt(message, child))
      elements[index++] = readElement(message, child);
    return elements;
  };
}

function structReader({ fields }: PlanNode): Read {
  class Struct implements View {
    // `declare` avoids field initializers: V8 leaves its fast path when many classes share one initializer.
    declare readonly $message: Decoded;
    declare readonly $entry: number;

    constructor(message: Decoded, entry: number) {
      this.$message = message;
      this.$entry = entry;
    }
  }
  /** `position` is the field's index in the struct, or null for a tagged field. */
  const define = (field: PlanNode, position: number | null) => {
    const read = readerOf(field);
    Object.defineProperty(Struct.prototype, field.jsonName, {
      get(this: View) {
        const { $message, $entry } = this;
        const entry = position === null ? memberEntry($message, $entry, field.jsonName) : nthChild($message, $entry, position);
        return entry === NO_ENTRY ? undefined : read($message, entry);
      },
    });
  };
  for (const [position, field] of fields.entries()) {
    if (field.kind !== Kind.tags) define(field, position);
    for (const tagged of field.known.values()) define(tagged, null);
  }
  return (message, entry) => (auxAt(message, entry) < 0 ? null : new Struct(message, entry));
}

function nthChild(message: Decoded, struct: number, position: number): number {
  const end = nextAt(message, struct);
  let child = struct + ENTRY_WORDS;
  for (let left = position; left > 0 && child < end; left--) child = nextAt(message, child);
  return child < end ? child : NO_ENTRY;
}
