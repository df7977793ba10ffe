import { safeText } from '../../output/safe-text.ts';
import { commandText } from '../../output/shell.ts';
import type { Inputs } from './inputs.ts';

/** With more captures than this, the suggested command has the placeholder CAPTURE instead of their names. */
const MAX_NAMED_CAPTURES = 3;

/** A command line with the run's captures, key logs and `--redact`, but without the key of `--redact`. */
export function suggestedCommand(words: readonly string[], inputs: Inputs, isRedacted: boolean): string {
  const isNamed = inputs.isInterface || (inputs.canReadAgain && inputs.captureWords.length <= MAX_NAMED_CAPTURES);
  const captures = isNamed ? inputs.words : [...inputs.keyLogs.flatMap((name) => ['--keylog', name]), 'CAPTURE'];
  return safeText(commandText(['kafka-dissect', ...words, ...(isRedacted ? ['--redact'] : []), ...captures]));
}
