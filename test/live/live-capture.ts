import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Unread } from '../../src/contract/unread.ts';
import { cliPath } from '../helpers/run-cli.ts';
import type { Broker } from './broker.ts';
import type { PrintedExchange } from './printed.ts';
import { Running } from './running.ts';
import { tcpdumpInto } from './tcpdump.ts';

const LIVE_OPTIONS = ['--strict', '--events'];

const keyLogOption = (keyLog: string | null) => (keyLog === null ? [] : ['--keylog', keyLog]);

/** An exchange and the time at which its line was read from kafka-dissect, in milliseconds since the epoch. */
export interface Arrived {
  readonly exchange: PrintedExchange;
  readonly atMs: number;
}

/** The exit code, standard error and summary of a live capture. */
export interface LiveEnd {
  readonly code: number | null;
  readonly stderr: string;
  /** The record of type summary. */
  readonly summary: { readonly packets: number; readonly unread: readonly Unread[] } | null;
}

/** A kafka-dissect process that dissects live traffic on the loopback interface. */
export class LiveCapture {
  /** The name that kafka-dissect uses for the capture. */
  readonly name: string;
  readonly arrived: Arrived[] = [];
  /** Everything that kafka-dissect has printed to standard output. */
  stdout = '';
  #summary: LiveEnd['summary'] = null;
  readonly #dissector: Running;
  /** The process to signal to stop capturing: tcpdump, or kafka-dissect if it runs tcpdump itself. */
  readonly #capturer: Running;

  /** Runs `tcpdump … | kafka-dissect -` through a FIFO in `folder`. Node's own pipes are sockets, not real pipes. */
  static pipe(filter: string, { folder, keyLog }: Pick<Broker, 'folder' | 'keyLog'>): LiveCapture {
    const pipe = join(folder, 'capture');
    execFileSync('mkfifo', [pipe]);
    const capturer = tcpdumpInto(pipe, filter);
    return new LiveCapture(
      '-',
      new Running('sh', ['-c', 'exec "$@" <"$0"', pipe, process.execPath, cliPath, ...LIVE_OPTIONS, ...keyLogOption(keyLog), '-']),
      capturer,
    );
  }

  /** Runs `kafka-dissect --interface lo --filter …`. */
  static interface(filter: string, { keyLog }: Pick<Broker, 'keyLog'>): LiveCapture {
    const words = [...LIVE_OPTIONS, ...keyLogOption(keyLog), '--interface', 'lo', '--filter', filter];
    return new LiveCapture('lo', new Running(process.execPath, [cliPath, ...words]));
  }

  private constructor(name: string, dissector: Running, capturer: Running = dissector) {
    this.name = name;
    this.#dissector = dissector;
    this.#capturer = capturer;
    const lines = createInterface({ input: dissector.child.stdout as NodeJS.ReadableStream });
    lines.on('line', (line) => this.#take(line, performance.timeOrigin + performance.now()));
  }

  #take(line: string, atMs: number): void {
    this.stdout += `${line}\n`;
    const record = JSON.parse(line);
    if (record.type === 'exchange') this.arrived.push({ exchange: record, atMs });
    if (record.type === 'summary') this.#summary = record;
  }

  /** The standard error output of kafka-dissect and tcpdump. */
  get stderr(): string {
    return this.#dissector.words + (this.#capturer === this.#dissector ? '' : this.#capturer.words);
  }

  get hasEnded(): boolean {
    return this.#dissector.hasEnded || this.#capturer.hasEnded;
  }

  /** Stops capturing with SIGINT, as Ctrl-C does, and waits until everything captured has been printed. */
  async stop(): Promise<LiveEnd> {
    await this.#capturer.stop('SIGINT');
    return { code: await this.#dissector.ended(), stderr: this.stderr, summary: this.#summary };
  }
}
