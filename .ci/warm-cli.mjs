// node --import ./.ci/warm-cli.mjs CHECK: where CHECK spawns `node bin/kafka-dissect.js`, one long-lived thread runs the command line.
// For a small capture, starting Node and compiling cost ten times as much as the dissection. CHECK gets the same bytes and exit code.
// A run that hangs or crashes the thread is reported as killed.
import childProcess from 'node:child_process';
import { EventEmitter } from 'node:events';
import { syncBuiltinESMExports } from 'node:module';
import { Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { MessageChannel, receiveMessageOnPort, Worker } from 'node:worker_threads';
import '../dist/test/helpers/compiler-flags.js';

const TIMEOUT_MS = 60_000;
const { spawn, spawnSync } = childProcess;
let thread = null;

function startThread() {
  const { port1, port2 } = new MessageChannel();
  const done = new Int32Array(new SharedArrayBuffer(4));
  const options = { execArgv: [], workerData: { port: port2, done }, transferList: [port2] };
  const worker = new Worker(new URL('warm-cli-worker.mjs', import.meta.url), options);
  worker.on('error', console.error).unref();
  return { worker, port: port1, done };
}

function runSync(args, { input, encoding, timeout = TIMEOUT_MS } = {}) {
  thread ??= startThread();
  const { worker, port, done } = thread;
  const runs = Atomics.load(done, 0);
  port.postMessage({ args, input });
  // The notification of the previous run may come late.
  while (Atomics.wait(done, 0, runs, timeout) === 'ok');
  const { code = null, stdout = '', stderr = '' } = receiveMessageOnPort(port)?.message ?? {};
  if (code === null) {
    void worker.terminate();
    thread = null;
  }
  const decoded = (bytes) => (encoding ? Buffer.from(bytes).toString(encoding) : Buffer.from(bytes));
  return { status: code, signal: code === null ? 'SIGKILL' : null, stdout: decoded(stdout), stderr: decoded(stderr) };
}

function run(args) {
  const result = runSync(args);
  const [stdout, stderr] = [Readable.from(result.stdout), Readable.from(result.stderr)];
  const child = Object.assign(new EventEmitter(), { stdout, stderr, kill() {} });
  void Promise.all([stdout, stderr].map((stream) => finished(stream.resume()))).then(() =>
    child.emit('close', result.status, result.signal),
  );
  return child;
}

const warm = (cold, warmed) => (command, args, options) =>
  args?.[0]?.endsWith('bin/kafka-dissect.js') ? warmed(args.slice(1), options) : cold(command, args, options);
Object.assign(childProcess, { spawn: warm(spawn, run), spawnSync: warm(spawnSync, runSync) });
syncBuiltinESMExports();
