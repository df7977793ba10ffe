/** Findings print names in quotation marks, which are copied with them, often with the next punctuation mark. */
const QUOTATION_MARKS = /^["'“”‘’„]+|["'“”‘’]+[.,:;]?$/g;
/** Rows print a config with the meaning of its value, and often a comma: `retention.ms=3600000 (1 hour),`. */
const MEANING = /(?<=(?:=|\s=\s+)\S+)\s+\([^)]*\)?/g;
/**
 * A value in quotation marks may have spaces. Kafka's clients log their configs as `key = value`. With a space only after the sign,
 * as in `retention.ms= orders`, the value is empty.
 */
const WORD = /[^\s=]+(?:=|\s+=\s*)(?:["“][^"”]*["”])?\S*|\S+/g;

/** The words of a search, in lower case and without quotation marks. A config with its value is the one word `key=value`. */
export function searchWords(search: string): string[] {
  const words = search.toLowerCase().replace(MEANING, '').match(WORD) ?? [];
  return words.map(plainWord).filter(Boolean);
}

function plainWord(word: string): string {
  const separator = word.indexOf('=');
  if (separator < 0) return word.replace(QUOTATION_MARKS, '');

  const value = word
    .slice(separator + 1)
    .trim()
    .replace(/,$/, '');
  return `${plainWord(word.slice(0, separator).trim())}=${value.replace(QUOTATION_MARKS, '')}`;
}

/** Whether a word of a search is `key=value`, or `key=` for any value. */
export function isSetting(word: string): boolean {
  return word.includes('=');
}

/** Tests whether a text has all the words of a search. */
export function matcher(search: string): (text: string) => boolean {
  const words = searchWords(search);
  return (text) => {
    const lowerCase = text.toLowerCase();
    return words.every((word) => lowerCase.includes(word));
  };
}
