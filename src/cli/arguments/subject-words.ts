import { existsSync } from 'node:fs';
import { CAPTURE_NAME } from '../../contract/capture-name.ts';
import { SUBJECT_KINDS, type SubjectKind } from '../../wording/subject-kinds.ts';
import { UsageError } from '../usage-error.ts';

/** The subject that the words after `describe` name. `kind` is null for a name alone. */
interface SubjectWords {
  readonly kind: SubjectKind | null;
  readonly name: string;
}

/** What the words after `describe` ask for: one subject, or a list of all of one kind. */
export interface DescribeWords {
  readonly subject?: SubjectWords | undefined;
  readonly listedKind?: SubjectKind | undefined;
}

/** Matches `topic`, `topics`, `topic/orders` and `topic:orders`, but not the remote path `broker:/tmp/dump`. */
const KIND = new RegExp(`^(${SUBJECT_KINDS.join('|')})s?(?:[/:](?![/~])(.*))?$`, 's');
const ARCHIVE_NAME = /\.(?:zip|tar|tgz|gz|zst)$/i;
/** A word with these characters is a path or a pattern of files, unless a kind precedes it. */
const PATH = /[/\\*?]/;

/** Removes the words that name a subject from `words`. `possibleKey` may be the secret key of `--redact`, so it is never a name alone. */
export function takeSubject(words: string[], possibleKey: string | undefined): DescribeWords {
  const kindIndex = words.findIndex((word) => KIND.test(word) && !isMeantAsFile(word));
  if (kindIndex < 0) return takeBareName(words, possibleKey);

  const [kindWord, kindText, joinedName] = KIND.exec(words[kindIndex] as string) as RegExpExecArray;
  const kind = kindText as SubjectKind;
  if (joinedName === '') throw missingNameError(kind, '');
  if (joinedName !== undefined) {
    words.splice(kindIndex, 1);
    return { subject: { kind, name: joinedName } };
  }

  const nextWord = words[kindIndex + 1] ?? '';
  if (nextWord !== '' && !isMeantAsFile(nextWord, words.length > 2)) {
    words.splice(kindIndex, 2);
    return { subject: { kind, name: nextWord } };
  }

  if (kindWord !== `${kind}s`) throw missingNameError(kind, nextWord);
  words.splice(kindIndex, 1);
  return { listedKind: kind };
}

/** `describe orders` */
function takeBareName(words: string[], possibleKey: string | undefined): DescribeWords {
  const [name = ''] = words;
  if (name === possibleKey || !isBareName(name)) return {};

  words.shift();
  return { subject: { kind: null, name } };
}

function missingNameError(kind: SubjectKind, nextWord: string): UsageError {
  const problem = `describe ${kind} needs ${kind === 'broker' ? 'an id' : 'a name'}`;
  if (existsSync(nextWord) && !hasCaptureName(nextWord))
    return new UsageError(`${problem}: ${nextWord} is a file, so write ${kind}/${nextWord}`);
  return new UsageError(`${problem}; describe ${kind}s lists them`);
}

/** With a kind, a word that only looks like a file can be a name, such as `market.cap`. `flows.pcap` is one only if a capture is given too. */
function isMeantAsFile(word: string, hasCapture = false): boolean {
  return word === '-' || existsSync(word) || (hasCaptureName(word) && /\.pcap/i.test(word) && !hasCapture);
}

/** Whether a word is no file, and doesn't look like a path or a capture either. */
export function isBareName(word: string): boolean {
  return word !== '' && word !== '-' && !PATH.test(word) && !hasCaptureName(word) && !existsSync(word);
}

function hasCaptureName(word: string): boolean {
  return CAPTURE_NAME.test(word) || ARCHIVE_NAME.test(word);
}
