// The proxy stage removes the PROXY protocol header that a load balancer may send at the start of a TCP stream, and records the original
// client's address. `proxy-header.ts` parses versions 1 and 2. Once the first bytes of a connection have been checked, this stage replaces
// itself with the next one, so it costs nothing afterwards.

import { MAX_PROXY_HEADER_BYTES } from '../../limits.ts';
import { copyPosition, type PacketPosition } from '../capture/packet.ts';
import {
  type CloseCause,
  type Direction,
  type GapCause,
  innerConnection,
  type PositionTest,
  type SegmentAnomaly,
  type StreamSink,
  type StreamSinkFactory,
  type TcpConnection,
} from '../tcp/stream-sink.ts';
import { type ProxyHeader, readProxyHeader } from './proxy-header.ts';

/** Strips the PROXY header from the start of each connection, and passes the rest to `inner`. */
export class ProxyStage implements StreamSinkFactory {
  readonly #inner: StreamSinkFactory;

  constructor(inner: StreamSinkFactory) {
    this.#inner = inner;
  }

  open(connection: TcpConnection): StreamSink {
    return connection.replaceSink === undefined ? this.#inner.open(connection) : new HeaderDetector(connection, this.#inner);
  }
}

/** The buffered part of a header that spans several segments. */
interface PartialHeader {
  readonly direction: Direction;
  readonly bytes: Uint8Array;
  readonly position: PacketPosition;
}

/** The sink of a connection until its first bytes have shown whether there is a header. */
class HeaderDetector implements StreamSink {
  readonly ignoring = false;
  readonly #tcp: TcpConnection;
  readonly #inner: StreamSinkFactory;
  #partial: PartialHeader | null = null;
  /** The next stage's sink; null until the header is found or ruled out. */
  #next: StreamSink | null = null;

  constructor(tcp: TcpConnection, inner: StreamSinkFactory) {
    this.#tcp = tcp;
    this.#inner = inner;
  }

  wants(): boolean {
    return true;
  }

  data(direction: Direction, bytes: Uint8Array, start: number, end: number, position: PacketPosition): void {
    const partial = this.#partial;
    if (this.#next !== null) this.#next.data(direction, bytes, start, end, position);
    else if (partial !== null && partial.direction === direction) {
      // The `slice` of a Buffer is no copy, and would keep all of Node's pool alive.
      const all = new Uint8Array(Buffer.concat([partial.bytes, bytes.subarray(start, end)]));
      this.#partial = null;
      this.#detectHeader(direction, all, 0, all.length, position);
    } else if (partial !== null || direction === 1 - (this.#tcp.opener ?? direction)) {
      this.#withoutHeader().data(direction, bytes, start, end, position);
    } else this.#detectHeader(direction, bytes, start, end, position);
  }

  #detectHeader(direction: Direction, bytes: Uint8Array, start: number, end: number, position: PacketPosition): void {
    const header = readProxyHeader(bytes, start, end);
    if (header === 'incomplete' && end - start < MAX_PROXY_HEADER_BYTES) {
      this.#partial = { direction, bytes: bytes.slice(start, end), position: copyPosition(position) };
    } else if (header === 'incomplete' || header === null) this.#withoutHeader().data(direction, bytes, start, end, position);
    else {
      const sink = this.#openNextStage(connectionAfterHeader(this.#tcp, direction, header));
      if (start + header.length < end) sink.data(direction, bytes, start + header.length, end, position);
    }
  }

  #openNextStage(connection: TcpConnection): StreamSink {
    const sink = this.#inner.open(connection);
    this.#next = sink;
    this.#tcp.replaceSink?.(sink);
    return sink;
  }

  /** There is no header: opens the next stage, and gives it any buffered bytes. */
  #withoutHeader(): StreamSink {
    if (this.#next !== null) return this.#next;
    const sink = this.#openNextStage(this.#tcp);
    if (this.#partial === null) return sink;
    const { direction, bytes, position } = this.#partial;
    sink.data(direction, bytes, 0, bytes.length, position);
    return sink;
  }

  gap(direction: Direction, length: number, cause: GapCause, position: PacketPosition): void {
    this.#withoutHeader().gap(direction, length, cause, position);
  }

  anomaly(direction: Direction, suspicion: SegmentAnomaly, length: number, position: PacketPosition): void {
    this.#withoutHeader().anomaly(direction, suspicion, length, position);
  }

  hasOpen(isOfInterest: PositionTest): boolean {
    return this.#next?.hasOpen(isOfInterest) ?? (this.#partial !== null && isOfInterest(this.#partial.position));
  }

  end(direction: Direction, unacknowledged?: PacketPosition): void {
    this.#withoutHeader().end(direction, unacknowledged);
  }

  close(cause: CloseCause): void {
    this.#withoutHeader().close(cause);
  }
}

/** The connection as later stages see it. The sender of the header is the client, and its stream is known from its first byte. */
function connectionAfterHeader(tcp: TcpConnection, client: Direction, { length, source }: ProxyHeader): TcpConnection {
  return innerConnection(tcp, {
    opener: client,
    headerBytes: length,
    ...(source === null ? {} : { proxiedFor: source }),
    hasKnownStart: (direction) => direction === client || tcp.hasKnownStart(direction),
    seqAt: (direction, offset) => tcp.seqAt(direction, offset),
    replaceSink: (sink) => tcp.replaceSink?.(sink),
  });
}
