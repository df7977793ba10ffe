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

/** The text for which {@link exactPattern} gives this pattern; null if there is none. */
export function textOfPattern(pattern: string): string | null {
  const body = /^\/\^(.*)\$\/$/.exec(pattern)?.[1] ?? pattern;
  const text = body.replace(
    /\\u([\da-f]{4})|\\(.)/g,
    (_, hex: string, unit?: string) => unit ?? String.fromCharCode(Number.parseInt(hex, 16)),
  );
  return exactPattern(text) === pattern ? text : null;
}

function escapeUnit(unit: string): string {
  return '.+/'.includes(unit) ? `\\${unit}` : `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
}
