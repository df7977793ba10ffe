import { pathExists } from '../base/platform/path-exists.ts';
import { textOfPattern } from './exact-pattern.ts';
import type { SubjectKind } from './subject-kinds.ts';

const SUBJECT_OPTION = /^--(topic|group|client-id|client|resource)(=|$)/;
/** A name that every shell can quote, and that is no option, path or pattern. */
const PLAIN_NAME = /^\w[\w .,:@=+-]*$/;
const IP_ADDRESS = /^(\d+(\.\d+){3}|[\da-f]*:[\da-f]*:[\da-f:.]*)$/i;

/**
 * Spells the arguments of a command for people: `describe --topic orders` becomes `describe topic orders`. The option stays if those words
 * would mean something else, such as a file in the working directory. Other commands are unchanged.
 */
export function withSubjectWords(words: readonly string[]): readonly string[] {
  const [command, option = '', value = '', ...rest] = words;
  if (command !== 'describe' || rest.some((word) => SUBJECT_OPTION.test(word))) return words;

  const subject = subjectOf(option, value);
  return subject === null || subject.some(pathExists) ? words : [command, ...subject, ...rest];
}

function subjectOf(option: string, value: string): [kind: SubjectKind, name: string] | null {
  if (option === '--client') return IP_ADDRESS.test(value) ? ['client', value] : null;
  if (option === '--resource') {
    const idOrAddress = /^broker:([\w[][\w.:[\]-]*)$/.exec(value)?.[1];
    return idOrAddress === undefined ? null : ['broker', idOrAddress];
  }

  const name = textOfPattern(value);
  if (name === null || !PLAIN_NAME.test(name)) return null;
  if (option === '--topic') return ['topic', name];
  if (option === '--group') return ['group', name];
  // After `client`, an IP address means a host.
  return option === '--client-id' && !IP_ADDRESS.test(name) ? ['client', name] : null;
}
