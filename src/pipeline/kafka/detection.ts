import { UNDECIDED_BYTES_IN_ALL } from '../../limits.ts';
import { noPosition } from '../capture/packet.ts';
import type { Direction, GapCause } from '../tcp/stream-sink.ts';
import type { ForeignProtocol } from './foreign-protocol.ts';

/** Consecutive bytes from one side count only up to this. They may be a single response of any size, while the client waits in silence. */
const MAX_COUNTED_RUN_BYTES = UNDECIDED_BYTES_IN_ALL / 2;

/** What is known of a connection in which no Kafka request has been found yet, and when to stop looking for one. */
export class Detection {
  /** The captured payload of both directions. */
  bytes = 0;
  /** Some of it may have come from the client. */
  hasClientData = false;
  lastGapCause: GapCause | null = null;
  /** The protocol that a segment in the middle of the stream looked like. That proves nothing, since a record may hold any bytes. */
  resembles: ForeignProtocol | null = null;
  /** The packet with that segment, or else the last one with data. */
  readonly position = noPosition();
  /** Both endpoints as text; null until they are needed. */
  endpoints: readonly string[] | null = null;
  #sender: Direction = 0;
  #runBytes = 0;
  #bytesBefore = 0;

  /** Why bytes are missing that were sent during the capture; null if none are. */
  get loss(): GapCause | null {
    return this.lastGapCause === 'before-capture' ? null : this.lastGapCause;
  }

  /** Counts bytes that one side sent. Returns true once there are so many that a Kafka connection would have shown a request. */
  add(direction: Direction, bytes: number): boolean {
    this.bytes += bytes;
    if (direction !== this.#sender) {
      this.#bytesBefore += Math.min(this.#runBytes, MAX_COUNTED_RUN_BYTES);
      this.#runBytes = 0;
      this.#sender = direction;
    }
    this.#runBytes += bytes;
    return this.#bytesBefore + Math.min(this.#runBytes, MAX_COUNTED_RUN_BYTES) > UNDECIDED_BYTES_IN_ALL;
  }

  /** Whether this side has sent so many consecutive bytes that it isn't searched any more until the other side sends data. */
  isExceededBy(direction: Direction): boolean {
    return direction === this.#sender && this.#runBytes > UNDECIDED_BYTES_IN_ALL;
  }
}
