import { MAX_TLS_NUMBERS, MAX_TLS_NUMBERS_IN_ALL, MAX_TLS_WAITING_BYTES } from '../../limits.ts';
import type { StreamSink, StreamSinkFactory, TcpConnection } from '../tcp/stream-sink.ts';
import { RecordBuffers } from './record-buffers.ts';
import type { SecretStore } from './secret-store.ts';
import { Session } from './session.ts';
import type { TlsFacts, TlsIdentity, TlsSink } from './tls-facts.ts';
import { type TlsContext, TlsStream } from './tls-stream.ts';

/** Names of connections that stopped waiting, kept to report secrets that come too late; beyond it the oldest are forgotten. */
const MAX_EXPIRED_NAMES = 8_192;

/** Encrypted byte streams in, decrypted ones out: one {@link TlsStream} a connection. */
export class TlsStage implements StreamSinkFactory, TlsContext {
  /** More secrets may come through a pipe or a growing key log: streams that lack theirs wait. */
  mayBringSecrets = false;
  canReadAhead = false;
  readonly buffers = new RecordBuffers();
  readonly #secrets: SecretStore;
  readonly #inner: StreamSinkFactory;
  readonly #sink: TlsSink;
  readonly #requestSettle: () => void;
  /** Streams that wait for secrets, and what they keep meanwhile, the one that waits for longest first. */
  readonly #waiting = new Map<TlsStream, number>();
  #waitingBytes = 0;
  #numbersLeft = MAX_TLS_NUMBERS_IN_ALL;
  /** Whose secrets came, and who wasn't told yet. */
  readonly #arrived = new Set<string>();
  /** Connections that stopped waiting at the limit, by each of their names. */
  readonly #expired = new Map<string, { readonly identity: TlsIdentity; readonly names: readonly string[] }>();

  /** `requestSettle` is called, in the middle of a packet, when secrets are to be read ahead or {@link limitWaiting} is due. */
  constructor(secrets: SecretStore, inner: StreamSinkFactory, sink: TlsSink, requestSettle: () => void = () => {}) {
    this.#secrets = secrets;
    this.#inner = inner;
    this.#sink = sink;
    this.#requestSettle = requestSettle;
    secrets.onSecret = (name) => this.#onSecret(name);
  }

  #onSecret(name: string): void {
    if (this.#waiting.size > 0) this.#arrived.add(name);
    const expired = this.#expired.get(name);
    if (expired === undefined) return;
    for (const each of expired.names) this.#expired.delete(each);
    this.#sink.secretCameLate(expired.identity);
  }

  open(connection: TcpConnection): StreamSink {
    return connection.tls === undefined ? new TlsStream(connection, this) : this.#inner.open(connection);
  }

  session(): Session {
    return new Session(this.#secrets);
  }

  report(facts: TlsFacts): void {
    this.#sink.tls(facts);
  }

  get hasSecrets(): boolean {
    return this.#secrets.size > 0;
  }

  numbersToTry(): number {
    const numbers = Math.min(this.#numbersLeft, Math.ceil(MAX_TLS_NUMBERS / this.#secrets.size));
    this.#numbersLeft -= numbers;
    return numbers;
  }

  mayWait(stream: TlsStream): boolean {
    return this.canReadAhead || (this.mayBringSecrets && stream.names.length > 0);
  }

  keeps(stream: TlsStream, bytes: number): void {
    const kept = this.#waiting.get(stream) ?? 0;
    if (bytes === 0) {
      this.#waiting.delete(stream);
      this.#waitingBytes -= kept;
      return;
    }
    this.#waiting.set(stream, kept + bytes);
    this.#waitingBytes += bytes;
    if (this.canReadAhead || this.#waitingBytes > MAX_TLS_WAITING_BYTES) this.#requestSettle();
  }

  /** Some streams wait for their secrets. */
  get isWaiting(): boolean {
    return this.#waiting.size > 0;
  }

  /** No more secrets come: those that still wait go on without. */
  end(): void {
    this.mayBringSecrets = false;
    this.endReadAhead();
  }

  /** All secrets of the files are known. Streams go on, unless a pipe may still bring theirs. */
  endReadAhead(): void {
    this.canReadAhead = false;
    for (const stream of [...this.#waiting.keys()]) stream.resume();
  }

  /** Resumes the streams whose secrets came. Between two packets. */
  resumeArrived(): void {
    if (this.#arrived.size === 0) return;
    const ready = [...this.#waiting.keys()].filter((stream) => stream.names.some((name) => this.#arrived.has(name)));
    this.#arrived.clear();
    for (const stream of ready) stream.resume();
  }

  /** While streams keep too much, ends the wait of the one that has waited longest. Between two packets. */
  limitWaiting(): void {
    for (const stream of this.#waiting.keys()) {
      if (this.#waitingBytes <= MAX_TLS_WAITING_BYTES) return;
      this.#rememberExpired(stream);
      stream.stopWaiting();
    }
  }

  #rememberExpired({ identity, names }: TlsStream): void {
    for (const name of names) this.#expired.set(name, { identity, names });
    for (const oldest of this.#expired.keys()) {
      if (this.#expired.size <= MAX_EXPIRED_NAMES) return;
      this.#expired.delete(oldest);
    }
  }
}
