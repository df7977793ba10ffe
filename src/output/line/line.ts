import { exactMillisText, millisText } from '../../base/text/quantities.ts';
import { utf8Text } from '../../base/wire/text.ts';
import { latencyMillis } from '../../contract/exchange-members.ts';
import { Describer, type DescriberOptions } from '../../phrases/describer.ts';
import { askedText, type Description, phraseText } from '../../phrases/description.ts';
import { joined } from '../../phrases/words.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import type { Exchange, KafkaConnection } from '../../pipeline/kafka/exchange.ts';
import { configApis } from '../../protocol/decode/secrets.ts';
import { DESCRIBE_CONFIGS } from '../../protocol/schema/api-keys.ts';
import type { ByteBuffer } from '../byte-buffer.ts';
import { isPrintableAscii, safeText } from '../safe-text.ts';
import { ShortNames } from '../short-names.ts';
import { columnsOf, fitEnd, fitText, quoteUtf8 } from '../text.ts';
import { paint, type Style, type Theme } from '../theme.ts';
import { type TimeStyle, timeText } from '../time.ts';
import { wrapText } from '../wrap.ts';
import { type LineCells, uncutLine } from './uncut-line.ts';

export interface LinePrinterOptions extends DescriberOptions {
  /** The terminal's width, which determines the column widths. Null without a terminal; nothing is truncated then. */
  readonly width: number | null;
  readonly theme: Theme;
  /** Defaults to `utc`. */
  readonly times?: TimeStyle;
}

/** The column widths, in order. 0 means that the terminal has no room for the column. */
interface Columns {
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

/** Text that is cached per connection: the client id, and the cells before and after it. */
interface ConnectionCells extends Pick<Exchange, 'clientId'> {
  readonly id: string;
  readonly paddedId: string;
  readonly client: string;
  readonly server: string;
}

interface Answer {
  readonly text: string;
  readonly isBad: boolean;
}

/** The terminal widths from which there is room for milliseconds (medium), and for dates, connections and versions (wide). */
const MEDIUM_COLUMNS = 100;
const WIDE_COLUMNS = 140;
/** From this width on there is room for the end of the server's address, which distinguishes brokers. */
const SERVER_COLUMNS = 120;
const SHORT_SERVER_LENGTH = '….255:19092'.length;
/** The width that columns are sized for without a terminal. Longer texts then push later cells to the right. */
const UNLIMITED_COLUMNS = 180;
const ARROW = '→ ';
/** In a line about configs, a client id up to this long pushes the other cells aside instead of being cut. */
const LONGEST_CLIENT_ID = 24;
const NARROWEST_COLUMNS = 72;
const ISO_MICROS_LENGTH = '2026-11-29T17:05:00.123456Z'.length;
const DATE_LENGTH = '2026-11-29T'.length;
const CLOCK_LENGTH = '17:05:00'.length;
const MILLIS_LENGTH = '17:05:00.123'.length;
const LATENCY_LENGTH = '-12.345 ms'.length;
const SHORT_LATENCY_LENGTH = '-327 ms'.length;
const LONGEST_CLIENT_LENGTH = '255.255.255.255:65535'.length;

/**
 * `-f line`: prints one line per exchange with its number, time, TCP stream, client, client id, server, version, request, response and
 * latency. Column widths depend only on the terminal's width, so each line can be printed as soon as its exchange completes. Appends to
 * `out`; the caller flushes it.
 */
export class LinePrinter {
  readonly #out: ByteBuffer;
  readonly #theme: Theme;
  readonly #columns: Columns;
  readonly #isLimited: boolean;
  readonly #times: TimeStyle;
  readonly #describer: Describer;
  readonly #show: DescriberOptions['show'];
  readonly #names = new ShortNames();
  readonly #connectionCells = new WeakMap<KafkaConnection, ConnectionCells>();

  constructor(out: ByteBuffer, { width, theme, times = 'utc', showSecrets, show }: LinePrinterOptions) {
    this.#out = out;
    this.#theme = theme;
    this.#times = times;
    this.#describer = new Describer({ showSecrets, show });
    this.#show = show;
    this.#columns = columnsFor(width ?? UNLIMITED_COLUMNS);
    this.#isLimited = width !== null;
  }

