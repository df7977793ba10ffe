import type { Command } from './arguments/command.ts';
import { readCommandLine } from './arguments/command-line.ts';
import { ExitCode } from './exit-code.ts';
import { print, type Streams } from './io/streams.ts';
import { packageVersion } from './version.ts';

/** The word by which shells ask what may stand in place of the last word. */
const COMPLETION_WORD = '--get-yargs-completions';

/** Runs a command line and returns its exit code, without ending the process. Errors are reported on stderr, not thrown. */
export function execute(args: readonly string[], streams: Streams, beforeRun?: (command: Command) => void): Promise<ExitCode> {
  return dispatch(args, streams, beforeRun).catch((error) => fail(error, streams));
}

/** Reports an error on stderr and returns its exit code. */
export async function fail(error: unknown, streams: Streams): Promise<ExitCode> {
  const { reportFailure } = await import('./failure.ts');
  return reportFailure(error, streams);
}

/** Modules are loaded on demand, so that a run pays only for its own command. */
async function dispatch(args: readonly string[], streams: Streams, beforeRun?: (command: Command) => void): Promise<ExitCode> {
  if (args[0] === COMPLETION_WORD) {
    const { completions } = await import('./arguments/completion.ts');
    print(streams, completions(args.slice(1)));
    return ExitCode.ok;
  }
  const line = readCommandLine(args);
  if (line.asksFor === 'run') {
    const { run } = await line.command.load();
    beforeRun?.(line.command);
    return run(line.parsed, streams);
  }
  if (line.asksFor === 'version') print(streams, `${packageVersion()}\n`);
  else {
    const { shortHelp, wholeHelp } = await import('./arguments/help.ts');
    streams.allowPager();
    print(streams, line.asksFor === 'short help' ? shortHelp(line.command) : wholeHelp(line.command));
  }
  return ExitCode.ok;
}
