/** The widths of the columns of `-f line`, in order. 0 means that the terminal has no room for the column. */
export interface Columns {
  readonly number: number;
  readonly time: number;
  readonly stream: number;
  readonly client: number;
  readonly clientId: number;
  readonly server: number;
  readonly version: number;
  readonly asked: number;
  readonly answer: number;
  readonly latency: number;
}

/** The terminal widths from which there is room for more. */
const FROM_WIDTH = { millis: 100, server: 120, connection: 160, date: 180 } as const;
/** The width that columns are sized for without a terminal. Longer texts then push later cells to the right. */
export const UNLIMITED_WIDTH = FROM_WIDTH.date;
const NARROWEST_WIDTH = 72;
/** The least room for the request and the response together. */
const NARROWEST_TEXTS = 20;

export const ISO_MICROS_LENGTH = '2026-11-29T17:05:00.123456Z'.length;
export const LATENCY_LENGTH = '-12.345 ms'.length;
const SHORT_LATENCY_LENGTH = '-327 ms'.length;
const IPV4_LENGTH = '255.255.255.255:65535'.length;
/** Fits a pseudonym of `--redact` with its port, and a short IPv6 address. */
const WIDEST_ADDRESS = 26;

/** `serverLength` is that of the first exchange's address. The others are mostly of the same form. */
export function columnsFor(terminalWidth: number, serverLength: number): Columns {
  const width = Math.max(NARROWEST_WIDTH, terminalWidth);
  const address = Math.min(WIDEST_ADDRESS, Math.max(IPV4_LENGTH, serverLength));
  const hasConnection = width >= FROM_WIDTH.connection;
  const clock = width >= FROM_WIDTH.millis ? '17:05:00.123' : '17:05:00';
  const fixed = {
    number: hasConnection ? 6 : 5,
    time: width >= FROM_WIDTH.date ? ISO_MICROS_LENGTH : clock.length,
    stream: hasConnection ? 6 : 0,
    client: hasConnection ? address : 0,
    clientId: Math.max(18, Math.floor(width / 9)),
    server: width >= FROM_WIDTH.server ? address : 0,
    version: hasConnection ? 3 : 0,
    latency: hasConnection ? LATENCY_LENGTH : SHORT_LATENCY_LENGTH,
  };
  const texts = width - spanOf(Object.values(fixed)) - 1;
  const asked = Math.floor(texts * 0.4);
  return { ...fixed, asked, answer: texts - asked - 1 };
}

/** The width of these columns, each with the space that follows it. */
export function spanOf(widths: readonly number[]): number {
  return widths.reduce((sum, width) => sum + (width === 0 ? 0 : width + 1), 0);
}

/** Gives the client id `extra` more columns, first from the request and then from the response. Null if too few would be left for those. */
export function withWiderClientId(columns: Columns, extra: number): Columns | null {
  const { clientId, asked, answer } = columns;
  if (asked + answer - extra < NARROWEST_TEXTS) return null;

  const fromRequest = Math.min(extra, asked);
  return { ...columns, clientId: clientId + extra, asked: asked - fromRequest, answer: answer - (extra - fromRequest) };
}
