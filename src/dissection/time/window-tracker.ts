import type { Diagnostic, DiagnosticSink } from '../../diagnostics.ts';
import { LATE_NANOS, LATE_PACKETS } from '../../limits.ts';
import type { Packet, PacketPosition, PacketTime } from '../../pipeline/capture/packet.ts';
import type { RequestedTimeRange, Totals } from '../interfaces.ts';

/** Looking for open requests takes a pass over all connections, so it is done only once in this many packets after the range. */
const CHECK_INTERVAL_PACKETS = 1024;

/** Follows the packets through the requested time range: counts what lies in it, and detects when the captures are past its end. */
export class WindowTracker {
  readonly #range: RequestedTimeRange;
  /** Returns the run's frame counts so far. */
  readonly #frames: () => Totals['frames'];
  #start: PacketPosition | null = null;
  #isInside = false;
  #packets = 0;
  #bytes = 0;
  /** The run's frame counts are subtracted each time the packets enter the range, and added each time they leave it. */
  #requests = 0;
  #responses = 0;
  /** The number of consecutive packets well after the range. One is not enough to stop, since its time may be wrong. */
  #late = 0;

  constructor(range: RequestedTimeRange, frames: () => Totals['frames']) {
    this.#range = range;
    this.#frames = frames;
  }

  /** Call this for each packet before the stages see it. Returns whether it lies in the range. `start` is the first packet with a time. */
  packet(packet: Packet, start: PacketPosition | null): boolean {
    this.#start = start;
    this.#late = this.#range.nanosAfterEnd(packet, start) >= LATE_NANOS ? this.#late + 1 : 0;
    const isInside = this.has(packet);
    if (isInside !== this.#isInside) {
      const { requests, responses } = this.#frames();
      const sign = isInside ? -1 : 1;
      this.#requests += sign * requests;
      this.#responses += sign * responses;
      this.#isInside = isInside;
    }
    if (!isInside) return false;
    this.#packets++;
    this.#bytes += packet.end - packet.start;
    return true;
  }

  has(at: PacketTime): boolean {
    return this.#range.has(at, this.#start);
  }

  get isPassed(): boolean {
    return this.#late >= LATE_PACKETS;
  }

  /** True at the packet with which the range {@link isPassed}, and then at intervals. They don't depend on how the input is chunked. */
  get isCheckDue(): boolean {
    return this.#late % CHECK_INTERVAL_PACKETS === LATE_PACKETS;
  }

  get totals(): Pick<Totals, 'packets' | 'bytes' | 'frames'> {
    const { requests, responses } = this.#isInside ? this.#frames() : { requests: 0, responses: 0 };
    const frames = { requests: this.#requests + requests, responses: this.#responses + responses };
    return { packets: this.#packets, bytes: this.#bytes, frames };
  }

  /** Wraps a sink so that it gets only diagnostics within the range, and those without a time, such as about a whole file. */
  diagnostics(sink: DiagnosticSink): DiagnosticSink {
    return { report: (diagnostic: Diagnostic) => (diagnostic.time === undefined || this.has(diagnostic.time)) && sink.report(diagnostic) };
  }
}
