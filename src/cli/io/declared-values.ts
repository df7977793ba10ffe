import { configKeys } from '../../protocol/schema/config-keys.ts';
import { beginningOf } from './file-beginning.ts';
import { inputNamed } from './paths.ts';

export const DECLARED_VALUES_HINT =
  'diff compares only captures. For a file of declared values, see "Comparing with declared values" in docs/jq.md, which is in the folder kafka-dissect below `npm root -g`';

const SEARCHED_BYTES = 64 * 1024;
const WORD = /[a-z.]+/g;

/** Whether an input is a text file that names one of Kafka's configs, in whatever syntax. */
export function hasDeclaredValues(name: string): boolean {
  if (inputNamed(name).kind !== 'file') return false;

  const words = beginningText(name)?.match(WORD) ?? [];
  return words.some((word) => configKeys().has(word));
}

/** Null for a binary file, and for one that can't be read, which has an error message of its own. */
function beginningText(path: string): string | null {
  try {
    const bytes = beginningOf(path, SEARCHED_BYTES);
    return bytes.includes(0) ? null : bytes.toString();
  } catch {
    return null;
  }
}
