// A pipe may carry a live capture, which must be read as it comes, or files, which can be sorted and aligned only once they are complete. So a
// pipe is kept until it ends, or until it turns out to be live: its packets are new, they come at the pace of their timestamps, or it pauses.

import { sleep } from '../../base/platform/node.ts';
import { ignoreDiagnostics } from '../../diagnostics.ts';
import { CaptureError } from '../../errors.ts';
import type { Input } from '../../pipeline/capture/input.ts';
import { KeptPipe } from '../../pipeline/capture/kept-pipe.ts';
import { readCapture } from '../../pipeline/capture/open-capture.ts';
import { epochMillis } from '../../pipeline/capture/packet.ts';
import { Liveness, type SteadyPace } from '../time/liveness.ts';
import { readWhile, Signs } from './preview.ts';

/** For a capture from a host with another clock, whose first output waits this long. libpcap holds packets back for up to a second. */
const LIVE_PACE: SteadyPace = { toleranceMillis: 1200, forMillis: 3000 };
/** Even new packets may be those of a file, which then ends within this time. */
const LIVE_GRACE_MILLIS = 100;
/** After a pause this long, the output so far is no longer held back. */
const MAX_PAUSE_MILLIS = 1000;
/** The same once more than a pipe's buffer has come, which suggests files. A loop that fetches each with ssh pauses between them. */
const MAX_BULK_PAUSE_MILLIS = 5000;
const BULK_BYTES = 1 << 16;
/** Waits are counted in these steps, so that a time in which this process didn't run is not taken for a pause. */
const STEP_MILLIS = 50;

export class PipePreview {
  readonly signs = new Signs();
  readonly #input: Input;
  readonly #liveness = new Liveness(LIVE_PACE);
  #pipe: KeptPipe | null = null;
  readonly #waiting = new AbortController();
  /** How much longer to wait, unless more bytes come. */
  #millisLeft = Number.POSITIVE_INFINITY;

  constructor(input: Input) {
    this.#input = input;
  }

  get bytes(): number {
    return this.#pipe?.bytes ?? 0;
  }

  /** Ends the wait for the end of the pipe. */
  giveUp(): void {
    this.#waiting.abort();
  }

  /** Returns an input with all bytes of the pipe, which can be reopened if the pipe has ended. `isPatient`: a pause doesn't end the wait. */
  async read(isPatient: boolean): Promise<Input> {
    const input = this.#input;
    const source = await input.open().catch(nullIfNoCapture);
    if (source === null) return input;

    const pipe = new KeptPipe(source);
    this.#pipe = pipe;
    try {
      await Promise.race([this.#readPackets(pipe, isPatient).catch(nullIfNoCapture), this.#countDown()]);
    } finally {
      this.giveUp();
    }

    this.signs.isComplete = pipe.isComplete;
    if (pipe.isComplete) return { ...input, bytes: pipe.bytes, canReopen: true, open: async () => pipe.reopen() };
    const rest = pipe.rest();
    return { ...input, open: async () => rest };
  }

  async close(): Promise<void> {
    await this.#pipe?.close();
  }

  async #readPackets(pipe: KeptPipe, isPatient: boolean): Promise<void> {
    const reader = await readCapture(pipe.preview(), this.#input.name, { capture: 0, diagnostics: ignoreDiagnostics });
    // An archive is never live.
    const mayBeLive = !reader.mayGoBackInTime;

    try {
      await readWhile(reader, this.signs, () => {
        if (mayBeLive) this.#beforeWait(epochMillis(reader.packet), isPatient);
        return !this.#waiting.signal.aborted;
      });
    } finally {
      await reader.close();
    }
  }

  async #countDown(): Promise<void> {
    const { signal } = this.#waiting;
    for (; this.#millisLeft > 0 && !signal.aborted; this.#millisLeft -= STEP_MILLIS) await sleep(STEP_MILLIS, signal);
  }

  /** Sets the time at which the wait ends, unless more bytes come. */
  #beforeWait(latestPacketAt: number, isPatient: boolean): void {
    const liveness = this.#liveness;
    const { firstMillis } = this.signs;
    if (liveness.isLive || firstMillis === null) return;

    liveness.add({ now: Date.now(), firstPacketAt: firstMillis, latestPacketAt, hasWaited: true });
    if (liveness.isLive) this.#millisLeft = LIVE_GRACE_MILLIS;
    else if (!isPatient) this.#millisLeft = this.bytes > BULK_BYTES ? MAX_BULK_PAUSE_MILLIS : MAX_PAUSE_MILLIS;
  }
}

function nullIfNoCapture(error: unknown): null {
  if (error instanceof CaptureError) return null;
  throw error;
}
