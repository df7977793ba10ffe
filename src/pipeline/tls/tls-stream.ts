import { copyPosition, type PacketPosition } from '../capture/packet.ts';
import {
  type CloseCause,
  type Direction,
  type GapCause,
  opposite,
  type PositionTest,
  type StreamSink,
  type Suspicion,
  type TcpConnection,
} from '../tcp/stream-sink.ts';
import { TrafficKeys } from './aead-keys.ts';
import { alertMeaning } from './alerts.ts';
import { CarrierList, type Carriers } from './carriers.ts';
import { distinguishedName, readCertificate } from './certificate.ts';
import { cipherSuiteName } from './cipher-suites.ts';
import { HandshakeMessages } from './handshake-messages.ts';
import { readClientHello, readServerHello } from './hellos.ts';
import type { RecordBuffers } from './record-buffers.ts';
import { HEAD_BYTES, type RecordKeys } from './record-keys.ts';
import { ContentType, RecordSplitter } from './record-splitter.ts';
import { SealedSide } from './sealed-side.ts';
import { type Epoch, type Sender, type Session, TLS_1_2, TLS_1_3 } from './session.ts';
import type { CertificateFacts, TlsAlert, TlsFacts, TlsIdentity, TlsReason } from './tls-facts.ts';

/** Types of handshake messages that matter here (RFC 8446, section 4). */
const Message = { clientHello: 1, serverHello: 2, certificate: 11, finished: 20, keyUpdate: 24 } as const;
const versionNames = new Map([
  [0x0300, 'SSLv3'],
  [0x0301, 'TLSv1'],
  [0x0302, 'TLSv1.1'],
  [TLS_1_2, 'TLSv1.2'],
  [TLS_1_3, 'TLSv1.3'],
]);
const ALERT_LEVEL_WARNING = 1;
/** Records in a row that a side's keys may fail to open; then no further one is tried. */
const MAX_FAILURES = 8;
/** The same where the handshake is missing, and each record is tried with all secrets there are. */
const MAX_GUESSED_RECORDS = 3;

/** What the streams of a run have in common. */
export interface TlsContext {
  readonly buffers: RecordBuffers;
  session(): Session;
  /** Takes what was decrypted. */
  open(connection: TcpConnection): StreamSink;
  report(facts: TlsFacts): void;
  /** There are secrets, be they of whatever connection. */
  readonly hasSecrets: boolean;
  /** Numbers of records that may be tried with each of `secrets` secrets; 0 where too many were tried in this run. */
  numbersToTry(): number;
  /** Files may hold further secrets, which are read before the next packet if a stream waits. */
  readonly canReadAhead: boolean;
  /** Whether a stream may wait for its secrets, and keep so many bytes meanwhile. */
  mayWait(stream: TlsStream): boolean;
  keeps(stream: TlsStream, bytes: number): void;
}

/** Memory of a waiting record beside its bytes, and of a gap between such records. */
const KEPT_RECORD_BYTES = 512;
/** Memory of a waiting stream itself, with its TCP connection: both stay after the connection has ended. */
const KEPT_STREAM_BYTES = 4096;

/** One TLS connection: follows its handshake, and passes on what its sides sent, decrypted, as a connection of its own. */
export class TlsStream implements StreamSink {
  ignoring = false;
  readonly #tcp: TcpConnection;
  readonly #context: TlsContext;
  readonly #session: Session;
  readonly #splitters: readonly [RecordSplitter, RecordSplitter];
  readonly #messages = [new HandshakeMessages(), new HandshakeMessages()] as const;
  readonly #sides = [new SealedSide(), new SealedSide()] as const;
  #client: Direction | null;
  #inner: StreamSink | null = null;
  /** What came while the secrets are waited for, to be done once they are there; null where nothing is. */
  #waiting: (() => void)[] | null = null;
  #first: PacketPosition | null = null;
  #certificate: CertificateFacts | null = null;
  #clientCertificate: CertificateFacts | null = null;
  /** The client was asked for a certificate, and sent an empty list. */
  #lacksCertificate = false;
  #alert: TlsAlert | null = null;
  #isReported = false;
  #hasGap = false;
  /** Secrets may still be waited for. */
  #mayWaitForKeys = true;

