import { copyPosition, type PacketPosition } from '../../pipeline/capture/packet.ts';
import type {
  CloseCause,
  Direction,
  GapCause,
  SegmentAnomaly,
  StreamSink,
  StreamSinkFactory,
  TcpConnection,
} from '../../pipeline/tcp/stream-sink.ts';

/** Buffers the calls that one packet causes for a TLS connection, until the decryption code has been loaded. */
export class HeldStream implements StreamSink {
  readonly ignoring = false;
  readonly #connection: TcpConnection;
  readonly #held: ((sink: StreamSink) => void)[] = [];

  constructor(connection: TcpConnection) {
    this.#connection = connection;
  }

  /** Opens the real sink, replays the buffered calls to it, and routes the rest of the connection to it. */
  passTo(sinks: StreamSinkFactory): void {
    const sink = sinks.open(this.#connection);
    this.#connection.replaceSink?.(sink);
    for (const pass of this.#held) pass(sink);
  }

  wants(): boolean {
    return true;
  }

  data(direction: Direction, bytes: Uint8Array, start: number, end: number, position: PacketPosition): void {
    const copy = bytes.slice(start, end);
    const at = copyPosition(position);
    this.#held.push((sink) => sink.data(direction, copy, 0, copy.length, at));
  }

  gap(direction: Direction, length: number, cause: GapCause, position: PacketPosition): void {
    const at = copyPosition(position);
    this.#held.push((sink) => sink.gap(direction, length, cause, at));
  }

  anomaly(direction: Direction, suspicion: SegmentAnomaly, length: number, position: PacketPosition): void {
    const at = copyPosition(position);
    this.#held.push((sink) => sink.anomaly(direction, suspicion, length, at));
  }

  hasOpen(): boolean {
    return this.#held.length > 0;
  }

  end(direction: Direction): void {
    this.#held.push((sink) => sink.end(direction));
  }

  close(cause: CloseCause): void {
    this.#held.push((sink) => sink.close(cause));
  }
}
