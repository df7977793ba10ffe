import type { DiagnosticSink } from '../../diagnostics.ts';
import { copyPosition, type PacketPosition, packetDiagnosticFields } from '../capture/packet.ts';

/** Counts packets that repeat a connection after it has ended. They come from a second capture point whose clock is behind. */
export class DuplicatePackets {
  #packets = 0;
  #first: PacketPosition | null = null;

  count(position: PacketPosition): void {
    this.#first ??= copyPosition(position);
    this.#packets++;
  }

  /** Reports the count, if there were any. */
  report(diagnostics: DiagnosticSink): void {
    if (this.#first === null) return;
    diagnostics.report({
      code: 'packets-copied',
      message: `${this.#packets} duplicate packets of finished connections are ignored: most likely copies from another tap`,
      ...packetDiagnosticFields(this.#first),
      count: this.#packets,
    });
  }
}