  constructor(tcp: TcpConnection, context: TlsContext) {
    this.#tcp = tcp;
    this.#context = context;
    this.#session = context.session();
    this.#client = tcp.opener;
    this.#splitters = [this.#splitter(0), this.#splitter(1)];
  }

  #splitter(direction: Direction): RecordSplitter {
    return new RecordSplitter(
      {
        record: (record, carriers) => this.#record(direction, record, carriers),
        missing: (length, cause, position) => this.#missing(direction, length, cause, position),
      },
      this.#context.buffers,
      !this.#tcp.beginsWhole(direction),
      direction === this.#tcp.opener ? this.#tcp.headerBytes : 0,
    );
  }

  /** By which its secrets are known: in the client random's hex, or the session id's. Null while it said nothing. */
  get names(): readonly string[] {
    const { client, server } = this.#session;
    return [client?.random ?? '', server?.sessionId ?? ''].filter((name) => name !== '');
  }

  get identity(): TlsIdentity {
    const client = this.#client ?? this.#tcp.likelyClient ?? 0;
    return { stream: this.#tcp.stream, client: this.#tcp.endpoint(client), server: this.#tcp.endpoint(opposite(client)) };
  }

  wants(): boolean {
    return !this.ignoring;
  }

  data(direction: Direction, bytes: Uint8Array, start: number, end: number, position: PacketPosition): void {
    this.#first ??= copyPosition(position);
    if (!this.ignoring) this.#splitters[direction].data(bytes, start, end, position);
  }

  gap(direction: Direction, length: number, cause: GapCause, position: PacketPosition): void {
    this.#first ??= copyPosition(position);
    this.#hasGap = true;
    if (!this.ignoring) this.#splitters[direction].gap(length, cause, position);
  }

  suspect(direction: Direction, suspicion: Suspicion, length: number, position: PacketPosition): void {
    this.#inner?.suspect(direction, suspicion, length, position);
  }

  hasOpen(isAsked: PositionTest): boolean {
    if (this.ignoring) return false;
    return this.#splitters.some((splitter) => splitter.hasOpen(isAsked)) || this.#inner?.hasOpen(isAsked) === true;
  }

  end(direction: Direction): void {
    this.#orLater(() => {
      this.#reportMissing(direction);
      this.#inner?.end(direction);
    });
  }

  /** Secrets may come behind the end as well. */
  close(cause: CloseCause): void {
    this.#orLater(() => this.#close(cause));
  }

  #close(cause: CloseCause): void {
    for (const direction of [0, 1] as const) this.#reportMissing(direction);
    this.#inner?.close(cause);
    this.#report(this.#reason());
  }

  /** Secrets came, or none will come any more: goes on with what had to wait. */
  resume(): void {
    const waiting = this.#waiting;
    if (waiting === null) return;
    this.#waiting = null;
    this.#context.keeps(this, 0);
    for (const go of waiting) go();
  }

  /** The secrets didn't come in time. */
  stopWaiting(): void {
    this.#mayWaitForKeys = false;
    this.resume();
  }

  /** Does something now, or in its turn once the secrets are there. */
  #orLater(go: () => void): void {
    if (this.#waiting === null) go();
    else this.#waiting.push(go);
  }

  #missing(direction: Direction, length: number, cause: GapCause, position: PacketPosition): void {
    if (this.#waiting !== null) {
      const at = copyPosition(position);
      this.#waiting.push(() => this.#missing(direction, length, cause, at));
      this.#context.keeps(this, KEPT_RECORD_BYTES);
      return;
    }
    this.#messages[direction].forget();
    this.#sides[direction].skip(length, cause, position);
  }

  #record(direction: Direction, record: Uint8Array, carriers: Carriers): void {
    if (this.ignoring) return;
    if (this.#waiting !== null) {
      this.#keep(this.#waiting, direction, record, carriers);
      return;
    }
    const side = this.#sides[direction];
    const type = record[0] as number;
    if (type === ContentType.changeCipherSpec) {
      // In TLS 1.3 it means nothing (RFC 8446, appendix D.4).
      if (this.#session.version === TLS_1_3) return;
      side.isSealed = true;
      side.epoch = 'application';
      side.keys = null;
    } else if (side.isSealed || type === ContentType.applicationData) this.#sealed(direction, record, carriers);
    else this.#content(direction, type, record.subarray(HEAD_BYTES), HEAD_BYTES, carriers);
  }

  #keep(waiting: (() => void)[], direction: Direction, record: Uint8Array, carriers: Carriers): void {
    const copy = new Uint8Array(record);
    const carried = CarrierList.copyOf(carriers);
    waiting.push(() => this.#record(direction, copy, carried));
    this.#context.keeps(this, KEPT_RECORD_BYTES + copy.length);
  }

  #sealed(direction: Direction, record: Uint8Array, carriers: Carriers): void {
    const side = this.#sides[direction];
    const content = side.failures > MAX_FAILURES ? null : this.#open(direction, record);
    if (content !== null) {
      this.#opened(direction, record[0] as number, content, carriers);
      return;
    }
    if (this.#lacksSecret(direction) && this.#context.mayWait(this)) {
      this.#waiting = [];
      this.#context.keeps(this, KEPT_STREAM_BYTES);
      this.#keep(this.#waiting, direction, record, carriers);
      return;
    }
    side.failures++;
    side.skip(record.length, 'not-decrypted', carriers.position(0));
    if (this.#isUndecryptable) this.#stopDecrypting();
  }

  /** The secret for a side's next record isn't there, but may come. */
  #lacksSecret(direction: Direction): boolean {
    const { epoch, keys } = this.#sides[direction];
    const session = this.#session;
    if (!this.#mayWaitForKeys || keys !== null) return false;
    // Without a ServerHello the secret can only be guessed, so nothing would tell when a pipe has brought it.
    if (session.suite === null) return session.server === null && this.#context.canReadAhead;
    const sender = this.#sender(direction);
    return session.keys(sender, epoch) === null && session.keys(sender, 'application') === null;
  }

  #opened(direction: Direction, type: number, content: Buffer, carriers: Carriers): void {
    const { contentOffset } = this.#sides[direction].keys as RecordKeys;
    if (this.#session.version !== TLS_1_3) {
      this.#content(direction, type, content, contentOffset, carriers);
      return;
    }
    // The type stands behind the content, and zeros behind that (RFC 8446, section 5.4).
    let last = content.length - 1;
    while (last > 0 && content[last] === 0) last--;
    this.#content(direction, content[last] ?? 0, content.subarray(0, Math.max(0, last)), contentOffset, carriers);
  }

  /** What is in an encrypted record; null where no key opens it. */
  #open(direction: Direction, record: Uint8Array): Buffer | null {
    const side = this.#sides[direction];
    if (side.keys !== null && side.unread === 0) {
      const content = side.keys.open(record);
      if (content !== null) return content;
    }
    if (this.#session.suite === null && this.#session.server === null) return this.#guess(direction, record);
    const sender = this.#sender(direction);
    const numbers = this.#session.server === null && !side.hasOpened ? this.#context.numbersToTry() : side.possibleNumbers;
    for (const epoch of ['handshake', 'application'] as const) {
      for (const keys of this.#possibleKeys(side, sender, epoch)) {
        const { number } = keys;
        if (!keys.seek(record, numbers)) continue;
        side.epoch = epoch;
        side.opened(keys, keys.number - number);
        return keys.open(record);
      }
    }
    return null;
  }

  /** Keys that may open a side's next record, where those that it had don't, or records are missing. */
  *#possibleKeys(side: SealedSide, sender: Sender, epoch: Epoch): Generator<RecordKeys> {
    const { keys } = side;
    if (side.epoch === epoch && keys !== null) {
      yield keys;
      if (epoch === 'application' && keys instanceof TrafficKeys) yield keys.updated();
    } else if (side.epoch === epoch || epoch === 'application') {
      const first = this.#session.keys(sender, epoch);
      if (first !== null) yield first;
    }
  }

  /** Without a ServerHello: tries all secrets that may be this side's. */
  #guess(direction: Direction, record: Uint8Array): Buffer | null {
    const side = this.#sides[direction];
    const wanted = this.#client === null ? null : this.#sender(direction);
    for (const { keys, random, sender, epoch } of this.#session.possibleKeys()) {
      if (wanted !== null && sender !== wanted) continue;
      const numbers = this.#session.client === null ? this.#context.numbersToTry() : side.possibleNumbers;
      if (numbers === 0) return null;
      if (!keys.seek(record, numbers)) continue;
      this.#session.found(random, keys.suite);
      this.#client = sender === 'client' ? direction : opposite(direction);
      side.epoch = epoch;
      side.opened(keys, 0);
      return keys.open(record);
    }
    return null;
  }

  #sender(direction: Direction): Sender {
    return direction === this.#client ? 'client' : 'server';
  }

  /** `offset`: where in the record the content began. */
  #content(direction: Direction, type: number, content: Uint8Array, offset: number, carriers: Carriers): void {
    if (type === ContentType.applicationData) this.#deliver(direction, content, offset, carriers);
    else if (type === ContentType.alert) this.#alerted(direction, content, carriers.position(0));
    else if (type === ContentType.handshake) {
      this.#messages[direction].read(content, (message, body) => this.#message(direction, message, body));
    }
  }

  /** Passes on what was decrypted, each part with the packet that carried it. */
  #deliver(direction: Direction, content: Uint8Array, offset: number, carriers: Carriers): void {
    const side = this.#sides[direction];
    this.#inner ??= this.#context.open(this.#decrypted());
    const inner = this.#inner;
    if (side.missing > 0) inner.gap(direction, side.missing, side.unreadCause, side.unreadAt);
    side.places.contentOffset += side.missing;
    side.missing = 0;
    side.places.add(content.length, carriers.streamOffset + offset);
    let at = 0;
    for (let i = 0; at < content.length && i < carriers.count; i++) {
      const until = Math.min(content.length, carriers.end(i) - offset);
      if (until <= at) continue;
      inner.data(direction, content, at, until, carriers.position(i));
      at = until;
    }
    if (inner.ignoring) this.ignoring = true;
  }

  /** A connection that resumes another shows no certificates, and the client stays who it was. */
  get #certificateName(): string | null | undefined {
    if (this.#clientCertificate !== null) return distinguishedName(this.#clientCertificate);
    return this.#certificate === null ? undefined : null;
  }

  /** The connection as those see it who take what was decrypted. */
  #decrypted(): TcpConnection {
    const tcp = this.#tcp;
    const { suite, version } = this.#session;
    const isWhole = this.#session.client !== null;
    const certificateName = this.#certificateName;
    const serverName = this.#session.client?.serverName;
    return {
      stream: tcp.stream,
      opener: tcp.opener,
      natDuplicateOf: tcp.natDuplicateOf ?? null,
      lifetime: tcp.lifetime,
      redirected: tcp.redirected ?? null,
      tls: { version: versionNames.get(version ?? 0) ?? '', cipher: suite?.name ?? '' },
      ...(certificateName === undefined ? {} : { certificateName }),
      ...(serverName ? { serverName } : {}),
      ...(tcp.proxiedFor === undefined ? {} : { proxiedFor: tcp.proxiedFor }),
      seqAt: (direction, offset) => {
        const streamOffset = this.#sides[direction].places.streamOffset(offset);
        return streamOffset === null ? null : tcp.seqAt(direction, streamOffset);
      },
      endpoint: (direction) => tcp.endpoint(direction),
      beginsWhole: (direction) => isWhole && tcp.beginsWhole(direction),
      hasPackets: (direction) => tcp.hasPackets(direction),
    };
  }

  /** Tells of what wasn't read at a side's end. */
  #reportMissing(direction: Direction): void {
    const side = this.#sides[direction];
    this.#splitters[direction].end(side.unreadAt);
    if (side.unread > 0) this.#inner?.gap(direction, side.unread, side.unreadCause, side.unreadAt);
    side.unread = 0;
  }

  #message(direction: Direction, type: number, body: Buffer): void {
    const session = this.#session;
    const side = this.#sides[direction];
    if (type === Message.clientHello) {
      this.#client = direction;
      session.client = readClientHello(body) ?? session.client;
    } else if (type === Message.serverHello) {
      const hello = readServerHello(body);
      if (hello !== null) session.greeted(hello);
    } else if (type === Message.certificate) {
      const certificate = readCertificate(body, session.version === TLS_1_3);
      if (direction === this.#client) this.#lacksCertificate = body.every((byte) => byte === 0);
      if (direction === this.#client) this.#clientCertificate ??= certificate;
      else this.#certificate ??= certificate;
    } else if (type === Message.finished && session.version === TLS_1_3) {
      side.epoch = 'application';
      side.keys = null;
    } else if (type === Message.keyUpdate && side.keys instanceof TrafficKeys) side.keys = side.keys.updated();
  }

  #alerted(direction: Direction, [level, code = 0]: Uint8Array, position: PacketPosition): void {
    // A connection goes on after a warning (RFC 5246, section 7.2.2). TLS 1.3 ignores the level (RFC 8446, section 6).
    if (level === ALERT_LEVEL_WARNING && this.#session.version !== TLS_1_3) return;
    const meaning = alertMeaning(code, this.#lacksCertificate && direction !== this.#client);
    if (meaning !== null) this.#alert ??= { from: this.#sender(direction), code, ...meaning, at: copyPosition(position) };
  }

  /** Nothing of it was read, and nothing will be. */
  get #isUndecryptable(): boolean {
    const [first, second] = this.#sides;
    if (first.hasOpened || second.hasOpened) return false;
    const { client, server, suite, hasSecrets } = this.#session;
    // Before TLS 1.3 a side's alerts are in clear until its own ChangeCipherSpec (RFC 5246, section 7.1).
    if (server !== null && first.isSealed !== second.isSealed && first.failures + second.failures <= MAX_FAILURES) return false;
    // OpenSSL refuses a certificate in clear in TLS 1.3 too, before its first encrypted record.
    const isClientInClear = this.#client !== null && this.#sides[this.#client].failures === 0;
    if (server !== null && isClientInClear && this.#alert === null && first.failures + second.failures <= MAX_FAILURES) return false;
    if (server !== null && suite === null) return true;
    if (client !== null && !hasSecrets) return true;
    const most = client === null ? MAX_GUESSED_RECORDS : MAX_FAILURES;
    return !this.#context.hasSecrets || Math.max(first.failures, second.failures) > most;
  }

  #stopDecrypting(): void {
    this.ignoring = true;
    for (const splitter of this.#splitters) splitter.end(this.#sides[0].unreadAt);
    this.#report(this.#reason());
  }

  #reason(): TlsReason | null {
    const { client, server, suite, hasSecrets, version } = this.#session;
    if (this.#inner?.ignoring) return 'not-kafka';
    if (this.#inner === null && this.#alert !== null) return 'handshake-failed';
    const [first, second] = this.#sides;
    if (first.hasOpened && second.hasOpened) return null;
    if (first.hasOpened || second.hasOpened) return first.failures + second.failures === 0 ? null : 'one-side-only';
    if (server !== null && version !== null && version < TLS_1_2) return 'version-unsupported';
    if (server !== null && suite === null) return 'cipher-unsupported';
    if (first.failures + second.failures === 0 && !this.#hasGap)
      return server === null && client !== null ? 'not-answered' : 'handshake-failed';
    if (!this.#context.hasSecrets) return 'no-key-log';
    if (client === null || (server === null && hasSecrets)) return 'no-handshake';
    return hasSecrets ? 'damaged' : 'no-secret';
  }

  #report(reason: TlsReason | null): void {
    if (this.#isReported) return;
    this.#isReported = true;
    const { client, server, suite, version } = this.#session;
    this.#context.report({
      ...this.identity,
      first: this.#first ?? this.#sides[0].unreadAt,
      serverName: client?.serverName ?? null,
      version: version === null ? null : (versionNames.get(version) ?? `0x${version.toString(16)}`),
      cipher: server === null ? (suite?.name ?? null) : cipherSuiteName(server.suite),
      certificate: this.#certificate,
      decrypted: reason === null || this.#inner !== null,
      reason,
      alert: this.#alert,
    });
  }
}
