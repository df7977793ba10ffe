import { MAX_PROXY_HEADER_BYTES } from '../../limits.ts';
import { copyPosition, type PacketPosition } from '../capture/packet.ts';
import type {
  CloseCause,
  Direction,
  GapCause,
  PositionTest,
  StreamSink,
  StreamSinkFactory,
  Suspicion,
  TcpConnection,
} from '../tcp/stream-sink.ts';
import { type ProxyHeader, readProxyHeader } from './proxy-header.ts';

/** Takes PROXY protocol headers off the beginnings of connections. A connection goes on without this stage as soon as its first bytes were looked at. */
export class ProxyStage implements StreamSinkFactory {
  readonly #inner: StreamSinkFactory;

  constructor(inner: StreamSinkFactory) {
    this.#inner = inner;
  }

  open(connection: TcpConnection): StreamSink {
    return connection.replaceSink === undefined ? this.#inner.open(connection) : new FirstBytes(connection, this.#inner);
  }
}

/** The beginning of a header that came in several segments. */
interface Beginning {
  readonly direction: Direction;
  readonly bytes: Uint8Array;
  readonly position: PacketPosition;
}

/** A connection until its first bytes were looked at. */
class FirstBytes implements StreamSink {
  readonly ignoring = false;
  readonly #tcp: TcpConnection;
  readonly #inner: StreamSinkFactory;
  #beginning: Beginning | null = null;
  /** Who takes what comes, once that is settled. */
  #next: StreamSink | null = null;

  constructor(tcp: TcpConnection, inner: StreamSinkFactory) {
    this.#tcp = tcp;
    this.#inner = inner;
  }

  wants(): boolean {
    return true;
  }

  data(direction: Direction, bytes: Uint8Array, start: number, end: number, position: PacketPosition): void {
    const beginning = this.#beginning;
    if (this.#next !== null) this.#next.data(direction, bytes, start, end, position);
    else if (beginning !== null && beginning.direction === direction) {
      const all = Buffer.concat([beginning.bytes, bytes.subarray(start, end)]);
      this.#beginning = null;
      this.#look(direction, all, 0, all.length, position);
    } else if (beginning !== null || direction === 1 - (this.#tcp.opener ?? direction)) {
      this.#passOn().data(direction, bytes, start, end, position);
    } else this.#look(direction, bytes, start, end, position);
  }

  #look(direction: Direction, bytes: Uint8Array, start: number, end: number, position: PacketPosition): void {
    const header = readProxyHeader(bytes, start, end);
    if (header === 'incomplete' && end - start < MAX_PROXY_HEADER_BYTES) {
      this.#beginning = { direction, bytes: bytes.slice(start, end), position: copyPosition(position) };
    } else if (header === 'incomplete' || header === null) this.#passOn().data(direction, bytes, start, end, position);
    else {
      const sink = this.#passTo(behindHeader(this.#tcp, direction, header));
      if (start + header.length < end) sink.data(direction, bytes, start + header.length, end, position);
    }
  }

  #passTo(connection: TcpConnection): StreamSink {
    const sink = this.#inner.open(connection);
    this.#next = sink;
    this.#tcp.replaceSink?.(sink);
    return sink;
  }

  /** There is no header: whoever comes next takes all there was. */
  #passOn(): StreamSink {
    if (this.#next !== null) return this.#next;
    const sink = this.#passTo(this.#tcp);
    if (this.#beginning === null) return sink;
    const { direction, bytes, position } = this.#beginning;
    sink.data(direction, bytes, 0, bytes.length, position);
    return sink;
  }

  gap(direction: Direction, length: number, cause: GapCause, position: PacketPosition): void {
    this.#passOn().gap(direction, length, cause, position);
  }

  suspect(direction: Direction, suspicion: Suspicion, length: number, position: PacketPosition): void {
    this.#passOn().suspect(direction, suspicion, length, position);
  }

  hasOpen(isAsked: PositionTest): boolean {
    return this.#next?.hasOpen(isAsked) ?? (this.#beginning !== null && isAsked(this.#beginning.position));
  }

  end(direction: Direction, unacknowledged?: PacketPosition): void {
    this.#passOn().end(direction, unacknowledged);
  }

  close(cause: CloseCause): void {
    this.#passOn().close(cause);
  }
}

/** The connection as those see it who take what stands behind the header. Whoever sent that is the client, and began with it. */
function behindHeader(tcp: TcpConnection, client: Direction, { length, source }: ProxyHeader): TcpConnection {
  return {
    stream: tcp.stream,
    opener: client,
    natDuplicateOf: tcp.natDuplicateOf ?? null,
    lifetime: tcp.lifetime,
    redirected: tcp.redirected ?? null,
    headerBytes: length,
    ...(source === null ? {} : { proxiedFor: source }),
    endpoint: (direction) => tcp.endpoint(direction),
    beginsWhole: (direction) => direction === client || tcp.beginsWhole(direction),
    seqAt: (direction, offset) => tcp.seqAt(direction, offset),
    hasPackets: (direction) => tcp.hasPackets(direction),
    replaceSink: (sink) => tcp.replaceSink?.(sink),
  };
}
