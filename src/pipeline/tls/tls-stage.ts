// The TLS stage decrypts connections. The Kafka stage inspects the first bytes of every connection anyway, and hands those that are TLS to
// this stage through `dissection/tls/encrypted-traffic.ts`. For the plaintext, this stage opens a new stream of the Kafka stage. So unencrypted
// connections never pass through here, and this folder is loaded only when a TLS connection or a key log appears.
//
// - `record-splitter.ts` splits a direction into records, and `tls-stream.ts` follows the handshake.
// - `client-authentication.ts` decides whether the client had a certificate.
// - `tls-outcome.ts` decides why a connection could not be decrypted.
// - `key-log.ts` parses secrets into `secret-store.ts`. `session.ts` derives the keys from them and from the handshake.
// - `aead-keys.ts` and `cbc-keys.ts` decrypt records.
// - Secrets and handshakes never leave this folder. Other code gets only the plaintext and the summary in `tls-facts.ts`.
//
// Packet loss: record sequence numbers aren't sent, but are an input to each authentication tag. After a loss, the tag identifies the number
// among as many as records fit into the missing bytes. In TLS 1.3 with AES-GCM it is calculated (`gcm-nonce.ts`), and otherwise found by
// trial. The length of the lost plaintext is then known, except for padding, and the Kafka stage continues as after any gap.
//
// Connections that began before the capture: `secret-search.ts` tests all known secrets. A long search pauses, and is finished before the
// next packet.
//
// Late secrets: if a connection lacks its secrets, the files that may hold some are read ahead, at most once
// (`dissection/secrets-ahead.ts`). With a pipe or a growing key log, records are buffered until the secrets arrive, up to
// `MAX_TLS_WAITING_BYTES`.

import { MAX_TLS_WAITING_BYTES } from '../../limits.ts';
import type { StreamSink, StreamSinkFactory, TcpConnection } from '../tcp/stream-sink.ts';
import { RecordBuffers } from './record-buffers.ts';
import { SecretSearch } from './secret-search.ts';
import type { SecretStore } from './secret-store.ts';
import { Session } from './session.ts';
import type { PartialRecord, TlsFacts, TlsIdentity, TlsSink } from './tls-facts.ts';
import { type TlsContext, TlsStream } from './tls-stream.ts';

/**
 * Secret ids remembered for connections that stopped waiting, to report secrets that arrive too late. Beyond this the oldest are evicted.
 */
const MAX_EXPIRED_IDS = 8_192;

/** Turns encrypted byte streams into decrypted ones, with one {@link TlsStream} per connection. */
export class TlsStage implements StreamSinkFactory, TlsContext {
  /** More secrets may arrive from a pipe or a growing key log, so streams that lack theirs wait. */
  mayBringSecrets = false;
  canReadAhead = false;
  hasKeyLog = false;
  readonly buffers = new RecordBuffers();
  readonly search: SecretSearch;
  readonly #secrets: SecretStore;
  readonly #inner: StreamSinkFactory;
  readonly #sink: TlsSink;
  readonly #requestSettle: () => void;
  /** The streams that wait for secrets, with the bytes that each has buffered. The longest wait comes first. */
  readonly #waiting = new Map<TlsStream, number>();
  #waitingBytes = 0;
  /** For each paused search, the function that continues it. */
  readonly #pausedSearches: (() => void)[] = [];
  /** The ids of new secrets that {@link resumeArrived} has not handled yet. */
  readonly #arrived = new Set<string>();
  /** Connections that stopped waiting because of the memory limit, by each of their secret ids. */
  readonly #expired = new Map<string, { readonly identity: TlsIdentity; readonly names: readonly string[] }>();

  /** `requestSettle` is called during a packet, if files should be read ahead, or {@link continueSearch} or {@link limitWaiting} is due. */
  constructor(secrets: SecretStore, inner: StreamSinkFactory, sink: TlsSink, requestSettle: () => void = () => {}) {
    this.#secrets = secrets;
    this.search = new SecretSearch(secrets);
    this.#inner = inner;
    this.#sink = sink;
    this.#requestSettle = requestSettle;
    secrets.onSecret = (id) => this.#onSecret(id);
  }

  #onSecret(id: string): void {
    if (this.#waiting.size > 0) this.#arrived.add(id);
    const expired = this.#expired.get(id);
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

  reportPartialRecord({ identity }: TlsStream, part: PartialRecord): void {
    this.#sink.partialRecord(identity, part);
  }

  get hasSecrets(): boolean {
    return this.#secrets.size > 0;
  }

  pauseSearch(proceed: () => void): void {
    this.#pausedSearches.push(proceed);
    this.#requestSettle();
  }

  get hasPausedSearch(): boolean {
    return this.#pausedSearches.length > 0;
  }

  /** Runs a paused search until it ends or pauses again. Call only between packets. */
  continueSearch(): void {
    this.#pausedSearches.shift()?.();
  }

  mayWait(stream: TlsStream): boolean {
    return this.canReadAhead || (this.mayBringSecrets && stream.secretIds.length > 0);
  }

  trackWaiting(stream: TlsStream, bytes: number): void {
    const buffered = this.#waiting.get(stream) ?? 0;
    if (bytes === 0) {
      this.#waiting.delete(stream);
      this.#waitingBytes -= buffered;
      this.#sink.waiting(this.#waiting.size);
      return;
    }
    this.#waiting.set(stream, buffered + bytes);
    this.#waitingBytes += bytes;
    if (buffered === 0) this.#sink.waiting(this.#waiting.size);
    if (this.canReadAhead || this.#waitingBytes > MAX_TLS_WAITING_BYTES) this.#requestSettle();
  }

  /** Some streams wait for their secrets. */
  get isWaiting(): boolean {
    return this.#waiting.size > 0;
  }

  /** No more secrets will arrive: the waiting streams continue without them. */
  end(): void {
    this.mayBringSecrets = false;
    this.endReadAhead();
  }

  /** All secrets in the files have been read. Resumes the streams; they wait again if a pipe may still bring their secrets. */
  endReadAhead(): void {
    this.canReadAhead = false;
    for (const stream of [...this.#waiting.keys()]) stream.resume();
  }

  /** Resumes the streams whose secrets have arrived. Call only between packets. */
  resumeArrived(): void {
    if (this.#arrived.size === 0) return;
    const ready = [...this.#waiting.keys()].filter((stream) => stream.secretIds.some((id) => this.#arrived.has(id)));
    this.#arrived.clear();
    for (const stream of ready) stream.resume();
  }

  /** Ends the longest waits until the buffered bytes are within the limit. Call only between packets. */
  limitWaiting(): void {
    for (const stream of this.#waiting.keys()) {
      if (this.#waitingBytes <= MAX_TLS_WAITING_BYTES) return;
      this.#rememberExpired(stream);
      stream.stopWaiting();
    }
  }

  #rememberExpired({ identity, secretIds: names }: TlsStream): void {
    for (const id of names) this.#expired.set(id, { identity, names });
    for (const oldest of this.#expired.keys()) {
      if (this.#expired.size <= MAX_EXPIRED_IDS) return;
      this.#expired.delete(oldest);
    }
  }
}
