import type { PacketPosition } from '../capture/packet.ts';
import { seqGt, seqLe, seqLt, seqMax, seqMin } from './seq.ts';

/** Bytes `[from, to)` that aren't there yet. */
export interface SkippedHole {
  readonly from: number;
  readonly to: number;
  /** The packet that showed the hole, and how many of its connection came before. */
  readonly position: PacketPosition;
  readonly arrival: number;
}

/**
 * Holes of a direction that were passed over at once, since nobody looks at their bytes. They aren't lost yet: what comes late fills them, and
 * only what is left after a while is missing. Oldest first.
 */
export class SkippedHoles {
  #holes: SkippedHole[] = [];

  get count(): number {
    return this.#holes.length;
  }

  get oldest(): SkippedHole | null {
    return this.#holes[0] ?? null;
  }

  add(hole: SkippedHole): void {
    this.#holes.push(hole);
  }

  dropOldest(): void {
    this.#holes.shift();
  }

  /** The bytes `[from, to)` came. */
  fill(from: number, to: number): void {
    if (!this.#holes.some((hole) => seqLt(hole.from, to) && seqGt(hole.to, from))) return;
    const left: SkippedHole[] = [];
    for (const hole of this.#holes) {
      const { position, arrival } = hole;
      const start = seqMax(from, hole.from);
      const end = seqMin(to, hole.to);
      if (seqLe(end, start)) {
        left.push(hole);
        continue;
      }
      // Not spread from the hole: objects of another shape cost a twentieth of `npm run bench -- --only lossy`.
      if (start !== hole.from) left.push({ from: hole.from, to: start, position, arrival });
      if (end !== hole.to) left.push({ from: end, to: hole.to, position, arrival });
    }
    this.#holes = left;
  }
}
