import { globRegex } from '../base/text/glob.ts';
import { FilterError } from '../errors.ts';

/** Whether a text matches the filter. */
export type TextTest = (text: string) => boolean;

const REGEX = /^\/(.*)\/([a-z]*)$/s;
const REGEX_FLAGS = /^[imsu]*$/;

/**
 * Parses an option's value: a text, a glob (`*` is any characters, `?` is one), or several of these separated by commas, of which any may
 * match. The value can also be a regular expression (`/^a|b$/i`), which can't be part of a list because it may contain commas.
 */
export function parseTexts(option: string, asked: string): TextTest {
  const [, source, flags = ''] = REGEX.exec(asked) ?? [];
  if (source !== undefined) return regexTest(option, source, flags);
  const tests = asked.split(',').map((part) => textTest(part.trim()));
  return (text) => tests.some((test) => test(text));
}

/** A test for one exact text or one glob. Commas and slashes have no special meaning here. */
export function textTest(asked: string): TextTest {
  if (!/[*?]/.test(asked)) return (text) => text === asked;
  const glob = globRegex(asked);
  return (text) => glob.test(text);
}

function regexTest(option: string, source: string, flags: string): TextTest {
  try {
    if (!REGEX_FLAGS.test(flags)) throw new SyntaxError(`unknown flags ${flags}`);
    const regex = new RegExp(source, flags);
    return (text) => regex.test(text);
  } catch (error) {
    const reason = (error as Error).message.replace(/^Invalid regular expression: /, '');
    throw new FilterError(`${option} /${source}/${flags} is not a valid JavaScript regular expression: ${reason}`);
  }
}
