import { UNDECIDED_BYTES_IN_ALL } from '../../limits.ts';
import type { Direction } from '../tcp/stream-sink.ts';

/** Consecutive bytes from one side count only up to this. They may be a single response of any size, while the client waits in silence. */
const MAX_COUNTED_RUN_BYTES = UNDECIDED_BYTES_IN_ALL / 2;

/** Counts the bytes of a connection in which no Kafka request has been found yet, to decide when to stop looking. */
export class DetectionBudget {
  #sender: Direction = 0;
  #runBytes = 0;
  #bytesBefore = 0;

  /** Counts bytes that one side sent. Returns true once there are so many that a Kafka connection would have shown a request. */
  add(direction: Direction, bytes: number): boolean {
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
