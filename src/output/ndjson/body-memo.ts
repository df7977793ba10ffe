import type { Tape } from '../../protocol/decode/decoded.ts';
import type { ByteBuffer } from '../byte-buffer.ts';

/**
 * What was written of messages that come again and again, by the tapes that last for them. `npm run bench -- --only dense` takes a tenth less
 * time by it than by the memory of their elements alone, and two fifths less for trees.
 */
export class BodyMemo {
  readonly #maxBytes: number;
  /** In the pieces in which it was written out. */
  readonly #written = new Map<Tape, readonly Uint8Array[]>();
  #bytes = 0;
  /** Bytes written again since all was forgotten. */
  #served = 0;
  #isWorthIt = true;

  /** Forgets all where it would be more than `maxBytes`, and keeps nothing more if little came again by then: to keep costs as much as to write. */
  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** Appends what `write` appends, which is always the same for a tape, and is called the first time only. */
  write(out: ByteBuffer, tape: Tape, write: () => void): void {
    const known = this.#written.get(tape);
    if (known !== undefined) {
      for (const piece of known) {
        out.spill();
        out.all(piece);
        this.#served += piece.length;
      }
    } else if (this.#isWorthIt) this.#keep(tape, copyOf(out, write));
    else write();
  }

  #keep(tape: Tape, written: readonly Uint8Array[]): void {
    this.#written.set(tape, written);
    for (const piece of written) this.#bytes += piece.length;
    if (this.#bytes <= this.#maxBytes) return;
    this.#isWorthIt = this.#served > this.#bytes;
    this.#written.clear();
    this.#bytes = 0;
    this.#served = 0;
  }
}

/** A copy of all that `write` appends, though it may be written out in pieces meanwhile. */
function copyOf(out: ByteBuffer, write: () => void): readonly Uint8Array[] {
  const { drain } = out;
  const pieces: Uint8Array[] = [];
  let from = out.length;
  const take = () => {
    pieces.push(new Uint8Array(out.view().subarray(from)));
    from = 0;
  };
  out.drain =
    drain &&
    (() => {
      take();
      drain();
    });
  write();
  out.drain = drain;
  take();
  return pieces;
}
