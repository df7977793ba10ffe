import type { Decoded } from '../../decode/decoded.ts';
import type { Forwarded } from '../../decode/forwarded.ts';
import type { MessageContext } from '../../decode/message-context.ts';
import { mayHoldSecrets, mayLeaveTokenUndecoded, secretEntries } from '../../decode/secrets.ts';
import type { DecodedExchange, SaslFacts } from '../../kafka/decoded-exchange.ts';
import type { Exchange, Frame } from '../../kafka/exchange.ts';
import type { PastedFrame } from '../../paste/pasted-frame.ts';
import { addressOf } from '../../printed/address.ts';
import { missingReason, reasonText, statusText } from '../../printed/reasons.ts';
import { apiNames, recordApis } from '../../schema/api-keys.ts';
import { codeName } from '../../schema/enums.ts';
import { findToken } from '../../schema/sasl-tokens.ts';
import { together } from '../../text/no-break.ts';
import type { ByteBuffer } from '../byte-buffer.ts';
import { latencyText, waitText } from '../latency.ts';
import { safeText } from '../safe-text.ts';
import { columnsOf, quoteText, quoteUtf8Within } from '../text.ts';
import { paint, type Theme } from '../theme.ts';
import { type TimeStyle, timeText } from '../time.ts';
import { wrapText } from '../wrap.ts';
import { byteLayout } from './hex.ts';
import { MessageTree } from './message-tree.ts';
import { repeatLines } from './repeat-lines.ts';
import type { Repeat } from './repeats.ts';

/** Columns of a client id in an exchange's first line. */
const CLIENT_ID_COLUMNS = 64;
/** Stands before the other lines of a first line that is too long for the terminal. */
const HEADLINE_INDENT = '    ';
/** Bytes of the size prefix. */
const SIZE_BYTES = 4;

const notDecoded = 'not decoded: no schema for this version';

type Kind = 'Request' | 'Response';
type Api = Pick<Exchange, 'apiKey' | 'apiVersion'>;
type FrameBytes = Pick<Frame, 'bytes' | 'size' | 'damage'>;

/** How trees are printed. */
export interface TreeOptions {
  /** Columns of the terminal: longer values are cut with a mark, and meanings. Null for no limit. */
  readonly width: number | null;
  /** Cut no value, whatever the width. */
  readonly full: boolean;
  /** Print what the fields mean. */
  readonly about: boolean;
  /** Levels below each message's own line; deeper ones are folded into their first line. Null for all. */
  readonly depth: number | null;
  /** Print the byte layout of each frame after its tree. */
  readonly hex: boolean;
  /** Print secrets as they are; tokens of SASL are hidden all the same. */
  readonly showSecrets: boolean;
  /** Print keys, values and headers of records; not, where not given. */
  readonly showRecords?: boolean;
  readonly theme: Theme;
  /** How times are shown, `utc` where not given. */
  readonly times?: TimeStyle;
}

/**
 * Prints exchanges as object trees: a line that says who, when and how long, the request, the response. An empty line stands between two
 * exchanges, none inside. Adds to `out` and never writes it.
 */
export class TreePrinter {
  private readonly out: ByteBuffer;
  private readonly options: TreeOptions;
  private readonly tree: MessageTree;
  private isFirst = true;

  constructor(out: ByteBuffer, options: TreeOptions) {
    const { full, width, about, depth, theme, showSecrets, showRecords = false } = options;
    this.out = out;
    this.options = { ...options, width: full ? null : width };
    this.tree = new MessageTree(out, {
      width: this.options.width,
      about,
      depth,
      theme,
      sample: false,
      shown: { showRecords, showSecrets },
    });
  }

  /** With `repeat`, the heading has the exchange's number, and only what is new gets its trees. */
  print(decoded: DecodedExchange, repeat?: Repeat): void {
    if (!this.isFirst) this.line('');
    this.isFirst = false;
    const { exchange, request, response, leftOut, forwarded, context } = decoded;
    for (const line of headlines(decoded, this.options, repeat)) this.line(line);
    if (repeat !== undefined) {
      for (const line of repeatLines(decoded, repeat, this.options)) this.line(line);
      if (!repeat.isNew) return;
    }
    this.message(exchange, 'Request', exchange.request, request, leftOut?.request ?? null, context);
    if (forwarded !== null) {
      for (const line of wrappedParts(forwardedParts(forwarded, this.options), this.options)) this.line(line);
      this.embedded(forwarded, 'Request', forwarded.request, context);
    }
    if (exchange.response === null) this.line(paint(this.options.theme.bad, unanswered(decoded)));
    else this.message(exchange, 'Response', exchange.response, response, leftOut?.response ?? null, context);
    if (forwarded !== null && response !== null) this.embedded(forwarded, 'Response', forwarded.response, context);
  }

  /** A frame without a capture has no headline. */
  frame(frame: PastedFrame, context: MessageContext): void {
    if (!this.isFirst) this.line('');
    this.isFirst = false;
    const { side, bytes, size, decoded, forwarded } = frame;
    const kind = side === 'request' ? 'Request' : 'Response';
    this.message(frame, kind, { bytes, size: Math.max(size ?? 0, bytes.length - SIZE_BYTES), damage: null }, decoded, null, context);
    if (forwarded) this.embedded(forwarded, kind, forwarded[side], context);
  }

