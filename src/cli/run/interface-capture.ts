import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { IS_WINDOWS } from '../../base/platform/is-windows.ts';
import { pluralizeRaw } from '../../base/text/quantities.ts';
import type { DiagnosticSink } from '../../diagnostics.ts';
import type { CaptureInput } from '../../dissection/interfaces.ts';
import { InputError } from './input-error.ts';
import { FLUSH_WAIT_MILLIS } from './stop-signals.ts';

/** A capture program, and the arguments that make it write packets to stdout as libpcap delivers them. */
interface Capturer {
  readonly program: string;
  arguments(networkInterface: string, filter: string | undefined): string[];
}

/** Size of the kernel buffer for packets that the capture program hasn't read yet. */
const BUFFER_MIB = 32;

const CAPTURERS: readonly Capturer[] = [
  {
    program: 'tcpdump',
    // libpcap delays packets by up to a second. Asking for them immediately would give each a buffer slot of the maximum size on Linux,
    // so that the buffer would hold only 128 (TPACKET_V2 in pcap-linux.c).
    arguments: (device, filter) => ['-i', device, '-U', '-B', `${BUFFER_MIB * 1024}`, '-w', '-', ...(filter ? ['--', filter] : [])],
  },
  {
    program: 'dumpcap',
    arguments: (device, filter) => ['-q', '-i', device, '-B', `${BUFFER_MIB}`, ...(filter ? ['-f', filter] : []), '-w', '-'],
  },
];

/** How much of the end of the capture program's stderr is kept. */
const MAX_STDERR_CHARACTERS = 16_384;

/** A running tcpdump or dumpcap. */
export class InterfaceCapture {
  /** The stream of captured packets. */
  readonly input: CaptureInput;
  readonly #stdout: Readable;
  readonly #program: string;
  readonly #child: ChildProcess;
  readonly #ended: Promise<unknown>;
  #stderrText = '';
  #isStopped = false;

  /** Starts the first capture program that is installed and has permission. Throws {@link InputError} if none works. */
  static async start(networkInterface: string, filter: string | undefined): Promise<InterfaceCapture> {
    const failures: string[] = [];
    for (const capturer of CAPTURERS) {
      const child = spawn(capturer.program, capturer.arguments(networkInterface, filter), { stdio: ['ignore', 'pipe', 'pipe'] });
      const capture = new InterfaceCapture(capturer.program, networkInterface, child, child.stdout, child.stderr);
      const failure = await capture.#waitForOutput(child.stdout);
      if (failure === null) return capture;
      if (failure !== NOT_INSTALLED) failures.push(`${capturer.program}: ${failure}`);
      if (failure !== NOT_INSTALLED && !isPermissionError(failure)) break;
    }
    const reason =
      failures.length === 0
        ? installAdvice()
        : [...failures, ...(failures.every(isPermissionError) ? [permissionAdvice()] : [])].join('; ');
    throw new InputError(`can't capture on ${networkInterface}: ${reason}`);
  }

  private constructor(program: string, networkInterface: string, child: ChildProcess, stdout: Readable, stderr: Readable) {
    this.#program = program;
    this.#child = child;
    this.#stdout = stdout;
    this.input = { name: networkInterface, stream: stdout };
    this.#ended = new Promise((resolve) => child.once('close', resolve));
    // A child that has nothing to write would not notice the closed pipe, and would keep running.
    process.once('exit', () => child.kill());
    stderr.setEncoding('utf8');
    stderr.on('data', (text: string) => {
      this.#stderrText = (this.#stderrText + text).slice(-MAX_STDERR_CHARACTERS);
    });
  }

  /**
   * Stops capturing; buffered packets can still be read. Does nothing if the program has already ended, so that its error is still
   * reported.
   *
   * On Windows every signal ends a program at once (libuv, src/win/process.c), before it can print its count of dropped packets. There it
   * stops by itself, because Ctrl-C reaches all programs of a console; otherwise {@link report} ends it.
   */
  stop(isWindows = IS_WINDOWS): void {
    if (this.#stdout.readableEnded) return;
    this.#isStopped = true;
    if (!isWindows) this.#child.kill('SIGINT');
  }

  /** Reports dropped packets, and the error if the program failed. Call this after all of its output has been read. */
  async report(diagnostics: DiagnosticSink): Promise<void> {
    await (this.#isStopped ? Promise.race([this.#ended, sleep(FLUSH_WAIT_MILLIS, null, { ref: false })]) : this.#ended);
    // Does nothing unless the program ignored the request to stop.
    this.#child.kill('SIGKILL');
    const dropped = droppedPackets(this.#stderrText);
    if (dropped > 0) {
      diagnostics.report({
        code: 'packets-dropped',
        message: `${pluralizeRaw(dropped, 'packet')} dropped by the kernel or ${this.#program}`,
        capture: 0,
        count: dropped,
      });
    }
    if (this.#child.exitCode && !this.#isStopped) {
      diagnostics.report({
        code: 'capture-unreadable',
        message: `${this.#program} stopped: ${reasonIn(this.#program, this.#stderrText)}`,
        capture: 0,
      });
    }
  }

  /** Waits for the first output. Returns null on success, otherwise the reason for the failure. */
  async #waitForOutput(stdout: Readable): Promise<string | null> {
    try {
      await once(this.#child, 'spawn');
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      if (code === 'ENOENT') return NOT_INSTALLED;
      return code === 'EACCES' ? 'no permission to run it' : message;
    }

    // Not `once`: without a listener, Node discards the unread output when the program exits (`flushStdio` in child_process.js).
    const began = new Promise<boolean>((resolve) => stdout.on('readable', () => resolve(stdout.readableLength > 0)));
    if (await began) return null;
    await this.#ended;
    return reasonIn(this.#program, this.#stderrText);
  }
}

const NOT_INSTALLED = '';

function isPermissionError(reason: string): boolean {
  return /permission|permitted|privilege/i.test(reason);
}

function installAdvice(): string {
  const install = IS_WINDOWS ? 'install Wireshark with Npcap, and add its folder to the PATH' : 'install one of them';
  return `neither tcpdump nor dumpcap is installed; ${install}, or pipe a capture in`;
}

/** How to get permission to capture on this operating system. */
function permissionAdvice(): string {
  switch (process.platform) {
    case 'darwin':
      return "run with sudo, or install Wireshark's ChmodBPF";
    case 'win32':
      return 'run as administrator, with Npcap installed';
    default:
      return 'run with sudo, or give tcpdump the capability: sudo setcap cap_net_raw,cap_net_admin=eip "$(command -v tcpdump)"';
  }
}

/** Why the capture program exited: its stderr without the usual status lines and packet counts. */
function reasonIn(program: string, stderrText: string): string {
  const lines = stderrText.split('\n').map((line) => line.trim().replace(`${program}: `, ''));
  const reasons = lines.filter(
    (line) => line !== '' && !/^(?:\d+ packets?|Packets |listening on|verbose output|Capturing on|File: )/i.test(line),
  );
  return reasons.join(' ') || 'it gave no reason';
}

/** tcpdump: `3 packets dropped by kernel`; dumpcap: `Packets received/dropped on interface 'lo': 10/3 (…)`. */
function droppedPackets(stderrText: string): number {
  const [, tcpdump, dumpcap] = /(\d+) packets? dropped by kernel|dropped on interface '.*': \d+\/(\d+)/.exec(stderrText) ?? [];
  return Number(tcpdump ?? dumpcap ?? 0);
}
