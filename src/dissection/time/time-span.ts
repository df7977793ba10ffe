import { assignPosition, copyPosition, nanosBetween, type PacketPosition } from '../../pipeline/capture/packet.ts';

/** The earliest and the latest of the packets that have a time. */
export class PacketTimeSpan {
  first: PacketPosition | null = null;
  last: PacketPosition | null = null;

  add(packet: PacketPosition): void {
    const { first, last } = this;
    if (first === null || last === null) {
      if (Number.isNaN(packet.seconds)) return;
      this.first = copyPosition(packet);
      this.last = copyPosition(packet);
    } else if (nanosBetween(last, packet) >= 0) assignPosition(last, packet);
    else if (nanosBetween(first, packet) < 0) this.first = copyPosition(packet);
  }
}
