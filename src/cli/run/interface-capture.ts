import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { counted } from '../../base/text/quantities.ts';
import type { DiagnosticSink } from '../../diagnostics.ts';
import type { CaptureInput } from '../../dissection/interfaces.ts';
import { InputError } from './input-error.ts';
import { FLUSH_WAIT_MILLIS } from './stop-signals.ts';

/** A program that captures, and how it is told to write each packet to stdout at once. */
interface Capturer {
  readonly program: string;
  arguments(networkInterface: string, filter: string | undefined): string[];
}

const CAPTURERS: readonly Capturer[] = [
  {
    program: 'tcpdump',
    // Without immediate mode libpcap holds packets back for up to a second. With it, each packet takes a slot of the largest size, so that
    // the usual 2 MiB hold few of them: on loopback packets were dropped.
    arguments: (networkInterface, filter) => [
      '-i',
      networkInterface,
      '--immediate-mode',
      '-U',
      '-B',
      BUFFER_KIB,
      '-w',
      '-',
      ...(filter ? ['--', filter] : []),
    ],
  },
  {
    program: 'dumpcap',
    arguments: (networkInterface, filter) => ['-q', '-i', networkInterface, ...(filter ? ['-f', filter] : []), '-w', '-'],
  },
];

/** Kernel's buffer for packets that tcpdump hasn't read yet. */
const BUFFER_KIB = '32768';
/** How much of a capturer's words is kept. */
const MAX_WORDS = 16_384;

/** A running tcpdump or dumpcap. */
export class InterfaceCapture {
  /** What it captures, to be dissected. */
  readonly input: CaptureInput;
  readonly #stdout: Readable;
  readonly #program: string;
  readonly #child: ChildProcess;
  readonly #ended: Promise<unknown>;
  #words = '';
  #isStopped = false;

  /** Begins to capture, with the first program that may; throws {@link InputError} where none can. */
  static async start(networkInterface: string, filter: string | undefined): Promise<InterfaceCapture> {
    const refusals: string[] = [];
    for (const capturer of CAPTURERS) {
      const child = spawn(capturer.program, capturer.arguments(networkInterface, filter), { stdio: ['ignore', 'pipe', 'pipe'] });
      const capture = new InterfaceCapture(capturer.program, networkInterface, child, child.stdout, child.stderr);
      const refusal = await capture.#begins(child.stdout);
      if (refusal === null) return capture;
      if (refusal !== NOT_INSTALLED) refusals.push(`${capturer.program}: ${refusal}`);
      if (refusal !== NOT_INSTALLED && !isForbidden(refusal)) break;
    }
    const reason =
      refusals.length === 0 ? installAdvice() : [...refusals, ...(refusals.every(isForbidden) ? [rightsAdvice()] : [])].join('; ');
    throw new InputError(`can't capture on ${networkInterface}: ${reason}`);
  }

  private constructor(program: string, networkInterface: string, child: ChildProcess, stdout: Readable, stderr: Readable) {
    this.#program = program;
    this.#child = child;
    this.#stdout = stdout;
    this.input = { name: networkInterface, stream: stdout };
    this.#ended = new Promise((resolve) => child.once('close', resolve));
    // One that has nothing to write wouldn't notice that nobody reads any more.
    process.once('exit', () => child.kill());
    stderr.setEncoding('utf8');
    stderr.on('data', (text: string) => {
      this.#words = (this.#words + text).slice(-MAX_WORDS);
    });
  }

  /** Ends the capturing; what was captured is still to be read. Does nothing where the program ended it by itself, and has a reason to tell. */
  stop(): void {
    if (this.#stdout.readableEnded) return;
    this.#isStopped = true;
    this.#child.kill('SIGINT');
  }

  /** Says, after all has been read, how capturing ended and what was dropped. */
  async report(diagnostics: DiagnosticSink): Promise<void> {
    await (this.#isStopped ? Promise.race([this.#ended, sleep(FLUSH_WAIT_MILLIS, null, { ref: false })]) : this.#ended);
    // Does nothing unless the program ignored the request to stop.
    this.#child.kill('SIGKILL');
    const dropped = droppedPackets(this.#words);
    if (dropped > 0) {
      diagnostics.report({
        code: 'packets-dropped',
        message: `${counted(dropped, 'packet')} dropped by the kernel or ${this.#program}`,
        capture: 0,
        count: dropped,
      });
    }
    if (this.#child.exitCode && !this.#isStopped) {
      diagnostics.report({
        code: 'capture-unreadable',
        message: `${this.#program} stopped: ${reasonIn(this.#program, this.#words)}`,
        capture: 0,
      });
    }
  }

  /** Null once bytes come, else why none do. */
  async #begins(stdout: Readable): Promise<string | null> {
    try {
      await once(this.#child, 'spawn');
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      if (code === 'ENOENT') return NOT_INSTALLED;
      return code === 'EACCES' ? 'no permission to run it' : message;
    }
    const began = new Promise<boolean>((resolve) => stdout.once('readable', () => resolve(stdout.readableLength > 0)));
    if (await began) return null;
    await this.#ended;
    return reasonIn(this.#program, this.#words);
  }
}

const NOT_INSTALLED = '';

function isForbidden(reason: string): boolean {
  return /permission|permitted|privilege/i.test(reason);
}

function installAdvice(): string {
  const install = process.platform === 'win32' ? 'install Wireshark with Npcap, and add its folder to the PATH' : 'install one of them';
  return `neither tcpdump nor dumpcap is installed; ${install}, or pipe a capture in`;
}

/** What lets a user capture, on this system. */
function rightsAdvice(): string {
  switch (process.platform) {
    case 'darwin':
      return "run with sudo, or install Wireshark's ChmodBPF";
    case 'win32':
      return 'run as administrator, with Npcap installed';
    default:
      return 'run with sudo, or give tcpdump the capability: sudo setcap cap_net_raw,cap_net_admin=eip "$(command -v tcpdump)"';
  }
}

/** Why a program that captures ended: what it said beside its counts. */
function reasonIn(program: string, words: string): string {
  const lines = words.split('\n').map((line) => line.trim().replace(`${program}: `, ''));
  const reasons = lines.filter(
    (line) => line !== '' && !/^(?:\d+ packets?|Packets |listening on|verbose output|Capturing on|File: )/i.test(line),
  );
  return reasons.join(' ') || 'it gave no reason';
}

/** tcpdump: `3 packets dropped by kernel`; dumpcap: `Packets received/dropped on interface 'lo': 10/3 (…)`. */
function droppedPackets(words: string): number {
  const [, tcpdump, dumpcap] = /(\d+) packets? dropped by kernel|dropped on interface '.*': \d+\/(\d+)/.exec(words) ?? [];
  return Number(tcpdump ?? dumpcap ?? 0);
}
