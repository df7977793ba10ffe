import { noPosition } from '../../src/pipeline/capture/packet.ts';
import type { Direction, StreamSink, TcpConnection } from '../../src/pipeline/tcp/stream-sink.ts';
import { KeyLog } from '../../src/pipeline/tls/key-log.ts';
import { SecretStore } from '../../src/pipeline/tls/secret-store.ts';
import type { TlsFacts, TlsSink } from '../../src/pipeline/tls/tls-facts.ts';
import { TlsStage } from '../../src/pipeline/tls/tls-stage.ts';

/** A part of one direction of a TCP stream: either data, or a gap of `missing` bytes. */
export type Piece =
  { readonly direction: Direction; readonly bytes: Uint8Array } | { readonly direction: Direction; readonly missing: number };

/** The output of the TLS stage for one connection. */
export interface Decrypted {
  /** The plaintext of each direction. */
  readonly content: readonly [Buffer, Buffer];
  /** The same plaintext, split wherever the stage reported a gap. */
  readonly parts: readonly [Buffer[], Buffer[]];
  /** The lengths of those gaps. */
  readonly gaps: readonly [number[], number[]];
  readonly facts: TlsFacts;
}

/**
 * Runs a connection through the TLS stage with the secrets in `keyLog`. `hasKnownStart` says whether the capture includes the start of the
 * connection.
 */
export function decrypt(pieces: Iterable<Piece>, keyLog: string, hasKnownStart = true): Decrypted {
  const parts: [Buffer[], Buffer[]] = [[Buffer.alloc(0)], [Buffer.alloc(0)]];
  const gaps: [number[], number[]] = [[], []];
  const told: TlsFacts[] = [];
  const inner: StreamSink = {
    ignoring: false,
    wants: () => true,
    data(direction, bytes, start, end) {
      parts[direction].push(Buffer.concat([parts[direction].pop() ?? Buffer.alloc(0), bytes.subarray(start, end)]));
    },
    gap(direction, length) {
      parts[direction].push(Buffer.alloc(0));
      gaps[direction].push(length);
    },
    anomaly() {},
    hasOpen: () => false,
    end() {},
    close() {},
  };
  const stage = tlsStage(keyLog, inner, { tls: (facts) => told.push(facts) });
  const sink = stage.open(connection(hasKnownStart));
  const at = noPosition();
  for (const piece of pieces) {
    at.number++;
    if ('bytes' in piece) sink.data(piece.direction, piece.bytes, 0, piece.bytes.length, at);
    else sink.gap(piece.direction, piece.missing, 'gap', at);
    while (stage.hasPausedSearch) stage.continueSearch();
  }
  sink.close('closed');
  const [facts] = told;
  if (facts === undefined || told.length > 1) throw new Error(`told ${told.length} times`);
  return { content: [Buffer.concat(parts[0]), Buffer.concat(parts[1])], parts, gaps, facts };
}

/** Opens a connection in a new TLS stage and returns the sink for its TCP data. The stage passes the plaintext to `inner`. */
export function decryptor(keyLog: string, inner: StreamSink, sink: Pick<TlsSink, 'tls'>): StreamSink {
  return tlsStage(keyLog, inner, sink).open(connection(true));
}

function tlsStage(keyLog: string, inner: StreamSink, sink: Pick<TlsSink, 'tls'>): TlsStage {
  const secrets = new SecretStore();
  const log = new KeyLog(secrets);
  log.read(Buffer.from(keyLog, 'latin1'));
  log.end();
  return new TlsStage(secrets, { open: () => inner }, { ...sink, secretCameLate() {}, partialRecord() {}, waiting() {} });
}

/** A TCP connection between two made-up endpoints. */
export function connection(hasKnownStart: boolean): TcpConnection {
  return {
    stream: 0,
    opener: hasKnownStart ? 0 : null,
    endpoint: (direction) => (direction === 0 ? '10.0.0.1:50000' : '10.0.0.2:9093'),
    hasKnownStart: () => hasKnownStart,
    seqAt: (_direction, streamOffset) => streamOffset,
    hasPackets: () => true,
  };
}
