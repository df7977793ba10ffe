import { nanosBetween, type Packet, type PacketPosition } from '../../pipeline/capture/packet.ts';
import type { OffsetChange } from '../../pipeline/tcp/connection-facts.ts';
import type { AlignedTimes } from '../interfaces.ts';
import type { ClockAlignment } from './clock-alignment.ts';
import { PacketTimeSpan } from './time-span.ts';

/** Rotated files may overlap for a moment, because packets of different CPUs are not written in order of time. */
const MIN_OVERLAP_NANOS = 1e9;

/** Follows the times of the packets, as they are after the alignment of the clocks. */
export class CaptureTimes implements AlignedTimes {
  /** Null if the clocks aren't aligned. Set it before the first packet. */
  alignment: ClockAlignment | null = null;
  readonly #all = new PacketTimeSpan();
  /** By capture and then by tap, since an archive may hold several taps. */
  readonly #spans: PacketTimeSpan[][] = [];

  add(packet: Packet): void {
    this.#all.add(packet);
    this.#spans[packet.capture] ??= [];
    const byTap = this.#spans[packet.capture] as PacketTimeSpan[];
    byTap[packet.tap] ??= new PacketTimeSpan();
    byTap[packet.tap]?.add(packet);
  }

  get first(): PacketPosition | null {
    return this.#all.first;
  }

  get last(): PacketPosition | null {
    return this.#all.last;
  }

  get shiftsNanos(): number[] {
    return Array.from(this.alignment?.clocks ?? [], (clock) => clock?.shiftNanos ?? 0);
  }

  get offsetChanges(): readonly OffsetChange[] {
    return this.alignment?.offsetChanges ?? [];
  }

  get hasUnalignedClocks(): boolean {
    const spans = this.#spans.flatMap((byTap, capture) =>
      byTap.flatMap(({ first, last }, tap) =>
        first && last ? { first, last, reference: this.alignment?.clocks[capture]?.reference ?? tap } : [],
      ),
    );
    const endByReference = new Map<number, PacketPosition>();
    for (const { first, last, reference } of spans.sort((one, other) => nanosBetween(other.first, one.first))) {
      for (const [other, end] of endByReference) if (other !== reference && nanosBetween(first, end) >= MIN_OVERLAP_NANOS) return true;
      if (nanosBetween(endByReference.get(reference) ?? last, last) >= 0) endByReference.set(reference, last);
    }
    return false;
  }
}
