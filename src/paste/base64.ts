import { countLines, errorAt, hasEllipsisAt, type Paste } from './paste.ts';

/** A frame begins with a zero byte, so its base64 begins with `A` and a letter near `A`. In hex it would begin with `0`. */
const WHOLE_TEXT = /^"?A[A-F][\w+/\n-]{10,}={0,2}"?$/;
/** A line break with the indentation after it, or the space that `echo $VARIABLE` puts after a full line of 64 or 76 characters. */
const LINE_BREAK = /\n +| (?<=(?:^| )(?:[\w+/]{64}|[\w+/]{76}) )/g;
/** Base64 inside other text. Encoders wrap at 64 or 76 characters, so a long word may continue on a line that has nothing else. */
const WORD = /(?<![\w+/-])A[A-F][\w+/-]{10,}(?:(?<=[\w+/-]{60})[\n\u2028] *[\w+/-]+(?==*$))*={0,2}/gm;
/** Kafka prints UUIDs in base64, and its reserved ones, such as the zero topic id, would look like the start of a frame. */
const RESERVED_UUID = /^A{21}.$/;
/**
 * Sizes, versions and lengths put at least `MIN_ZEROS` zero bytes into the first `HEAD_BYTES` of a frame. Words and random ids have one.
 */
const HEAD_BYTES = 12;
const MIN_ZEROS = 3;

/** Reads base64, alone or inside a sentence or log line, as Go and Jackson write bytes in JSON. Null if the text has none. */
export function readBase64(text: string): Paste | null {
  if (WHOLE_TEXT.test(text.trim().replaceAll(LINE_BREAK, '\n')))
    return { form: 'base64', pieces: [Buffer.from(text, 'base64')], shortened: new Set(), lines: countLines(text) };
  const words = [...text.matchAll(WORD)].filter(([word]) => !RESERVED_UUID.test(word) && /[^\dA-F]/.test(word) && beginsLikeFrame(word));
  if (words.length === 0) return null;

  const shortened = new Set<Uint8Array>();
  const pieces = words.map(({ 0: word, index }) => {
    const bytes = Buffer.from(word, 'base64');
    if (hasEllipsisAt(text, index + word.length)) shortened.add(bytes);
    else if (word.replaceAll(/[\s=]/g, '').length % 4 === 1) throw errorAt(text, index, 'this base64 has a character too many or too few');
    return bytes;
  });
  return { form: 'base64', pieces, shortened, lines: words.reduce((sum, [word]) => sum + countLines(word), 0) };
}

function beginsLikeFrame(word: string): boolean {
  const head = Buffer.from(word, 'base64').subarray(0, HEAD_BYTES);
  return head.filter((byte) => byte === 0).length >= MIN_ZEROS;
}