  print(decoded: DecodedExchange): void {
    const description = this.#describer.describe(decoded);
    if (!this.#isLimited) this.#out.utf8(this.#wholeLine(decoded, description));
    else if (configApis.has((decoded.forwarded ?? decoded.exchange).apiKey))
      this.#out.utf8(`${uncutLine(this.#cellsOf(decoded), description, this.#theme)}\n`);
    else this.#out.utf8(this.#fittedLine(decoded, description));
  }

  /** A line for a pipe or a file, in which nothing is truncated. Benchmark: `npm run bench -- --only chatty`. */
  #wholeLine(decoded: DecodedExchange, description: Description): string {
    const { exchange, number } = decoded;
    const theme = this.#theme;
    const columns = this.#columns;
    const { client, paddedId, server } = this.#connectionCellsOf(exchange);
    const numberCell = paint(theme.span, String(number).padStart(columns.number));
    const time = paint(theme.span, timeCell(decoded, this.#times, columns.time).padEnd(columns.time));
    const version = paint(theme.span, `v${exchange.apiVersion}`.padEnd(columns.version));
    const asked = paint(theme.type, safeCell(askedText(description, phraseText(description.request)), columns.asked));
    const arrow = arrowBefore(exchange);
    const answerText = arrow + safeCell(phraseText(description.response), columns.answer - arrow.length);
    const answer = paint(description.isBad ? theme.bad : theme.value, answerText);
    const latency = latencyCell(exchange, columns.latency).padStart(columns.latency);
    return `${numberCell} ${time} ${client} ${paddedId} ${server} ${version} ${asked} ${answer} ${latency}\n`;
  }

  /** A line for a terminal, truncated to its width. */
  #fittedLine(decoded: DecodedExchange, description: Description): string {
    const { exchange, number } = decoded;
    const theme = this.#theme;
    const columns = this.#columns;
    const { id, client, server } = this.#connectionCellsOf(exchange);
    const [asked, answer] = this.#texts(decoded, description);
    // A long client id may use the columns that the request and response texts leave free.
    const excess = columnsOf(id) - columns.clientId;
    const taken =
      excess <= 0 ? 0 : Math.max(0, Math.min(excess, columns.asked + columns.answer - columnsOf(asked) - columnsOf(answer.text)));
    const line = joined(
      ' ',
      paint(theme.span, String(number).padStart(columns.number)),
      this.#cell(timeCell(decoded, this.#times, columns.time), columns.time, theme.span),
      client,
      this.#cell(this.#names.name(id, columns.clientId + taken), columns.clientId + taken, theme.value),
      server,
      this.#cell(`v${exchange.apiVersion}`, columns.version, theme.span),
      this.#outcome(asked, answer, latencyCell(exchange, columns.latency), taken),
    );
    return `${line}\n`;
  }

  /** The cells of a line about configs, at the columns that they have in every other line. */
  #cellsOf(decoded: DecodedExchange): LineCells {
    const { exchange, number } = decoded;
    const { connection } = exchange;
    const theme = this.#theme;
    const columns = this.#columns;
    let column = 0;
    const cell = (text: string, width: number, style: Style, isOptional: boolean) => {
      const placed = { text: width === 0 ? '' : text.trimEnd(), style, column, isOptional };
      if (width > 0) column += width + 1;
      return placed;
    };
    const { id } = this.#connectionCellsOf(exchange);
    const lead = [
      cell(String(number).padStart(columns.number), columns.number, theme.span, false),
      cell(timeCell(decoded, this.#times, columns.time), columns.time, theme.span, false),
      cell(`s${connection.stream}`, columns.stream, theme.span, true),
      cell(fitEnd(clientText(this.#endpoint(connection.client), columns.client), columns.client), columns.client, theme.name, true),
      cell(this.#names.name(id, Math.max(columns.clientId, LONGEST_CLIENT_ID)), columns.clientId, theme.value, false),
      cell(fitEnd(this.#endpoint(connection.server), columns.server), columns.server, theme.span, true),
      cell(`v${exchange.apiVersion}`, columns.version, theme.span, true),
    ];
    const latency = latencyCell(exchange, columns.latency);
    return { lead, askedColumn: column, answerColumn: column + columns.asked + 1, latency, width: lineColumns(columns) };
  }

  #endpoint(text: string): string {
    return safeText(this.#show?.('endpoint', text) ?? text);
  }

  #connectionCellsOf({ connection, clientId }: Exchange): ConnectionCells {
    const known = this.#connectionCells.get(connection);
    if (known?.clientId === clientId) return known;
    const theme = this.#theme;
    const columns = this.#columns;
    const id =
      clientId === null ? '(null)' : (this.#show?.('client', utf8Text(clientId)) ?? quoteUtf8(clientId, 0, clientId.length).slice(1, -1));
    const client = joined(
      ' ',
      this.#cell(`s${connection.stream}`, columns.stream, theme.span),
      this.#endCell(clientText(this.#endpoint(connection.client), columns.client), columns.client, theme.name),
    );
    const paddedId = paint(theme.value, padded(id, columns.clientId));
    const cells = { clientId, id, paddedId, client, server: this.#endCell(this.#endpoint(connection.server), columns.server, theme.span) };
    if (id.length <= UNLIMITED_COLUMNS) this.#connectionCells.set(connection, cells);
    return cells;
  }

  /** The request and response texts, with their details if there is room. */
  #texts(decoded: DecodedExchange, description: Description): [asked: string, answer: Answer] {
    const { request, response, isBad } = description;
    const arrow = arrowBefore(decoded.exchange);
    const long = askedText(description, phraseText(request));
    const full = arrow + phraseText(response);
    const room = this.#columns.asked + this.#columns.answer;
    const short = askedText(description);
    const text = Math.max(short.length, this.#columns.asked) + full.length <= room ? full : arrow + response.text;
    return [safeText(long.length + text.length <= room ? long : short), { text: safeText(text), isBad }];
  }

  /**
   * The request, response and latency cells. Request and response share their columns. An error name is never truncated: a long one
   * replaces the latency and continues on the next line. `taken` is the number of columns lent to the client id.
   */
  #outcome(asked: string, answer: Answer, latency: string, taken: number): string {
    const theme = this.#theme;
    const columns = this.#columns;
    const style = answer.isBad ? theme.bad : theme.value;
    const { text } = answer;
    const both = columns.asked + columns.answer - taken;
    const left = both - columnsOf(text);
    const shown = padded(
      this.#names.text(asked, Math.max(columns.asked, left)),
      taken === 0 ? columns.asked : Math.min(columns.asked, left),
    );
    const room = both - columnsOf(shown);
    if (columnsOf(text) > room && answer.isBad) return this.#longError(shown.trimEnd(), text);
    return `${paint(theme.type, shown)} ${paint(style, padded(this.#names.text(text, room), room))} ${latency.padStart(columns.latency)}`;
  }

  #longError(asked: string, text: string): string {
    const theme = this.#theme;
    const columns = this.#columns;
    const style = theme.bad;
    const room = columns.asked + columns.answer + 1 + columns.latency - columnsOf(asked);
    const [first = '', ...others] = wrapText(text, room);
    const below = others.map((line) => `\n${' '.repeat(lineColumns(columns) - room)}${paint(style, line)}`);
    return `${paint(theme.type, asked)} ${paint(style, first)}${below.join('')}`;
  }

  #cell(text: string, columns: number, style: Style): string {
    if (columns === 0) return '';
    return paint(style, this.#isLimited ? fitText(text, columns) : padded(text, columns));
  }

  /** A cell that is truncated at its start, because its end is the most informative part. */
  #endCell(text: string, columns: number, style: Style): string {
    if (columns === 0) return '';
    return paint(style, this.#isLimited ? fitEnd(text, columns) : padded(text, columns));
  }
}

function columnsFor(width: number): Columns {
  const isWide = width >= WIDE_COLUMNS;
  const fixed = {
    number: isWide ? 6 : 5,
    time: isWide ? ISO_MICROS_LENGTH : width >= MEDIUM_COLUMNS ? MILLIS_LENGTH : CLOCK_LENGTH,
    stream: isWide ? 6 : 0,
    server: width >= UNLIMITED_COLUMNS ? LONGEST_CLIENT_LENGTH : width >= SERVER_COLUMNS ? SHORT_SERVER_LENGTH : 0,
    version: isWide ? 3 : 0,
    latency: isWide ? LATENCY_LENGTH : SHORT_LATENCY_LENGTH,
  };
  const flexible = isWide ? 4 : 3;
  const left = Math.max(NARROWEST_COLUMNS, width) - lineColumns({ ...fixed, client: 0, clientId: 0, asked: 0, answer: 0 }) - flexible;
  const client = isWide ? LONGEST_CLIENT_LENGTH : 0;
  const clientId = Math.floor((left - client) * 0.28);
  const asked = Math.floor((left - client - clientId) * 0.42);
  return { ...fixed, client, clientId, asked, answer: left - client - clientId - asked };
}

/** The total width of the visible columns, with one space between neighbours. */
function lineColumns(columns: Columns): number {
  return Object.values(columns).reduce((sum, width) => sum + (width === 0 ? 0 : width + 1), -1);
}

/** As much of the time as fits: the full timestamp without a local UTC offset, or only the time of day. */
function timeCell({ exchange, start }: DecodedExchange, style: TimeStyle, columns: number): string {
  const time = timeText(style, exchange.request.first, start);
  if (time === null) return '-';
  if (style === 'relative') return time.length > columns ? `${time.slice(0, columns - 1)}s` : time.padStart(columns);
  if (columns < ISO_MICROS_LENGTH) return time.slice(DATE_LENGTH, DATE_LENGTH + columns);
  if (style === 'local') return time.slice(0, columns - 1);
  return time.length > columns ? `${time.slice(0, columns - 1)}Z` : time;
}

/** The client's address, with its port if that fits. The stream number also distinguishes connections. */
function clientText(client: string, columns: number): string {
  return client.length > columns ? client.replace(/:\d+$/, '') : client;
}

/** The latency in milliseconds, or in seconds if it is long. Has microsecond precision if there is room. */
function latencyCell(exchange: Exchange, columns: number): string {
  const millis = latencyMillis(exchange);
  if (millis === null) return '-';
  if (columns < LATENCY_LENGTH) return millisText(millis);
  return Math.abs(millis) < 1000 ? exactMillisText(millis) : `${(millis / 1000).toFixed(3)} s`;
}

/** Requests of other APIs than DescribeConfigs often fill their column, so an arrow separates them from the response. */
function arrowBefore({ apiKey }: Exchange): string {
  return apiKey === DESCRIBE_CONFIGS ? '' : ARROW;
}

/** Escapes and pads a text. Printable ASCII, which nearly all text is, needs neither escaping nor measuring. */
function safeCell(text: string, columns: number): string {
  return isPrintableAscii(text) ? text.padEnd(columns) : padded(safeText(text), columns);
}

function padded(text: string, columns: number): string {
  return text + ' '.repeat(Math.max(0, columns - columnsOf(text)));
}
