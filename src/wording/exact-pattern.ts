import { fixedPartsOf } from './variable-parts.ts';

/**
 * A filter argument that matches exactly this text. It can't be mistaken for an option, and characters of the text that are special to a
 * shell are escaped, as in `\u003b`. For a folded client id, such as `web-<uuid>`, it matches the ids that were folded.
 */
export function exactPattern(text: string): string {
  if (/^\w[\w.@=+-]*$/.test(text)) return text;
  const parts = fixedPartsOf(text).map((part) => part.replace(/[^\w@=-]/g, escapeUnit));
  return `/^${parts.join('.+')}$/`;
}

function escapeUnit(unit: string): string {
  return '.+/'.includes(unit) ? `\\${unit}` : `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
}
