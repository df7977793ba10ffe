import { ExitCode } from './exit-code.ts';
import { plainArguments } from './plain-words.ts';
import { packageVersion } from './version.ts';
import { writeAll } from './write-all.ts';

const STDOUT = 1;

/** Runs a command line and returns its exit code, without ending the process. Errors are reported on stderr, not thrown. */
export function execute(args: readonly string[]): Promise<ExitCode> {
  return dispatch(args).catch(fail);
}

/** Reports an error on stderr and returns its exit code. */
export async function fail(error: unknown): Promise<ExitCode> {
  const { reportFailure } = await import('./failure.ts');
  return reportFailure(error, null);
}

/** Modules are loaded on demand: `--version` needs none, and a plain dissection doesn't need yargs. */
async function dispatch(args: readonly string[]): Promise<ExitCode> {
  if (args.length === 1 && args[0] === '--version') {
    const line = Buffer.from(`${packageVersion()}\n`);
    writeAll(STDOUT, line, 0, line.length);
    return ExitCode.ok;
  }
  const plain = plainArguments(args);
  if (plain !== null) {
    const { dissect } = await import('./commands/dissect.ts');
    return dissect(plain);
  }
  const { runProgram } = await import('./program.ts');
  return runProgram(args);
}
