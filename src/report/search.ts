/** Findings print names in quotation marks, which are copied with them, often with the next punctuation mark. */
const QUOTATION_MARKS = /^["'“”‘’„]+|["'“”‘’]+[.,:;]?$/g;

/** The words of a search, in lower case and without quotation marks. */
export function searchWords(search: string): string[] {
  const words = search.toLowerCase().split(/\s+/);
  return words.map((word) => word.replace(QUOTATION_MARKS, '')).filter(Boolean);
}

/** Tests whether a text has all the words of a search. */
export function matcher(search: string): (text: string) => boolean {
  const words = searchWords(search);
  return (text) => {
    const lowerCase = text.toLowerCase();
    return words.every((word) => lowerCase.includes(word));
  };
}
