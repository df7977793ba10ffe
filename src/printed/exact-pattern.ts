/** The argument of a filter that matches this text and no other, in printable ASCII that can't be taken for an option. */
export function exactPattern(text: string): string {
  if (/^\w[\w.@=+-]*$/.test(text)) return text;
  const escaped = text.replace(/[\\^$.*+?()[\]{}|/]/g, '\\$&');
  return `/^${escaped.replace(/[^!-~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)}$/`;
}
