import type { DiagnosticSink } from '../diagnostics.ts';
import { canDecrypt } from '../platform/ciphers.ts';
import type { StreamSinkFactory } from '../tcp/stream-sink.ts';
import { KeyLog } from '../tls/key-log.ts';
import { SecretStore } from '../tls/secret-store.ts';
import type { TlsSink } from '../tls/tls-facts.ts';
import { TlsStage } from '../tls/tls-stage.ts';
import { KeyLogFile } from './key-log-file.ts';

/** Milliseconds between two looks at key logs that may have grown. */
const POLL_MILLIS = 50;

/** How a run reads encrypted connections. */
export interface DecryptionOptions {
  /** Paths of key logs. */
  readonly keyLogs: readonly string[];
  /** The captures are still being written, and so may the key logs be. */
  isLive(): Promise<boolean>;
  /** Takes what was decrypted. */
  readonly inner: StreamSinkFactory;
  readonly sink: TlsSink;
  readonly diagnostics: DiagnosticSink;
  /** Something that had waited for its secrets was passed on, while packets were waited for. */
  resumed(): void;
}

/** The secrets of a run and the stage that reads with them. Apart from the rest, since few captures need it. */
export class Decryption {
  readonly stage: TlsStage;
  readonly #secrets = new SecretStore();
  readonly #options: DecryptionOptions;
  /** Those that may still grow. */
  #growing: KeyLogFile[] = [];
  #timer: ReturnType<typeof setInterval> | null = null;
  #isReading = false;

  constructor(options: DecryptionOptions) {
    this.#options = options;
    this.stage = new TlsStage(this.#secrets, options.inner, options.sink);
  }

  /** Reads the key logs: to their end, or beside a live capture as far as they have come, and from then on as they grow. */
  async begin(): Promise<void> {
    const { keyLogs, diagnostics } = this.#options;
    const isLive = keyLogs.length > 0 && (await this.#options.isLive());
    for (const path of keyLogs) {
      const file = await KeyLogFile.open(path, this.#secrets, diagnostics);
      if (file === null) continue;
      if (isLive) this.#growing.push(file);
      // A pipe ends when it likes.
      if (isLive && file.isPipe) void file.read(() => this.#settle());
      else await file.read();
      if (!isLive) await file.close();
    }
    if (this.#growing.length === 0) return;
    this.stage.mayBringSecrets = true;
    this.#timer = setInterval(() => void this.#readOn(), POLL_MILLIS);
    this.#timer.unref();
  }

  /** A key log that a capture holds. */
  keyLog(bytes: Uint8Array): void {
    if (!canDecrypt) return;
    const log = new KeyLog(this.#secrets);
    log.read(bytes);
    log.end();
  }

  async end(): Promise<void> {
    if (this.#timer !== null) clearInterval(this.#timer);
    await this.#readOn();
    for (const file of this.#growing.splice(0)) await file.close();
    this.stage.settle();
    this.stage.end();
  }

  async #readOn(): Promise<void> {
    if (this.#isReading) return;
    this.#isReading = true;
    for (const file of this.#growing) if (!file.isPipe) await file.read();
    this.#isReading = false;
    this.#settle();
  }

  /** Runs while the next packets are waited for, and never amid one: what awaits runs between them. */
  #settle(): void {
    if (!this.stage.isWaiting) return;
    this.stage.settle();
    this.#options.resumed();
  }
}
