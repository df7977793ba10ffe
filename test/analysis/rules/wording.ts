import type { RenderedFinding } from '../../../src/analysis/queries/shared/findings/finding-rows.ts';
import { statedNames } from '../../../src/analysis/scope/names.ts';
import type { FindingRow } from '../../../src/contract/rows.ts';
import { parseTexts } from '../../../src/filters/pattern.ts';
import { codeNamed } from '../../../src/protocol/schema/codes.ts';
import { GROUP, TOPIC } from '../../../src/protocol/schema/enums.ts';
import { errorNames } from '../../../src/protocol/schema/error-codes.ts';

const MAX_TITLE_WORDS = 16;
const MAX_SENTENCE_WORDS = 30;

export const wordsOf = ({ title, text }: FindingRow) => `${title} ${text}`;

const countWords = (text: string) => text.split(' ').length;

export function longSentences(text: string): string[] {
  return text.split(/(?<=\.)\s+/).filter((sentence) => countWords(sentence) > MAX_SENTENCE_WORDS);
}

/** A quoted string comes from the capture, so it counts as one word. A full stop at its end may also end our sentence. */
const ownWords = (words: string) =>
  words.replace(/"(?:[^"\\]|\\.)*"( [A-Z])?/g, (quoted: string, next = '') => `NAME${/\." [A-Z]$/.test(quoted) ? '.' : ''}${next}`);

/** A title guesses no cause, and a text at most one, in a sentence that begins with "Probably". */
export function guessingFaults({ title = '', text }: FindingRow): string[] {
  const rest = `${ownWords(title)} ${ownWords(text).replace(/(^|\. )Probably /, '$1')}`;
  return /\b(probably|perhaps|possibly|likely|might|either)\b/i.test(rest) ? [`a guess: ${title}. ${text}`] : [];
}

/** Lists the style violations in a finding's title and text. */
export function wordingFaults(row: FindingRow): string[] {
  const { title = '', text } = row;
  const [ownTitle, ownText] = [ownWords(title), ownWords(text)];
  return [
    ...guessingFaults(row),
    ...(ownTitle === '' || ownTitle.endsWith('.') || countWords(ownTitle) > MAX_TITLE_WORDS ? [`title: ${title}`] : []),
    ...longSentences(ownText).map((sentence) => `too long: ${sentence}`),
    ...(/\.\.|most likely[.,]| {2}|\[object/.test(`${ownTitle} ${ownText}`) ? [`badly joined: ${title} ${text}`] : []),
  ];
}

/**
 * The topics, groups, clients, errors and config keys that a finding mentions in its title or text but does not declare as its subjects. A
 * filter for one of them would miss the finding.
 */
export function unstatedNames({ linked, wording }: RenderedFinding) {
  const names = statedNames(linked.finding);
  return [...wording.title, ...wording.text].filter((part) => {
    if (typeof part === 'string') return false;
    if (part.kind === 'topic') return !names.ofType(TOPIC).has(part.value);
    if (part.kind === 'group') return !names.ofType(GROUP).has(part.value);
    if ('isPattern' in part) return ![...names.clientIds].some((id) => id !== null && parseTexts('--client-id', part.value)(id));
    if (part.kind === 'client') return !part.isPeer && !names.clientIds.has(part.value);
    if (part.kind === 'error') return !names.errorCodes.has(codeNamed(errorNames, part.name));
    return part.kind === 'config' && !names.configKeys.has(part.name);
  });
}
