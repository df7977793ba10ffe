import { runScript } from './run-cli.ts';

/**
 * Runs a bash command line on a pseudo-terminal, using util-linux's `script`, and returns the terminal output. The command line can call
 * the command as `kafka_dissect`.
 */
export async function onTerminal(command: string, environment: NodeJS.ProcessEnv = {}, columns = 100, cwd?: string): Promise<string> {
  const settings = { TERM: 'xterm-256color', SHELL: '/bin/bash', LINE: `stty cols ${columns}; ${command}`, ...environment };
  const { stdout } = await runScript(`export -f kafka_dissect; script -qec "$LINE" /dev/null < /dev/null`, settings, cwd);
  return stdout.replaceAll('\r\n', '\n');
}
