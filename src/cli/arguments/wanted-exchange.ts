import { countedWere } from '../../base/text/quantities.ts';
import { exchangeId } from '../../contract/exchange-id.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import type { Frame } from '../../pipeline/kafka/exchange.ts';
import type { Redactor } from '../../redact/redactor.ts';
import { UsageError } from '../usage-error.ts';

/** Which exchange to show, as it was asked for. */
export interface WantedExchange {
  /** No other exchange can be meant once one was found. */
  readonly isUnique: boolean;
  /** The exchange is the same one whichever APIs are read. */
  readonly isOfAnyApi: boolean;
  matches(decoded: DecodedExchange, redactor: Redactor | null): boolean;
  /** Why nothing was found among so many exchanges. */
  absence(exchanges: number): string;
}

const FORMS = [
  { pattern: /^([1-9]\d*)$/, read: ([, number]: readonly string[]) => byNumber(Number(number)) },
  { pattern: /^(\d+):(-?\d+)$/, read: ([, stream, id]: readonly string[]) => byCorrelation(Number(stream), Number(id)) },
  { pattern: /^([a-z][a-z0-9]{15})$/, read: ([, id = '']: readonly string[]) => byId(id) },
  {
    pattern: /^packet:([1-9]\d*)(?:@(.+))?$/s,
    read: ([, packet, capture]: readonly string[], captures: readonly string[]) => byPacket(Number(packet), capture, captures),
  },
] as const;

/** Reads `17`, `3:42`, `x8aab4ffbeb165a4`, `packet:2010` or `packet:2010@FILE`; anything else is a {@link UsageError}. */
export function parseWanted(text: string, captures: readonly string[]): WantedExchange {
  for (const { pattern, read } of FORMS) {
    const found = pattern.exec(text);
    if (found !== null) return read(found, captures);
  }
  throw new UsageError(
    `show takes an exchange's id, its number from 1, packet:N, or STREAM:CORRELATION, as in x8aab4ffbeb165a4, 17, packet:2010 or 3:42, not ${text}`,
  );
}

function byNumber(wanted: number): WantedExchange {
  return {
    isUnique: true,
    isOfAnyApi: false,
    matches: ({ number }) => number === wanted,
    absence: (exchanges) => `no exchange ${wanted}: ${countText(exchanges)}`,
  };
}

function byCorrelation(stream: number, correlationId: number): WantedExchange {
  return {
    isUnique: false,
    isOfAnyApi: true,
    matches: ({ exchange }) => exchange.connection.stream === stream && exchange.correlationId === correlationId,
    absence: (exchanges) => `no exchange with correlation id ${correlationId} on stream ${stream}: ${countText(exchanges)}`,
  };
}

/** With pseudonyms an exchange has another id: either is taken. */
function byId(id: string): WantedExchange {
  return {
    isUnique: true,
    isOfAnyApi: true,
    matches: ({ exchange }, redactor) =>
      exchangeId(exchange) === id ||
      (redactor !== null && exchangeId({ ...exchange, connection: redactor.connection(exchange.connection) }) === id),
    absence: (exchanges) => `no exchange ${id}: ${countText(exchanges)}`,
  };
}

function byPacket(packet: number, name: string | undefined, captures: readonly string[]): WantedExchange {
  const capture = captureIndex(packet, name, captures);
  const isHeldBy = ({ first, last }: Frame) =>
    [first, last].some((position) => position !== null && position.capture === capture && position.number === packet);
  return {
    isUnique: false,
    isOfAnyApi: true,
    matches: ({ exchange: { request, response } }) => isHeldBy(request) || (response !== null && isHeldBy(response)),
    absence: (exchanges) =>
      `no request or response begins or ends in packet ${packet}${name === undefined ? '' : ` of ${name}`}: ${countText(exchanges)}`,
  };
}

/** Of the capture named, as it was given or by the end of its path. */
function captureIndex(packet: number, name: string | undefined, captures: readonly string[]): number {
  if (name === undefined) {
    if (captures.length === 1) return 0;
    throw new UsageError(
      `each of the ${captures.length} captures has a packet ${packet}: say which, as in packet:${packet}@${captures[0]}`,
    );
  }
  const exact = captures.indexOf(name);
  const index = exact >= 0 ? exact : captures.findIndex((capture) => capture.endsWith(`/${name}`));
  if (index < 0) throw new UsageError(`packet:${packet}@${name}: ${name} is not one of the given captures`);
  return index;
}

function countText(exchanges: number): string {
  if (exchanges === 0) return 'no exchange was found';
  return `${countedWere(exchanges, 'exchange')} found`;
}
