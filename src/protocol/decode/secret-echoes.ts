import { contentBuffer, contentBytes } from './content.ts';
import { type Decoded, ENTRY_WORDS } from './decoded.ts';
import { isKnownKey } from './doubtful-fields.ts';
import { configApis, secretEntries } from './secrets.ts';
import { nodeAt } from './walk.ts';

/** Matches the words of a JAAS config, a list or a sentence. */
const WORD = /[^ \t\r\n"'`=,;:()[\]{}<>]+/g;
/** Shorter parts of a secret would match ordinary text. */
const MIN_PART_BYTES = 4;
/** Searching for a whole secret costs a pass over each error message, so secrets beyond this number are only masked word by word. */
const MAX_WHOLE_SECRETS = 64;
/** Each search is a pass over the request, so further words are masked without one. */
const MAX_SEARCHED_WORDS = 256;
const MASK = 0x2a;

/**
 * Overwrites with asterisks, in the response's bytes, any secret of the request that an error message repeats. Kafka quotes either the
 * whole value (`ConfigException`) or the word at which parsing failed (`JaasConfig`). Lengths don't change, so the tape stays valid.
 * Returns whether anything was masked.
 */
export function maskEchoedSecrets(request: Decoded, response: Decoded): boolean {
  if (!configApis.has(request.plan.apiKey)) return false;

  const original = request.masking?.original ?? request;
  const entries = secretEntries(original, false);
  if (entries === null && original === request) return false;

  const mayBeMisreadSecret = original === request ? () => false : wordSearchIn(original);
  const secrets = [...new Set(Array.from(entries ?? [], (entry) => contentBuffer(original, entry).toString('latin1').trim()))];
  const isLong = (text: string) => text.length >= MIN_PART_BYTES;
  const wholes = secrets.filter(isLong).slice(0, MAX_WHOLE_SECRETS);
  const words = new Set([...secrets, ...secrets.flatMap((secret) => secret.match(WORD) ?? []).filter(isLong)]);
  let isChanged = false;
  for (let index = 0; index < response.tapeLength; index += ENTRY_WORDS) {
    if (nodeAt(response, index).jsonName !== 'errorMessage' || contentBytes(response, index) === 0) continue;
    const bytes = contentBuffer(response, index);
    const text = bytes.toString('latin1');
    for (const secret of wholes) {
      for (let at = text.indexOf(secret); at >= 0; at = text.indexOf(secret, at + secret.length)) bytes.fill(MASK, at, at + secret.length);
    }
    for (const { 0: word, index: at } of text.matchAll(WORD)) {
      const bare = word.replace(/\.$/, '');
      if (words.has(word) || words.has(bare) || mayBeMisreadSecret(bare)) bytes.fill(MASK, at, at + word.length);
    }
    isChanged ||= bytes.toString('latin1') !== text;
  }
  return isChanged;
}

/** The secrets of a misread request may be anywhere in it, so each word that it contains counts as one, except for known keys. */
function wordSearchIn({ bytes, origin, length }: Decoded): (word: string) => boolean {
  const frame = Buffer.from(bytes.buffer, bytes.byteOffset + origin, length);
  let searchesLeft = MAX_SEARCHED_WORDS;
  return (word) => word.length >= MIN_PART_BYTES && !isKnownKey(word) && (searchesLeft-- <= 0 || frame.includes(word, 0, 'latin1'));
}
