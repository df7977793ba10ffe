// A config's value may be a text inside a URL, JSON or XML, which write some ASCII characters as escapes.

/** Percent-encoding, also applied twice or more (RFC 3986, section 2.1), `\uXXXX` (RFC 8259, section 7), and XML's predefined entities. */
const ESCAPE = /(?:%(?:25)*|(?<!\\)\\+u00)([0-7][\da-f])|&(amp|apos|gt|lt|quot);/gi;
const ENTITIES: Readonly<Record<string, string>> = { amp: '&', apos: "'", gt: '>', lt: '<', quot: '"' };

/** The text with one character for each escape. Unlike `decodeURIComponent`, this accepts any text. */
export function unescaped(text: string): string {
  return text.replace(
    ESCAPE,
    (_, hex: string, entity = '') => ENTITIES[entity.toLowerCase()] ?? String.fromCharCode(Number.parseInt(hex, 16)),
  );
}

/** The offset in a text that corresponds to an offset in its {@link unescaped} form. */
export function escapedOffset(text: string, unescapedOffset: number): number {
  let offset = unescapedOffset;
  for (const { 0: sequence, index } of text.matchAll(ESCAPE)) {
    if (index >= offset) break;
    offset += sequence.length - 1;
  }
  return offset;
}
