/**
 * The argument of a filter that matches this text and no other. It can't be taken for an option, and has no character of the text that means
 * anything to a shell: those are written as `\u003b`.
 */
export function exactPattern(text: string): string {
  if (/^\w[\w.@=+-]*$/.test(text)) return text;
  return `/^${text.replace(/[^\w@=-]/g, escapeUnit)}$/`;
}

function escapeUnit(unit: string): string {
  return '.+/'.includes(unit) ? `\\${unit}` : `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
}
