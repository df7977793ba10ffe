import type { DiagnosticSink } from '../../diagnostics.ts';
import { copyPosition, type PacketPosition, packetNamed } from '../capture/packet.ts';

/** Counts the packets of connections that stand in the capture a second time: those of another tap whose clock is behind. */
export class Copies {
  #packets = 0;
  #first: PacketPosition | null = null;

  count(position: PacketPosition): void {
    this.#first ??= copyPosition(position);
    this.#packets++;
  }

  /** Says how many there were. */
  report(diagnostics: DiagnosticSink): void {
    if (this.#first === null) return;
    diagnostics.report({
      code: 'packets-copied',
      message: `${this.#packets} duplicate packets of finished connections are ignored: most likely copies from another tap`,
      ...packetNamed(this.#first),
      count: this.#packets,
    });
  }
}
