import { UNDECIDED_BYTES_IN_ALL } from '../../limits.ts';
import type { Direction } from '../tcp/stream-sink.ts';

/** What one side says without a word of the other counts up to this: it may be an answer of any size, for which a client waits. */
const MOST_OF_A_TURN = UNDECIDED_BYTES_IN_ALL / 2;

/** How much the two sides of a connection have said while nothing like a Kafka request was seen. */
export class DetectionBudget {
  #speaker: Direction = 0;
  #bytesInTurn = 0;
  #bytesBefore = 0;

  /** Counts what a side says. Returns whether a client of Kafka's would have shown itself by now. */
  add(direction: Direction, bytes: number): boolean {
    if (direction !== this.#speaker) {
      this.#bytesBefore += Math.min(this.#bytesInTurn, MOST_OF_A_TURN);
      this.#bytesInTurn = 0;
      this.#speaker = direction;
    }
    this.#bytesInTurn += bytes;
    return this.#bytesBefore + Math.min(this.#bytesInTurn, MOST_OF_A_TURN) > UNDECIDED_BYTES_IN_ALL;
  }

  /** A side has said so much at a stretch that it isn't looked at any more until the other one speaks. */
  isExceededBy(direction: Direction): boolean {
    return direction === this.#speaker && this.#bytesInTurn > UNDECIDED_BYTES_IN_ALL;
  }
}
