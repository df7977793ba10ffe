import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { IS_WINDOWS } from '../../base/platform/is-windows.ts';
import { pluralizeRaw } from '../../base/text/quantities.ts';
import { totalOf } from '../../contract/unread.ts';
import type { DiagnosticLog } from '../../dissection/diagnostic-log.ts';
import type { CaptureInput } from '../../dissection/interfaces.ts';
import { InputError } from './input-error.ts';
import { killOnExit } from './kill-on-exit.ts';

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

/** How long a capture program may take to exit. It needs milliseconds. */
const EXIT_WAIT_MILLIS = 1000;
const DROPS_POLL_MILLIS = 1000;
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
  #isEndExpected = false;
  #dropsTimer: NodeJS.Timeout | undefined;

  /** Starts the first capture program that is installed and has permission. Throws {@link InputError} if none works. */
  static async start(networkInterface: string, filter: string | undefined): Promise<InterfaceCapture> {
    const failures: string[] = [];
    for (const capturer of CAPTURERS) {
      // Detached, because Ctrl-C would end it at once, and the packets in the kernel's buffer would be lost. On Windows, Ctrl-C is the
      // only way to end it properly.
      const words = capturer.arguments(networkInterface, filter);
      const child = spawn(capturer.program, words, { stdio: ['ignore', 'pipe', 'pipe'], detached: !IS_WINDOWS });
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
    // A signal that is refused raises this event. `report` tells the user if the program then keeps running.
    child.on('error', () => {});
    // A child that has nothing to write would not notice the closed pipe, and would keep running.
    killOnExit(child);
    stderr.setEncoding('utf8');
    stderr.on('data', (text: string) => {
      this.#stderrText = (this.#stderrText + text).slice(-MAX_STDERR_CHARACTERS);
    });
  }

  /** The number of packets that the kernel has dropped, as the program last stated it. See {@link watchDrops}. */
  get droppedPackets(): number {
    return droppedPackets(this.#stderrText);
  }

  /** Keeps {@link droppedPackets} up to date while capturing, if the program can be asked for it. Otherwise it is known only at the end. */
  watchDrops(): void {
    if (this.#program !== 'tcpdump' || process.platform !== 'linux') return;

    let canAsk: Promise<boolean> | undefined;
    const ask = async () => {
      // tcpdump prints this line once it handles the signal, which would end it before then.
      if (this.#stderrText.includes('listening on')) canAsk ??= canAskTcpdumpForCounts();
      if (await canAsk) this.#child.kill('SIGUSR1');
    };
    this.#dropsTimer = setInterval(ask, DROPS_POLL_MILLIS).unref();
  }

  /** From now on, it is no error if the program ends. If it has already ended, its error is still reported. */
  expectEnd(): void {
    if (!this.#stdout.readableEnded) this.#isEndExpected = true;
  }

  /**
   * Stops capturing. What the program has written can still be read, but the packets in the kernel's buffer are lost.
   *
   * On Windows every signal ends a program at once (libuv, src/win/process.c), before it can print its count of dropped packets. There it
   * stops by itself, because Ctrl-C reaches all programs of a console; otherwise {@link report} ends it.
   */
  stop(isWindows = IS_WINDOWS): void {
    clearInterval(this.#dropsTimer);
    if (this.#stdout.readableEnded) return;

    this.expectEnd();
    if (!isWindows) this.#child.kill('SIGINT');
  }

  /** Resolves to false if the program doesn't end soon. */
  waitForEnd(): Promise<boolean> {
    return Promise.race([this.#ended.then(() => true), sleep(EXIT_WAIT_MILLIS, false, { ref: false })]);
  }

  /** Reports dropped packets, and the error if the program failed. Call this when reading has ended. */
  async report(log: Pick<DiagnosticLog, 'report' | 'unread'>): Promise<void> {
    await this.waitForEnd();
    // Does nothing unless the program ignored the request to stop.
    this.#child.kill('SIGKILL');

    // dumpcap also writes its count at the end of the capture, which may or may not have been read.
    const reported = totalOf(log.unread.filter(({ diagnostic }) => diagnostic === 'packets-dropped'));
    const count = this.droppedPackets - reported.count;
    if (count > 0) {
      const message = `${pluralizeRaw(count, 'packet')} dropped by the kernel, because its capture buffer was full`;
      log.report({ code: 'packets-dropped', message, capture: 0, count });
    }

    if (this.#child.exitCode && !this.#isEndExpected) {
      const message = `${this.#program} stopped: ${reasonIn(this.#program, this.#stderrText)}`;
      log.report({ code: 'capture-unreadable', message, capture: 0 });
    }
  }

  /** After {@link report}, a warning if the program still runs because it may not be signalled, as without CAP_KILL. Otherwise null. */
  get leftRunningWarning(): string | null {
    const { exitCode, signalCode, killed, pid } = this.#child;
    if (exitCode !== null || signalCode !== null || killed) return null;
    return `no permission to stop ${this.#program} (process ${pid}), or to learn whether it dropped packets; it ends at its next packet`;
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

/** The last count. tcpdump: `3 packets dropped by kernel`; dumpcap: `Packets received/dropped on interface 'lo': 10/3 (…)`. */
function droppedPackets(stderrText: string): number {
  const counts = [...stderrText.matchAll(/(\d+) packets? dropped by kernel|dropped on interface '.*': \d+\/(\d+)/g)];
  const [, tcpdump, dumpcap] = counts.at(-1) ?? [];
  return Number(tcpdump ?? dumpcap ?? 0);
}

/** SIGUSR1 makes tcpdump print its counts. Before 4.99.2, it can also interrupt a write and corrupt the capture (tcpdump's CHANGES). */
function canAskTcpdumpForCounts(): Promise<boolean> {
  return new Promise((resolve) => {
    execFile('tcpdump', ['--version'], { timeout: EXIT_WAIT_MILLIS }, (_, stdout) => {
      const [, version = ''] = /^tcpdump version (\d[\d.]*)/.exec(stdout) ?? [];
      resolve(version.localeCompare('4.99.2', 'en', { numeric: true }) >= 0);
    });
  });
}
