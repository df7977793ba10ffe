import type { SecretsSink } from '../pipeline/capture/pcapng-reader.ts';
import type { StreamSink, StreamSinkFactory, TcpConnection } from '../pipeline/tcp/stream-sink.ts';
import type { Decryption, DecryptionOptions } from './decryption.ts';
import { HeldStream } from './held-stream.ts';

/**
 * Where connections go that turn out to be encrypted. What reads them is loaded when the first one comes, which must be awaited: until then, which
 * is before the next packet, they are held.
 */
export class EncryptedTraffic implements StreamSinkFactory, SecretsSink {
  /** {@link settle} is to be called before the next packet. */
  isAwaited: boolean;
  readonly #options: DecryptionOptions;
  #decryption: Decryption | null = null;
  #held: HeldStream[] = [];
  /** Key logs out of captures. */
  #keyLogs: Uint8Array[] = [];
  /** Indexes of the captures that may hold secrets, and those of them that the decryption doesn't know yet. */
  readonly #withSecrets = new Set<number>();
  #newWithSecrets: number[] = [];

  constructor(options: DecryptionOptions) {
    this.#options = options;
    this.isAwaited = options.keyLogs.length > 0;
  }

  open(connection: TcpConnection): StreamSink {
    if (this.#decryption !== null) return this.#decryption.stage.open(connection);
    const held = new HeldStream(connection);
    this.#held.push(held);
    this.isAwaited = true;
    return held;
  }

  mayCome(capture: number): void {
    if (this.#withSecrets.has(capture)) return;
    this.#withSecrets.add(capture);
    this.#newWithSecrets.push(capture);
    if (this.#decryption !== null) this.isAwaited = true;
  }

  keyLog(bytes: Uint8Array): void {
    this.#keyLogs.push(new Uint8Array(bytes));
    this.isAwaited = true;
  }

  /** Some of what came waits for secrets. */
  get isWaiting(): boolean {
    return this.isAwaited || this.#decryption?.stage.isWaiting === true;
  }

  /** Reads what secrets there are, and lets those go on that waited for them. Between two packets. */
  async settle(): Promise<void> {
    if (this.#decryption === null) {
      const { Decryption } = await import('./decryption.ts');
      this.#decryption = new Decryption(this.#options, () => {
        this.isAwaited = true;
      });
      await this.#decryption.begin();
    }
    const decryption = this.#decryption;
    for (const capture of this.#newWithSecrets.splice(0)) await decryption.expectSecretsIn(capture);
    for (const bytes of this.#keyLogs.splice(0)) decryption.keyLog(bytes);
    for (const held of this.#held.splice(0)) held.passTo(decryption.stage);
    await decryption.settle();
    this.isAwaited = false;
  }

  /** Nothing more comes: secrets that weren't there until now won't be. */
  async end(): Promise<void> {
    if (this.isAwaited) await this.settle();
    await this.#decryption?.end();
  }

  /** Closes the file that is being read ahead for secrets. */
  async close(): Promise<void> {
    await this.#decryption?.close();
  }
}
