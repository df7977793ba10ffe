import { parseIsoTime } from '../../contract/time.ts';
import { changeTimeText } from '../../wording/change-time.ts';
import { type TimeStyle, timeText } from '../time.ts';

const YEAR_LENGTH = '2026-'.length;
const DAY_LENGTH = '2026-11-29'.length;
const SECONDS_LENGTH = '2026-11-29T18:13:47'.length;
/** Decimals beyond milliseconds. */
const FINER = /(?<=\.\d{3})\d+/;
const ZONE = /[+-]\d\d:\d\d$/;

/** First and last time of what was read, UTC; null where there are no times. */
export interface IsoTimeSpan {
  readonly firstTime: string | null;
  readonly lastTime: string | null;
}

/** Formats the UTC times of rows in the requested style. Times include their day only if the input spans several days. */
export class RowTimes {
  readonly #style: TimeStyle;
  readonly #span: IsoTimeSpan;
  readonly #chosen: IsoTimeSpan;
  readonly #hasDays: boolean;

  /** `chosen` is the part of `span` that the output covers. */
  constructor(style: TimeStyle, span: IsoTimeSpan, chosen = span) {
    this.#chosen = chosen;
    this.#style = style;
    this.#span = span;
    this.#hasDays = this.#calendar(span.firstTime)?.slice(0, DAY_LENGTH) !== this.#calendar(span.lastTime)?.slice(0, DAY_LENGTH);
  }

  /** `18:14:47`, `11-30 00:00:01` where the captures span several days, `+12.345s` from the first packet on. */
  clock(time: string | null): string {
    if (time === null) return '?';
    if (this.#style === 'relative') return this.#relative(time) ?? '?';
    const text = this.#calendar(time) ?? '?';
    return text.slice(this.#hasDays ? YEAR_LENGTH : DAY_LENGTH + 1, SECONDS_LENGTH).replace('T', ' ');
  }

  /** `10:22:07 to 10:22:21`. A single time if both are shown alike or one is unknown; empty if both are unknown. See {@link changeTimeText}. */
  clockRange({ notBefore, firstTime, lastTime }: IsoTimeSpan & { readonly notBefore?: string | null }): string {
    const [first, last] = [firstTime, lastTime].flatMap((time) => (time === null ? [] : this.clock(time)));
    return first === undefined ? '' : changeTimeText({ notBefore: notBefore && this.clock(notBefore), first, last });
  }

  get isPart(): boolean {
    return this.#chosen !== this.#span;
  }

  /** The time range that the output covers: `2026-11-29 18:13:47 to 18:17:48 UTC`. */
  span(): string {
    const first = this.#calendar(this.#chosen.firstTime);
    const last = this.#calendar(this.#chosen.lastTime);
    if (first === null || last === null) return 'no times';
    const [from, to] = [first, last].map((text) => text.slice(0, SECONDS_LENGTH).replace('T', ' ')) as [string, string];
    return `${from} to ${this.#hasDays ? to : to.slice(DAY_LENGTH + 1)} ${this.#zone()}`;
  }

  /** `2026-11-29 18:13:47 UTC` */
  beginning(): string {
    const { firstTime } = this.#span;
    return new RowTimes(this.#style, { firstTime, lastTime: firstTime }).span().replace(/ to \S+/, '');
  }

  /** The context that `clock` omits: `2026-11-29 UTC` or, for relative times, the time of the first packet. */
  day(): string {
    const { firstTime } = this.#span;
    if (this.#style === 'relative') return `seconds from ${firstTime?.replace(FINER, '') ?? 'the first packet'} on`;
    const first = this.#calendar(firstTime);
    if (first === null) return 'no times';
    return `${first.slice(0, this.#hasDays ? YEAR_LENGTH - 1 : DAY_LENGTH)} ${this.#zone()}`;
  }

  /** The absolute ISO time: local for the `local` style, otherwise UTC. Null if unknown. */
  #calendar(time: string | null): string | null {
    return time !== null && this.#style === 'local' ? timeText('local', parseIsoTime(time), null) : time;
  }

  /** Names both UTC offsets if the offset changes during the capture, as it does with daylight saving time. */
  #zone(): string {
    const zones = [this.#span.firstTime, this.#span.lastTime].map((time) => `UTC${ZONE.exec(this.#calendar(time) ?? '')?.[0] ?? ''}`);
    return [...new Set(zones)].join(', then ');
  }

  #relative(time: string): string | null {
    const { firstTime } = this.#span;
    return firstTime === null ? null : (timeText('relative', parseIsoTime(time), parseIsoTime(firstTime))?.replace(FINER, '') ?? null);
  }
}
