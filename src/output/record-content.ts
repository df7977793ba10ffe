import type { KeyAndValue } from '../contract/record-row.ts';

/** Control characters other than tab and line breaks. Binary formats such as Avro are often valid UTF-8, but have these. */
const CONTROL = /[^\P{Cc}\t\r\n]/u;

/** The bytes of a key or value; null if it is text, null or not shown. */
export function binaryContent(struct: KeyAndValue, member: 'key' | 'value'): Buffer | null {
  const content = struct[member] ?? '';
  const encoding = member === 'key' ? struct.keyEncoding : struct.valueEncoding;
  if (encoding === 'base64') return Buffer.from(content, 'base64');
  return CONTROL.test(content) ? Buffer.from(content) : null;
}
