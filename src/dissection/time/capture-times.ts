import { durationText } from '../../base/text/quantities.ts';
import type { DiagnosticSink } from '../../diagnostics.ts';
import type { Packet, PacketPosition } from '../../pipeline/capture/packet.ts';
import type { OffsetChange, SetBack } from '../../pipeline/tcp/connection-facts.ts';
import type { AlignedTimes } from '../interfaces.ts';
import type { ClockAlignment } from '../sources/clocks.ts';
import { haveOverlappingClocks, PacketTimeSpan } from './time-span.ts';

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

  get shiftsNanos(): readonly number[] {
    return this.alignment?.shiftsNanos ?? [];
  }

  get offsetChanges(): readonly OffsetChange[] {
    return this.alignment?.offsetChanges ?? [];
  }

  get setBacks(): readonly SetBack[] {
    return this.alignment?.setBacks ?? [];
  }

  /** The diagnostics have no time, so that `--since` and `--until` don't hide them. */
  reportSetBacks(diagnostics: DiagnosticSink): void {
    for (const { at, nanos } of this.setBacks) {
      const message = `the clock was set back by at least ${durationText(nanos / 1e6)}: the order is corrected for it, but printed times are not`;
      diagnostics.report({ code: 'time-goes-back', message, capture: at.capture, packet: at.number });
    }
  }

  get hasUnalignedClocks(): boolean {
    if (this.alignment !== null) return this.alignment.hasUnalignedClocks;

    const spans = this.#spans.flatMap((byTap) => byTap.flatMap(({ first, last }, clock) => (first && last ? { first, last, clock } : [])));
    return haveOverlappingClocks(spans);
  }
}
