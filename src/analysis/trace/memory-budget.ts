import type { PacketPosition } from '../../pipeline/capture/packet.ts';

/** The memory that a trace may still use, by estimate. */
export class TraceMemoryBudget {
  /** The packet at which the budget ran out. */
  exhaustedAt: PacketPosition | null = null;
  #bytesLeft: number;

  constructor(bytes: number) {
    this.#bytesLeft = bytes;
  }

  spend(bytes: number, at: PacketPosition): void {
    this.#bytesLeft -= bytes;
    if (this.#bytesLeft < 0) this.exhaustedAt ??= at;
  }
}
