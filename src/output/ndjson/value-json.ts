import type { StructValue, Value } from '../../decode/values.ts';
import { safeText } from '../safe-text.ts';

/** A value's JSON, safe on a terminal. Unlike `JSON.stringify` it takes bigints, which are integers as others are. */
export function valueJson(value: Value): string {
  return safeText(plainJson(value));
}

/** The members of a struct that has some, each after a comma, to continue an open object. */
export function membersJson(members: StructValue): string {
  return `,${valueJson(members).slice(1, -1)}`;
}

function plainJson(value: Value): string {
  if (typeof value === 'bigint') return String(value);
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  if (Array.isArray(value)) return `[${value.map(plainJson).join(',')}]`;
  const members = Object.entries(value).map(([name, member]) => `${JSON.stringify(name)}:${plainJson(member)}`);
  return `{${members.join(',')}}`;
}
