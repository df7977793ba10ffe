import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process';
import { once } from 'node:events';

/** The number of characters of a process's most recent output that are kept to explain a failure. */
const MAX_WORDS = 64 * 1024;
const KILL_AFTER_MS = 10_000;

const running = new Set<Running>();
process.on('exit', () => {
  for (const one of running) one.abandon();
});
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(1));

/** Stops all processes that are still running, in the reverse order of their start. */
export async function stopAll(): Promise<void> {
  for (const one of [...running].reverse()) await one.stop();
}

/** A child process whose standard input stays open. It is stopped when the test process exits, including on SIGINT or SIGTERM. */
export class Running {
  readonly child: ChildProcess;
  readonly #ended: Promise<number | null>;
  readonly #name: string;
  #words = '';

  constructor(command: string, words: readonly string[], options: SpawnOptions = {}) {
    this.#name = command;
    this.child = spawn(command, words, { stdio: ['pipe', 'pipe', 'pipe'], ...options });
    running.add(this);
    this.#ended = once(this.child, 'close').then(([code]) => code as number | null);
    this.#ended.finally(() => running.delete(this)).catch(() => {});
    this.child.stderr?.setEncoding('utf8').on('data', (text: string) => this.#keep(text));
  }

  /** The most recent output on stderr, and also on stdout if {@link keepStdout} was called. */
  get words(): string {
    return this.#words;
  }

  keepStdout(): this {
    this.child.stdout?.setEncoding('utf8').on('data', (text: string) => this.#keep(text));
    return this;
  }

  #keep(text: string): void {
    this.#words = (this.#words + text).slice(-MAX_WORDS);
  }

  get hasEnded(): boolean {
    return this.child.exitCode !== null || this.child.signalCode !== null;
  }

  /** Waits for the process to exit and returns its exit code, or null if a signal terminated it. */
  ended(): Promise<number | null> {
    return this.#ended;
  }

  /** Waits for the process to exit. Throws an error with its output unless the exit code is 0. */
  async succeeded(): Promise<void> {
    const code = await this.#ended;
    if (code !== 0) throw new Error(`${this.#name} ended with ${code}: ${this.#words}`);
  }

  /** Stops the process without waiting. Java gets SIGKILL. Other programs get SIGTERM, so that kafka-dissect can stop its tcpdump. */
  abandon(): void {
    this.child.kill(this.#name === 'java' ? 'SIGKILL' : 'SIGTERM');
  }

  /** Sends the signal and waits for the process to exit. Sends SIGKILL if it has not exited after `KILL_AFTER_MS`. */
  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> {
    const force = setTimeout(() => this.child.kill('SIGKILL'), KILL_AFTER_MS);
    this.child.kill(signal);
    const code = await this.#ended;
    clearTimeout(force);
    return code;
  }
}

/** Polls until `done` returns true. After `timeoutMs`, throws an error that includes the description from `what`. */
export async function until(what: () => string, done: () => boolean | Promise<boolean>, timeoutMs: number): Promise<void> {
  const deadline = Date.now() + timeoutMs;
  while (!(await done())) {
    if (Date.now() > deadline) throw new Error(`waited ${timeoutMs} ms for ${what()}`);
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
}
