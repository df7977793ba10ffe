import { type ChildProcess, spawn } from 'node:child_process';
import { IS_WINDOWS } from '../../base/platform/is-windows.ts';

/** Waits until its standard input is closed, and then kills the process group in `$1`. */
const WATCHER_SCRIPT = 'read _; kill -s KILL -- "-$1"';

/**
 * Kills a detached child when this process ends, however it ends. No JavaScript runs after SIGKILL, a second Ctrl-C or a lack of memory,
 * so a shell watches a pipe that the kernel closes then. On Windows, a job object does the same (libuv, src/win/process.c).
 */
export function killOnExit(child: ChildProcess): void {
  if (child.pid === undefined) return;
  process.once('exit', () => child.kill());
  if (IS_WINDOWS) return;

  const watcher = spawn('/bin/sh', ['-c', WATCHER_SCRIPT, 'sh', `${child.pid}`], { stdio: ['pipe', 'ignore', 'ignore'], detached: true });
  // A minimal container may have no shell.
  watcher.on('error', () => {});
  // The child's process id may be reused.
  child.once('exit', () => watcher.kill('SIGKILL'));
}
