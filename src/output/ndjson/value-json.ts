import { BRACE_CLOSE, BRACE_OPEN, BRACKET_CLOSE, BRACKET_OPEN, COMMA } from '../ascii.ts';
import { type ByteBuffer, type Literal, literal } from '../byte-buffer.ts';
import { appendJsonText } from './json-string.ts';

/** `,"name":` by name. */
const members = new Map<string, Literal>();

/**
 * Appends a value's JSON, safe on a terminal. Unlike `JSON.stringify` it takes bigints. Member names are cached and not escaped:
 * they must be ours or the schema's, never text from a capture.
 */
export function appendJson(out: ByteBuffer, value: unknown): void {
  if (typeof value === 'string') appendJsonText(out, value);
  else if (typeof value === 'bigint' || (typeof value === 'number' && Number.isSafeInteger(value))) out.integer(value);
  else if (typeof value !== 'object' || value === null) out.ascii(JSON.stringify(value));
  else if (Array.isArray(value)) appendArray(out, value);
  else {
    openObject(out, value);
    out.byte(BRACE_CLOSE);
  }
}

/** Appends an object without its closing brace. */
export function openObject(out: ByteBuffer, object: object): void {
  const start = out.length;
  appendMembers(out, object);
  if (out.length === start) out.byte(BRACE_OPEN);
  else out.room(0)[start] = BRACE_OPEN;
}

/** Continues an open object with these members, except the undefined ones. */
export function appendMembers(out: ByteBuffer, object: object | null): void {
  for (const name in object) {
    const value: unknown = object[name as keyof object];
    if (value === undefined) continue;
    out.literal(members.get(name) ?? addMember(name));
    appendJson(out, value);
  }
}

function addMember(name: string): Literal {
  const member = literal(`,"${name}":`);
  members.set(name, member);
  return member;
}

function appendArray(out: ByteBuffer, elements: readonly unknown[]): void {
  out.byte(BRACKET_OPEN);
  for (let i = 0; i < elements.length; i++) {
    if (i > 0) out.byte(COMMA);
    appendJson(out, elements[i]);
  }
  out.byte(BRACKET_CLOSE);
}
