import { countLines, errorAt, type Paste } from './paste.ts';

/** A frame begins with a zero byte, which is `A` and one of `A` to `P`; in hex it is `0`. */
const WHOLE_TEXT = /^"?A[A-F][\w+/\n-]{10,}={0,2}"?$/;
/** A word in other text. Encoders wrap at 64 or 76 characters, so after such a line it goes on in a line that has nothing else. */
const WORD = /(?<![\w+/-])A[A-F][\w+/-]{10,}(?:(?<=[\w+/-]{60})[\n\u2028] *[\w+/-]+(?==*$))*={0,2}/gm;
/** Kafka prints its reserved UUIDs, such as that of no topic, in base64. */
const RESERVED_UUID = /^A{21}.$/;
/** Sizes, versions and lengths leave at least so many zero bytes at the start of a frame; words and random ids have one. */
const [HEAD_BYTES, MIN_ZEROS] = [12, 3];

/** Base64 alone, or in a sentence or a log, as Go and Jackson write bytes in JSON. Null where the text has none. */
export function readBase64(text: string): Paste | null {
  if (WHOLE_TEXT.test(text.trim())) return { form: 'base64', pieces: [Buffer.from(text, 'base64')], lines: countLines(text) };
  const words = [...text.matchAll(WORD)].filter(([word]) => !RESERVED_UUID.test(word) && /[^\dA-F]/.test(word) && beginsLikeFrame(word));
  if (words.length === 0) return null;
  const pieces = words.map(({ 0: word, index }) => {
    if (word.replaceAll(/[\s=]/g, '').length % 4 === 1) throw errorAt(text, index, 'this base64 has a character too many or too few');
    return Buffer.from(word, 'base64');
  });
  return { form: 'base64', pieces, lines: words.reduce((sum, [word]) => sum + countLines(word), 0) };
}

function beginsLikeFrame(word: string): boolean {
  const head = Buffer.from(word, 'base64').subarray(0, HEAD_BYTES);
  return head.filter((byte) => byte === 0).length >= MIN_ZEROS;
}
