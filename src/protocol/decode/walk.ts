import { Kind, type PlanNode } from '../schema/plan.ts';
import type { Role } from '../schema/roles.ts';
import { type Decoded, ENTRY_WORDS, Word } from './decoded.ts';

/** Returned for an entry that isn't on the tape: this version lacks the field, or decoding stopped before it. */
export const NO_ENTRY = -1;

/** The plan node of the tape entry at `index`. */
export function nodeAt(decoded: Decoded, index: number): PlanNode {
  return decoded.plan.nodes[decoded.tape[index + Word.node] as number] as PlanNode;
}

/** The `aux` word of the entry at `index`. */
export function auxAt(decoded: Decoded, index: number): number {
  return decoded.tape[index + Word.aux] as number;
}

/** Index of the entry after the one at `index` and all its children. */
export function nextAt(decoded: Decoded, index: number): number {
  return decoded.tape[index + Word.next] as number;
}

/** Whether the entry at `index` is a tagged field that is not in the schema. Only one that is has a child. */
export function isUnknownTag(decoded: Decoded, index: number): boolean {
  return nodeAt(decoded, index).kind === Kind.tag && nextAt(decoded, index) === index + ENTRY_WORDS;
}

/** Whether an entry is an unknown tagged field that may be the result of misreading. Newer versions do add them to the header (KIP-1313). */
export function isUnexpectedTag(decoded: Decoded, index: number): boolean {
  return isUnknownTag(decoded, index) && !(decoded.plan.isForNewerVersion && index < nextAt(decoded, headerEntry(decoded)));
}

/** Where the entry at `index` lies in the message's `bytes`. */
export function byteRangeOf({ origin, tape }: Decoded, index: number): [start: number, end: number] {
  return [origin + (tape[index + Word.start] ?? 0), origin + (tape[index + Word.end] ?? 0)];
}

/** Index of the header's entry, or {@link NO_ENTRY}. */
export function headerEntry(decoded: Decoded): number {
  return sectionEntry(decoded, decoded.plan.header);
}

/** Index of the body's entry, or {@link NO_ENTRY}. */
export function bodyEntry(decoded: Decoded): number {
  return sectionEntry(decoded, decoded.plan.body);
}

function sectionEntry(decoded: Decoded, section: PlanNode): number {
  const { tape, tapeLength } = decoded;
  for (let index = ENTRY_WORDS; index < tapeLength; index = tape[index + Word.next] as number) {
    if (tape[index + Word.node] === section.id) return index;
  }
  return NO_ENTRY;
}

/** Index of a struct's field, tagged or not, by its JSON name, or {@link NO_ENTRY}. `index` may itself be {@link NO_ENTRY}. */
export function memberEntry(decoded: Decoded, index: number, jsonName: string): number {
  if (index === NO_ENTRY) return NO_ENTRY;
  const until = nextAt(decoded, index);
  for (let child = index + ENTRY_WORDS; child < until; child = nextAt(decoded, child)) {
    const node = nodeAt(decoded, child);
    if (node.kind === Kind.tags) return taggedEntry(decoded, child, jsonName);
    if (node.jsonName === jsonName) return child;
  }
  return NO_ENTRY;
}

/** Index of a struct's first field with this role, or {@link NO_ENTRY}. */
export function roleEntry(decoded: Decoded, index: number, role: Role): number {
  const until = nextAt(decoded, index);
  for (let child = index + ENTRY_WORDS; child < until; child = nextAt(decoded, child))
    if (nodeAt(decoded, child).role === role) return child;
  return NO_ENTRY;
}

function taggedEntry(decoded: Decoded, tags: number, jsonName: string): number {
  const until = nextAt(decoded, tags);
  for (let tag = tags + ENTRY_WORDS; tag < until; tag = nextAt(decoded, tag)) {
    const field = tag + ENTRY_WORDS;
    if (field < nextAt(decoded, tag) && nodeAt(decoded, field).jsonName === jsonName) return field;
  }
  return NO_ENTRY;
}

/** Indexes of the children of the entry at `index`, in wire order; none for {@link NO_ENTRY}. */
export function* childEntries(decoded: Decoded, index: number): Generator<number> {
  if (index === NO_ENTRY) return;
  const until = nextAt(decoded, index);
  for (let child = index + ENTRY_WORDS; child < until; child = nextAt(decoded, child)) yield child;
}

/** The tape entries of the fields with one of these names, at any depth below an entry. */
export function* fieldsNamed(message: Decoded, entry: number, names: readonly string[]): Generator<number> {
  if (entry === NO_ENTRY || names.length === 0) return;
  for (let field = entry + ENTRY_WORDS; field < nextAt(message, entry); field += ENTRY_WORDS)
    if (names.includes(nodeAt(message, field).jsonName)) yield field;
}
