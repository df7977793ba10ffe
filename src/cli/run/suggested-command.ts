import { suggestedPath } from '../../contract/capture-name.ts';
import { safeText } from '../../output/safe-text.ts';
import { commandText } from '../../output/shell.ts';
import type { Inputs } from './inputs.ts';

/** With more captures than this, the suggested command has the placeholder CAPTURE instead of their names. */
const MAX_NAMED_CAPTURES = 3;

/** A command line with the run's captures, key logs and `--redact`, but without the key of `--redact`. */
export function suggestedCommand(words: readonly string[], inputs: Inputs, isRedacted: boolean): string {
  const isNamed = inputs.isInterface || (inputs.canReadAgain && inputs.captureWords.length <= MAX_NAMED_CAPTURES);
  return safeText(commandText(['kafka-dissect', ...words, ...inputWords(inputs, { isNamed, isRedacted })]));
}

/** The end of a suggested command: `--redact`, the key logs, and the captures or a placeholder for them. */
export function inputWords(inputs: Inputs, { isNamed, isRedacted }: { readonly isNamed: boolean; readonly isRedacted: boolean }): string[] {
  // An argument may itself be a folder.
  const hidesCaptures = isRedacted && inputs.captureWords.some((word) => !inputs.names.includes(word));
  const words = isNamed && !hidesCaptures ? inputs.words : [...inputs.keyLogs.flatMap((name) => ['--keylog', name]), 'CAPTURE'];
  return [...(isRedacted ? ['--redact'] : []), ...words.map((word) => suggestedPath(word, isRedacted))];
}
