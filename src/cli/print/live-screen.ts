import type { SummaryRecord } from '../../contract/records.ts';
import type { LivePace } from '../../output/tables/live-view.ts';
import { print, type Streams } from '../io/streams.ts';
import type { LiveDisplay } from '../run/run.ts';
import { ReadingDelay } from './reading-delay.ts';

// xterm's control sequences (ctlseqs): the alternate screen, cursor home, and erasing a line and the rest of the screen.
const ENTER = '\x1b[?1049h';
const LEAVE = '\x1b[?1049l';
const HOME = '\x1b[H';
const ERASE_LINE = '\x1b[2K';
const ERASE_BELOW = '\x1b[J';
const TICK_MILLIS = 1000;
/** A redraw blocks reading. So it is followed by a pause of this many times its duration, which limits redraws to a fifth of the time. */
const PAUSE_PER_DRAW_TIME = 4;
/**
 * If a redraw takes longer than this multiple of its CPU time, the process was suspended, as by Ctrl-Z or Ctrl-S. The excess doesn't count
 * as the redraw's cost.
 */
const MAX_TIME_PER_CPU_TIME = 10;
/** An event loop that is busy for less than this share of the time is waiting for input. */
const BUSY_UTILIZATION = 0.9;
/** Defaults for a terminal that doesn't report its size. */
const DEFAULT_ROWS = 24;
const DEFAULT_COLUMNS = 80;

/**
 * Returns the lines of the screen. `paceNow` gives the reading delay and the redraw interval to display. Call it after the costly work,
 * because it derives the interval from the time that this redraw has taken so far.
 */
type Draw = (record: SummaryRecord, paceNow: () => LivePace, columns: number, rows: number) => readonly string[];

/**
 * Redraws the terminal's alternate screen every second, or less often if a redraw takes long. If the input ends within the first second,
 * the alternate screen is never opened.
 */
export class LiveScreen implements LiveDisplay {
  readonly #isPiped: boolean;
  readonly #draw: Draw;
  readonly #streams: Streams;
  readonly #delay: ReadingDelay;
  readonly #onExit = () => this.stop();
  #timer: NodeJS.Timeout | undefined;
  #isOpen = false;
  #loopUsage = performance.eventLoopUtilization();
  #nextRedrawAt = 0;

  constructor(streams: Streams, isPiped: boolean, draw: Draw) {
    this.#streams = streams;
    this.#isPiped = isPiped;
    this.#draw = draw;
    this.#delay = new ReadingDelay(isPiped);
  }

  start(recordNow: () => SummaryRecord): void {
    const tick = () => {
      const record = recordNow();
      this.#sampleDelay(record);
      if (this.#isRedrawDue(record)) this.#redraw(record);
      this.#timer = setTimeout(tick, TICK_MILLIS);
    };
    this.#timer = setTimeout(tick, TICK_MILLIS);
    process.on('uncaughtExceptionMonitor', this.#onExit);
  }

  stop(): void {
    clearTimeout(this.#timer);
    process.off('uncaughtExceptionMonitor', this.#onExit);
    if (!this.#isOpen) return;
    this.#isOpen = false;
    print(this.#streams, LEAVE);
  }

  #sampleDelay({ packets, firstTime, lastTime }: SummaryRecord): void {
    const hasWaited = performance.eventLoopUtilization(this.#loopUsage).utilization < BUSY_UTILIZATION;
    this.#loopUsage = performance.eventLoopUtilization();
    this.#delay.add({ packets, firstTime, lastTime, hasWaited, now: performance.timeOrigin + performance.now() });
  }

  #isRedrawDue({ packets }: SummaryRecord): boolean {
    // In `sudo tcpdump … | kafka-dissect`, sudo may be asking for a password on this terminal until the first packet comes.
    if (this.#isPiped && packets === 0) return false;
    return performance.now() >= this.#nextRedrawAt;
  }

  #redraw(record: SummaryRecord): void {
    const costMillis = startCostTimer();
    const paceNow = () => ({
      behindMillis: this.#delay.behindMillis,
      intervalMillis: costMillis() * (1 + PAUSE_PER_DRAW_TIME),
      isPiped: this.#isPiped,
    });
    const { terminal } = this.#streams;
    this.#show(this.#draw(record, paceNow, terminal?.columns || DEFAULT_COLUMNS, (terminal?.rows || DEFAULT_ROWS) - 1));
    this.#nextRedrawAt = performance.now() + costMillis() * PAUSE_PER_DRAW_TIME;
  }

  #show(lines: readonly string[]): void {
    print(this.#streams, (this.#isOpen ? '' : ENTER) + HOME + lines.map((line) => `${ERASE_LINE}${line}\n`).join('') + ERASE_BELOW);
    this.#isOpen = true;
  }
}

/** Returns a function that gives the milliseconds since this call, without most of the time for which the process was suspended. */
function startCostTimer(): () => number {
  const began = performance.now();
  const cpuBefore = process.cpuUsage();
  return () => {
    const { user, system } = process.cpuUsage(cpuBefore);
    return Math.min(performance.now() - began, ((user + system) / 1000) * MAX_TIME_PER_CPU_TIME);
  };
}
