import type { SecretsSink } from '../../pipeline/capture/pcapng-reader.ts';
import type { StreamSink, StreamSinkFactory, TcpConnection } from '../../pipeline/tcp/stream-sink.ts';
import type { Decryption, DecryptionOptions } from './decryption.ts';
import { HeldStream } from './held-stream.ts';

/**
 * Receives the connections that turn out to be TLS. The decryption code is imported when it is first needed. That import must be awaited,
 * so such a connection is buffered until then, which is before the next packet.
 */
export class EncryptedTraffic implements StreamSinkFactory, SecretsSink {
  /** The read loop must call {@link settle} before the next packet. */
  needsSettle: boolean;
  readonly #options: DecryptionOptions;
  #decryption: Decryption | null = null;
  #held: HeldStream[] = [];
  /** Key logs that were embedded in captures, and are not yet passed on. */
  #keyLogs: Uint8Array[] = [];
  /** Indexes of the captures that may hold secrets, and those of them that `Decryption` hasn't been told about yet. */
  readonly #withSecrets = new Set<number>();
  #newWithSecrets: number[] = [];

  constructor(options: DecryptionOptions) {
    this.#options = options;
    this.needsSettle = options.keyLogs.length > 0;
  }

  open(connection: TcpConnection): StreamSink {
    if (this.#decryption !== null) return this.#decryption.stage.open(connection);
    const held = new HeldStream(connection);
    this.#held.push(held);
    this.needsSettle = true;
    return held;
  }

  expectSecretsIn(capture: number): void {
    if (this.#withSecrets.has(capture)) return;
    this.#withSecrets.add(capture);
    this.#newWithSecrets.push(capture);
    if (this.#decryption !== null) this.needsSettle = true;
  }

  keyLog(bytes: Uint8Array): void {
    this.#keyLogs.push(new Uint8Array(bytes));
    this.needsSettle = true;
  }

  get hasSecrets(): boolean {
    return this.#decryption?.stage.hasSecrets === true;
  }

  /** Some TLS data is still waiting for its secrets. */
  get isWaiting(): boolean {
    return this.needsSettle || this.#decryption?.stage.isWaiting === true;
  }

  /** Reads the available secrets, and resumes the connections that waited for them. Call it between two packets. */
  async settle(): Promise<void> {
    if (this.#decryption === null) {
      const { Decryption } = await import('./decryption.ts');
      this.#decryption = new Decryption(this.#options, () => {
        this.needsSettle = true;
      });
      await this.#decryption.begin();
    }
    const decryption = this.#decryption;
    for (const capture of this.#newWithSecrets.splice(0)) await decryption.expectSecretsIn(capture);
    for (const bytes of this.#keyLogs.splice(0)) decryption.keyLog(bytes);
    for (const held of this.#held.splice(0)) held.passTo(decryption.stage);
    await decryption.settle();
    this.needsSettle = false;
  }

  /** The captures have ended, so connections that still lack secrets won't be decrypted. */
  async end(): Promise<void> {
    if (this.needsSettle) await this.settle();
    await this.#decryption?.end();
  }

  /** Closes the file that is being read ahead for secrets. */
  async close(): Promise<void> {
    await this.#decryption?.close();
  }
}
