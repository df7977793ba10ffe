import { ignoreDiagnostics } from '../../diagnostics.ts';
import type { Input } from '../../pipeline/capture/input.ts';
import { openCaptures } from '../../pipeline/capture/open-captures.ts';
import { Step } from '../../pipeline/capture/packet.ts';
import type { SecretsSink } from '../../pipeline/capture/pcapng-reader.ts';
import type { CaptureReader } from '../../pipeline/capture/record-reader.ts';

/**
 * Reads files ahead for TLS secrets that are stored after the packets they decrypt. It decodes no packets, and reads each file at most
 * once.
 */
export class SecretsAhead {
  readonly #secrets: SecretsSink;
  /** The files that haven't been opened yet. */
  readonly #files: Input[] = [];
  #reader: CaptureReader | null = null;

  /** The bytes given to `onKeyLog` are valid only during that call. */
  constructor(onKeyLog: (bytes: Uint8Array) => void) {
    this.#secrets = { expectSecretsIn() {}, keyLog: onKeyLog };
  }

  add(file: Input): void {
    this.#files.push(file);
  }

  get isAtEnd(): boolean {
    return this.#reader === null && this.#files.length === 0;
  }

  /** Reads one more buffer, or opens the next file. */
  async read(): Promise<void> {
    const reader = this.#reader;
    if (reader === null) {
      this.#reader = await openCaptures(this.#files.splice(0, 1), ignoreDiagnostics, { secrets: this.#secrets });
      return;
    }
    let step = reader.next();
    while (step === Step.packet) step = reader.next();
    if (step === Step.starved) await reader.fill();
    else await this.close();
  }

  /** Closes the file that is being read. */
  async close(): Promise<void> {
    const reader = this.#reader;
    this.#reader = null;
    await reader?.close();
  }
}
