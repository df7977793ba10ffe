import { canDecrypt } from '../../base/platform/can-decrypt.ts';
import { yieldToEventLoop } from '../../base/platform/node.ts';
import type { DiagnosticSink } from '../../diagnostics.ts';
import type { Input } from '../../pipeline/capture/input.ts';
import type { StreamSinkFactory } from '../../pipeline/tcp/stream-sink.ts';
import { KeyLog } from '../../pipeline/tls/key-log.ts';
import { SecretStore } from '../../pipeline/tls/secret-store.ts';
import type { SearchProgress, TlsSink } from '../../pipeline/tls/tls-facts.ts';
import { TlsStage } from '../../pipeline/tls/tls-stage.ts';
import { KeyLogFile } from './key-log-file.ts';
import { SecretsAhead } from './secrets-ahead.ts';

/** How often key logs are checked for new lines during a live capture. */
const POLL_MILLIS = 50;

/** How a run reads encrypted connections. */
export interface DecryptionOptions {
  /** By the index of the capture. */
  inputOf(capture: number): Promise<Input>;
  /** Paths of key logs. */
  readonly keyLogs: readonly string[];
  /** Whether the captures are still being written. If so, the key logs may be too. */
  isLive(): Promise<boolean>;
  /** Whether the run was asked to stop early. */
  isStopped(): boolean;
  /** Receives the decrypted connections. */
  readonly inner: StreamSinkFactory;
  readonly sink: TlsSink;
  readonly diagnostics: DiagnosticSink;
  /** Called after connections that waited for secrets may have been resumed between packets, so that the output can be flushed. */
  onResumed(): void;
  /** Called at each pause of a long search for secrets. */
  onSearch(progress: SearchProgress): void;
}

/** The TLS secrets of a run, and the stage that decrypts with them. Loaded on demand, since few captures need it. */
export class Decryption {
  readonly stage: TlsStage;
  readonly #secrets = new SecretStore();
  readonly #options: DecryptionOptions;
  readonly #ahead = new SecretsAhead((bytes) => this.#readEmbedded(bytes));
  /** The key logs that may still grow. */
  #growing: KeyLogFile[] = [];
  #timer: ReturnType<typeof setInterval> | null = null;
  #isReading = false;

  /** `requestSettle` asks for a call of {@link settle} before the next packet. */
  constructor(options: DecryptionOptions, requestSettle: () => void) {
    this.#options = options;
    this.stage = new TlsStage(this.#secrets, options.inner, options.sink, requestSettle);
  }

  /** Reads the key logs. With a live capture, it reads what they hold now, and keeps following them as they grow. */
  async begin(): Promise<void> {
    const { keyLogs, diagnostics } = this.#options;
    const isLive = keyLogs.length > 0 && (await this.#options.isLive());
    for (const path of keyLogs) {
      const file = await KeyLogFile.open(path, this.#secrets, diagnostics);
      if (file === null) continue;
      this.stage.hasKeyLog = true;
      if (isLive) this.#growing.push(file);
      // Reading a pipe lasts until its writer closes it, so don't wait for that.
      if (isLive && file.isPipe) void file.read(() => this.#resumeArrived());
      else await file.read();
      if (!isLive) await file.close();
    }
    if (this.#growing.length === 0) return;
    this.stage.mayBringSecrets = true;
    this.#timer = setInterval(() => void this.#pollKeyLogs(), POLL_MILLIS);
    this.#timer.unref();
  }

  /** Reads a key log that is embedded in a capture, and reports the secrets that it refuses. */
  keyLog(bytes: Uint8Array): void {
    if (!canDecrypt) return;

    const { firstRefused, refusedCount: count } = this.#readEmbedded(bytes);
    if (firstRefused === null) return;

    const message = `the key log in the capture has ${firstRefused.fault}`;
    this.#options.diagnostics.report({ code: 'key-log-damaged', message, ...(count > 1 && { count }) });
  }

  #readEmbedded(bytes: Uint8Array): KeyLog {
    const log = new KeyLog(this.#secrets);
    log.read(bytes);
    log.end();
    if (log.refusedCount > 0) this.stage.hasKeyLog = true;
    return log;
  }

  /**
   * A capture may hold secrets after the packets that need them. A file is read ahead for them; with a pipe, the TLS records are buffered.
   */
  async expectSecretsIn(capture: number): Promise<void> {
    if (!canDecrypt) return;
    const input = await this.#options.inputOf(capture);
    if (input.canReopen) {
      this.#ahead.add(input);
      this.stage.canReadAhead = true;
    } else this.stage.mayBringSecrets = true;
  }

  /** Resumes the connections whose secrets have arrived, and reads ahead for the secrets of the others. Call it between two packets. */
  async settle(): Promise<void> {
    const { stage } = this;
    stage.resumeArrived();
    await this.#finishSearches();
    while (stage.canReadAhead && stage.isWaiting && !this.#options.isStopped()) {
      await this.#ahead.read();
      stage.resumeArrived();
      if (this.#ahead.isAtEnd) stage.endReadAhead();
      await this.#finishSearches();
    }
    stage.limitWaiting();
    await this.#finishSearches();
  }

  /** Lets the event loop run at each pause, so that progress is shown and a signal can stop the search. */
  async #finishSearches(): Promise<void> {
    const { stage } = this;
    while (stage.hasPausedSearch) {
      this.#options.onSearch(stage.search.progress);
      await yieldToEventLoop();
      stage.search.isCancelled = this.#options.isStopped();
      stage.continueSearch();
    }
  }

  close(): Promise<void> {
    return this.#ahead.close();
  }

  async end(): Promise<void> {
    if (this.#timer !== null) clearInterval(this.#timer);
    await this.#pollKeyLogs();
    for (const file of this.#growing.splice(0)) await file.close();
    this.stage.resumeArrived();
    this.stage.end();
    await this.#finishSearches();
  }

  async #pollKeyLogs(): Promise<void> {
    if (this.#isReading) return;
    this.#isReading = true;
    for (const file of this.#growing) if (!file.isPipe) await file.read();
    this.#isReading = false;
    this.#resumeArrived();
  }

  /** Runs from asynchronous callbacks. Packets are processed synchronously, so this never runs in the middle of one. */
  #resumeArrived(): void {
    if (!this.stage.isWaiting) return;
    this.stage.resumeArrived();
    this.#options.onResumed();
  }
}
