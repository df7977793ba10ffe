import type { Diagnostic, DiagnosticSink } from '../diagnostics.ts';
import { LATE_NANOS, LATE_PACKETS } from '../limits.ts';
import type { Packet, PacketPosition, PacketTime } from '../pipeline/capture/packet.ts';
import type { AskedTime, Totals } from './interfaces.ts';

/** The span of time that is asked for, as the packets go through it: counts what lies in it, and tells when the captures have left it. */
export class Window {
  readonly #asked: AskedTime;
  /** Frames of the run so far. */
  readonly #frames: () => Totals['frames'];
  #start: PacketPosition | null = null;
  #isInside = false;
  #packets = 0;
  #bytes = 0;
  /** Frames of the spans that are over, less those before the one that isn't. */
  #requests = 0;
  #responses = 0;
  /** Packets in a row that lie well behind it: a single one may have a wrong time. */
  #late = 0;

  constructor(asked: AskedTime, frames: () => Totals['frames']) {
    this.#asked = asked;
    this.#frames = frames;
  }

  /** Takes the next packet before the stages do; answers whether it lies in the span. `start` is the first that has a time. */
  packet(packet: Packet, start: PacketPosition | null): boolean {
    this.#start = start;
    this.#late = this.#asked.nanosBehind(packet, start) >= LATE_NANOS ? this.#late + 1 : 0;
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
    return this.#asked.has(at, this.#start);
  }

  get isPassed(): boolean {
    return this.#late >= LATE_PACKETS;
  }

  get totals(): Pick<Totals, 'packets' | 'bytes' | 'frames'> {
    const { requests, responses } = this.#isInside ? this.#frames() : { requests: 0, responses: 0 };
    const frames = { requests: this.#requests + requests, responses: this.#responses + responses };
    return { packets: this.#packets, bytes: this.#bytes, frames };
  }

  /** Passes on what concerns the span, or a file as such. */
  diagnostics(sink: DiagnosticSink): DiagnosticSink {
    return { report: (diagnostic: Diagnostic) => (diagnostic.time === undefined || this.has(diagnostic.time)) && sink.report(diagnostic) };
  }
}