  private message(
    exchange: Api,
    kind: Kind,
    frame: FrameBytes,
    decoded: Decoded | null,
    leftOut: ReadonlySet<number> | null,
    context: MessageContext | null,
  ): void {
    const { theme, showSecrets, showRecords = false } = this.options;
    const redacted = decoded && secretEntries(decoded, showSecrets);
    const endOffset = frame.size + SIZE_BYTES;
    if (decoded === null) this.line(undecoded(exchange, kind, frame, theme));
    else this.tree.print(decoded, { endOffset, redacted, leftOut, missing: frame.damage && reasonText(frame.damage), context });
    if (!this.options.hex) return;
    const { bytes, origin, length } = decoded ?? { bytes: frame.bytes, origin: 0, length: frame.bytes.length };
    // Records of Kafka's own topics may hold passwords.
    const isShown = showRecords && (showSecrets || (decoded !== null && context?.holdsOwnRecords(decoded) === false));
    const hideRecords = recordApis.has(exchange.apiKey) && !isShown;
    const hasToken = decoded === null ? findToken(bytes) >= 0 : mayLeaveTokenUndecoded(decoded);
    const hideUndecoded = mayHoldSecrets(exchange.apiKey, showSecrets) || hideRecords || hasToken;
    for (const line of byteLayout({ bytes, origin, length, decoded, redacted, hideUndecoded, hideRecords }, theme)) this.line(line);
  }

  /** A message inside an envelope, whose bytes are laid out with it. */
  private embedded(forwarded: Forwarded, kind: Kind, decoded: Decoded | null, context: MessageContext | null): void {
    if (decoded === null) {
      this.line(`${messageName(forwarded, kind)}  ${paint(this.options.theme.bad, notDecoded)}`);
      return;
    }
    const redacted = secretEntries(decoded, this.options.showSecrets);
    this.tree.print(decoded, { endOffset: decoded.length, redacted, leftOut: null, missing: null, context });
  }

  private line(text: string): void {
    this.out.spill();
    this.out.utf8(`${text}\n`);
  }
}

/** Who, when, how long: one line, or several where the terminal is too narrow. */
function headlines({ number, exchange, start, status, reason, sasl }: DecodedExchange, options: TreeOptions, repeat?: Repeat): string[] {
  const { theme, width, full, times = 'utc' } = options;
  const { connection, clientId } = exchange;
  const parts = [
    timeText(times, exchange.request.first, start) ?? 'time unknown',
    `${safeText(connection.client)} → ${safeText(connection.server)}`,
    `${apiName(exchange.apiKey)} v${exchange.apiVersion}`,
    `correlation ${exchange.correlationId}`,
    `client ${clientId === null ? 'null' : clientIdText(clientId, full)}`,
  ];
  if (connection.proxiedFor !== undefined) parts.splice(2, 0, `for ${safeText(connection.proxiedFor)}`);
  if (repeat !== undefined) parts.unshift(`#${number}`);
  if (sasl !== null) parts.push(saslText(sasl));
  const latency = latencyText(exchange);
  if (latency !== null) parts.push(latency);
  const wait = waitText(exchange);
  if (wait !== null && repeat?.isNew !== false) parts.push(wait);
  if (status === 'complete') return wrappedParts(parts, options);
  const problem = paint(theme.bad, statusText(status, reason));
  if (width === null || columnsOf([...parts, statusText(status, reason)].join('  ')) <= width) {
    return [`${paint(theme.heading, parts.join('  '))}  ${problem}`];
  }
  return [...wrappedParts(parts, options), HEADLINE_INDENT + problem];
}

/** Parts of a headline, none of them broken that fits into a line. */
function wrappedParts(parts: readonly string[], { theme, width }: TreeOptions): string[] {
  const whole = parts.join('  ');
  if (width === null || columnsOf(whole) <= width) return [paint(theme.heading, whole)];
  const lines = wrapText(parts.map(together).join('  '), width - HEADLINE_INDENT.length);
  return lines.map((line, index) => (index === 0 ? '' : HEADLINE_INDENT) + paint(theme.heading, line.trim()));
}

function clientIdText(clientId: Uint8Array, full: boolean): string {
  const { text, cutBytes } = quoteUtf8Within(clientId, 0, clientId.length, full ? Number.POSITIVE_INFINITY : CLIENT_ID_COLUMNS);
  return cutBytes === 0 ? text : `${text}…+${cutBytes}B`;
}

function forwardedParts(forwarded: Forwarded, { full }: TreeOptions): string[] {
  const { apiKey, apiVersion, correlationId, clientId, principal, clientAddress } = forwarded;
  return [
    `forwarded for ${principal === null ? 'an unknown principal' : safeText(principal)}`,
    `from ${clientAddress === null ? 'an unknown address' : addressOf(clientAddress)}`,
    `${apiName(apiKey)} v${apiVersion}`,
    `correlation ${correlationId}`,
    `client ${clientId === null ? 'null' : clientIdText(clientId, full)}`,
  ];
}

function saslText({ mechanism, user }: SaslFacts): string {
  const by = mechanism === null ? 'mechanism unknown' : safeText(mechanism);
  return user === null ? by : `${by} user ${quoteText(user)}`;
}

function unanswered({ exchange, reason }: DecodedExchange): string {
  return `no ${apiName(exchange.apiKey)}Response${missingReason(reason)}`;
}

/** The one line of a frame that has no schema. */
function undecoded(exchange: Api, kind: Kind, frame: FrameBytes, theme: Theme): string {
  const whole = frame.size + SIZE_BYTES;
  const there = frame.bytes.length === whole ? `${whole}B` : `${frame.bytes.length} of ${whole}B`;
  const name = messageName(exchange, kind);
  return `${paint(theme.name, name)} ${paint(theme.span, `[0x0000, ${there}]`)} ${paint(theme.bad, notDecoded)}`;
}

function messageName({ apiKey, apiVersion }: Api, kind: Kind): string {
  return `${apiName(apiKey)}${kind} message v${apiVersion}`;
}

function apiName(apiKey: number): string {
  return codeName(apiNames, apiKey);
}
