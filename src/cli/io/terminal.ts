import type { Theme } from '../../output/theme.ts';
import type { Parsed } from '../arguments/command.ts';
import type { colorOptions } from '../arguments/options.ts';
import { colorLevel } from './color.ts';
import type { Streams } from './streams.ts';

/** The theme that the colour options and the terminal ask for. */
export async function createTerminalTheme({ color, noColor }: Parsed<typeof colorOptions>, { terminal }: Streams): Promise<Theme> {
  const [{ Chalk }, { createTheme }] = await Promise.all([import('chalk'), import('../../output/theme.ts')]);
  const choice = noColor ? 'never' : (color ?? 'auto');
  return createTheme(new Chalk({ level: colorLevel(choice, terminal !== null, process.env) }));
}

/** The terminal's width in columns. Null if stdout is not a terminal, or reports a width of 0, as a serial line does. */
export function terminalWidth({ terminal }: Streams): number | null {
  return terminal?.columns || null;
}
