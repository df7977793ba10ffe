import type { ByteSource } from '../base/platform/byte-source.ts';
import { openSource } from '../base/platform/open-source.ts';
import type { DiagnosticSink } from '../diagnostics.ts';
import { CaptureError } from '../errors.ts';
import { KeyLog } from '../pipeline/tls/key-log.ts';
import type { SecretStore } from '../pipeline/tls/secret-store.ts';

const READ_BYTES = 64 << 10;

/** A key log as a file or a pipe. What is wrong with it is said without any of its content. */
export class KeyLogFile {
  /** It ends when its writer says so; a file can be read on once it has grown. */
  readonly isPipe: boolean;
  readonly #path: string;
  readonly #source: ByteSource;
  readonly #log: KeyLog;
  readonly #diagnostics: DiagnosticSink;
  readonly #bytes = new Uint8Array(READ_BYTES);

  /** Null, and reported, where it can't be opened. */
  static async open(path: string, secrets: SecretStore, diagnostics: DiagnosticSink): Promise<KeyLogFile | null> {
    try {
      return new KeyLogFile(path, await openSource(path), new KeyLog(secrets), diagnostics);
    } catch (error) {
      if (!(error instanceof CaptureError)) throw error;
      diagnostics.report({ code: 'key-log-unreadable', message: `key log ${path}: ${error.reason}` });
      return null;
    }
  }

  private constructor(path: string, source: ByteSource, log: KeyLog, diagnostics: DiagnosticSink) {
    this.#path = path;
    this.#source = source;
    this.isPipe = source.inputBytes === undefined;
    this.#log = log;
    this.#diagnostics = diagnostics;
  }

  /** Reads up to its present end; `taken` is called with each piece's secrets in the store. */
  async read(taken: () => void = () => {}): Promise<void> {
    const bytes = this.#bytes;
    try {
      for (let count = -1; count !== 0; ) {
        count = await this.#source.read(bytes, 0, bytes.length);
        this.#log.read(bytes.subarray(0, count));
        if (count > 0) taken();
      }
    } catch (error) {
      this.#report('key-log-unreadable', (error as Error).message);
    }
  }

  /** Nothing more of it is read: says what was wrong with it. */
  async close(): Promise<void> {
    const log = this.#log;
    log.end();
    await this.#source.close();
    const [firstCut] = log.cutLines;
    if (firstCut !== undefined) this.#report('key-log-damaged', `line ${firstCut} holds a secret that is cut short`, log.cutLines.length);
    if (log.count === 0) this.#report('key-log-damaged', 'it has no secret that decrypts TLS records');
    else if (log.foreignLines > 0) {
      this.#report('key-log-damaged', `line ${log.firstForeignLine} is not a key log entry, and is ignored`, log.foreignLines);
    }
  }

  #report(code: 'key-log-unreadable' | 'key-log-damaged', message: string, count = 1): void {
    this.#diagnostics.report({ code, message: `key log ${this.#path}: ${message}`, ...(count === 1 ? {} : { count }) });
  }
}
