import type { ColorSupportLevel } from 'chalk';

export type ColorChoice = 'always' | 'auto' | 'never';

/**
 * The colour level to use. `auto` means no colour unless stdout is a terminal. It honours NO_COLOR (no-color.org), FORCE_COLOR and TERM as
 * Node does: FORCE_COLOR takes precedence, and `FORCE_COLOR=0` disables colour.
 */
export function colorLevel(choice: ColorChoice, stdoutIsTerminal: boolean, environment: NodeJS.ProcessEnv): ColorSupportLevel {
  const { NO_COLOR, FORCE_COLOR, ...others } = environment;
  if (choice === 'never') return 0;
  if (choice === 'always') return Math.max(1, levelOf(others)) as ColorSupportLevel;
  if (FORCE_COLOR !== undefined) return levelOf({ ...others, FORCE_COLOR });
  return stdoutIsTerminal && !NO_COLOR ? levelOf(others) : 0;
}

/** Node prints a warning if both FORCE_COLOR and NO_COLOR are set, so `environment` must not contain both. */
function levelOf(environment: NodeJS.ProcessEnv): ColorSupportLevel {
  switch (process.getBuiltinModule('node:tty').WriteStream.prototype.getColorDepth(environment)) {
    case 24:
      return 3;
    case 8:
      return 2;
    case 4:
      return 1;
    default:
      return 0;
  }
}
