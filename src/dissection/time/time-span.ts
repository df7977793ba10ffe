import { assignPosition, copyPosition, nanosBetween, type PacketPosition, type PacketTime } from '../../pipeline/capture/packet.ts';

/** Rotated files may overlap for a moment, because packets of different CPUs are not written in order of time. */
export const MIN_OVERLAP_NANOS = 1e9;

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

  include({ first, last }: PacketTimeSpan): void {
    if (first !== null) this.add(first);
    if (last !== null) this.add(last);
  }
}

/** Whether two spans with different clocks overlap. */
export function haveOverlappingClocks(spans: readonly { first: PacketTime; last: PacketTime; clock: number }[]): boolean {
  const endByClock = new Map<number, PacketTime>();
  for (const { first, last, clock } of spans.toSorted((one, other) => nanosBetween(other.first, one.first))) {
    for (const [other, end] of endByClock) if (other !== clock && nanosBetween(first, end) >= MIN_OVERLAP_NANOS) return true;
    if (nanosBetween(endByClock.get(clock) ?? last, last) >= 0) endByClock.set(clock, last);
  }
  return false;
}
