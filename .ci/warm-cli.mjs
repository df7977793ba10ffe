// node --import ./.ci/warm-cli.mjs CHECK: where CHECK spawns `node bin/kafka-dissect.js`, a long-lived process runs the command line instead.
// For a small capture, starting Node and compiling cost ten times as much as the dissection. CHECK gets the same bytes and exit code; a
// crash ends the worker and is reported as its exit code or signal, and a hang ends when CHECK kills the child.
import childProcess from 'node:child_process';
import { EventEmitter } from 'node:events';
import { syncBuiltinESMExports } from 'node:module';

const { fork, spawn } = childProcess;
const idle = new Set();

function startWorker() {
  const options = { execArgv: [], serialization: 'advanced', stdio: ['ignore', 'ignore', 'inherit', 'ipc'] };
  const worker = fork(new URL('warm-cli-worker.mjs', import.meta.url), options);
  worker.channel.unref();
  return worker;
}

function runInWorker(args) {
  const [worker = startWorker()] = idle;
  idle.delete(worker);
  const child = Object.assign(new EventEmitter(), { stdout: new EventEmitter(), stderr: new EventEmitter() });
  child.kill = (signal) => worker.kill(signal);
  const close = (code, signal) => child.emit('close', code, signal);
  worker.once('exit', close).ref();
  worker.once('message', ({ code, stdout, stderr }) => {
    worker.off('exit', close).unref();
    idle.add(worker);
    child.stdout.emit('data', stdout);
    child.stderr.emit('data', stderr);
    close(code, null);
  });
  worker.send(args);
  return child;
}

childProcess.spawn = (command, args, options) =>
  args?.[0] === 'bin/kafka-dissect.js' ? runInWorker(args.slice(1)) : spawn(command, args, options);
syncBuiltinESMExports();
