import { isDeepStrictEqual } from 'node:util';
import type { ExchangeRecord, FrameRecord } from '../../src/contract/records.ts';
import type { Pattern, TextExpectation } from './cases.ts';

type OneOf<Value> = Value | readonly Value[];
type ExpectedFrame = { readonly [Key in keyof FrameRecord]?: OneOf<FrameRecord[Key]> };

export interface ExpectedExchange extends Pick<ExchangeRecord, 'client' | 'clientId' | 'correlationId' | 'apiVersion'> {
  readonly server: OneOf<string>;
  readonly status: 'complete' | 'incomplete' | 'either';
  readonly optional?: boolean;
  readonly request: unknown;
  readonly response: unknown;
  readonly requestFrame?: ExpectedFrame;
  readonly responseFrame?: ExpectedFrame;
  readonly stream?: number;
  readonly time?: string;
  readonly latencyMs?: number;
}

/** The names that we print beside codes. Kafka's own JSON has only the codes. */
const ADDED_NAMES = new Set(['resourceTypeName', 'errorName', 'configSourceName', 'sourceName', 'configTypeName']);

/** Describes each expectation that a text doesn't meet. */
export function textMismatches(text: string, { matches = [], lines = [], never = [] }: TextExpectation): string[] {
  const has = (part: string, pattern: Pattern) => new RegExp(pattern, 'is').test(part);
  const hasLine = (patterns: readonly Pattern[]) => text.split('\n').some((line) => patterns.every((pattern) => has(line, pattern)));
  return [
    ...matches.filter((pattern) => !has(text, pattern)).map((pattern) => `nothing matches ${pattern}`),
    ...lines.filter((patterns) => !hasLine(patterns)).map((patterns) => `no line matches ${patterns.join(' and ')}`),
    ...never.filter((pattern) => has(text, pattern)).map((pattern) => `must not match ${pattern}`),
  ];
}

/** Describes each exchange that is missing, wrong or invented. The order doesn't matter, since an unanswered one may be printed late. */
export function exchangeMismatches(printed: readonly ExchangeRecord[], expected: readonly ExpectedExchange[]): string[] {
  const mismatches: string[] = [];
  const unmatched = new Set(printed);
  for (const truth of expected) {
    // A client may use a correlation id several times.
    const candidates = [...unmatched].filter((record) => hasSameHeader(record, truth));
    const match = candidates.find((record) => wrongMembers(record, truth).length === 0) ?? candidates[0];
    if (match === undefined) {
      if (!truth.optional) mismatches.push(`${labelOf(truth)}: not printed`);
      continue;
    }
    unmatched.delete(match);
    for (const member of wrongMembers(match, truth)) mismatches.push(`${labelOf(truth)}: wrong ${member}`);
  }
  for (const record of unmatched) if (claimsWholeRequest(record)) mismatches.push(`${labelOf(record)}: not in the capture`);
  return mismatches;
}

function labelOf({ client, correlationId }: ExchangeRecord | ExpectedExchange): string {
  return `${client}, correlation id ${correlationId}`;
}

/** The expected exchanges leave out requests that are cut or damaged, which may be printed as such. */
function claimsWholeRequest({ status, request, error }: ExchangeRecord): boolean {
  return status === 'complete' || (status === 'unanswered' && request !== null && !error);
}

function hasSameHeader(record: ExchangeRecord, truth: ExpectedExchange): boolean {
  const keys = ['correlationId', 'client', 'server', 'clientId', 'apiVersion'] as const;
  return keys.every((key) => isOneOf(record[key], truth[key]));
}

function wrongMembers(record: ExchangeRecord, truth: ExpectedExchange): string[] {
  const isComplete = record.status === 'complete';
  const hasWholeResponse = isComplete || record.responseFrame?.trailingBytes !== undefined;
  const isRight = {
    status: truth.status === 'either' || isComplete === (truth.status === 'complete'),
    request: isSameBody(record.request, truth.request),
    requestFrame: fitsFrame(record.requestFrame, truth.requestFrame),
    response: !hasWholeResponse || isSameBody(record.response, truth.response),
    responseFrame: !hasWholeResponse || fitsFrame(record.responseFrame, truth.responseFrame),
    stream: truth.stream === undefined || record.stream === truth.stream,
    time: truth.time === undefined || (record.time !== null && Math.abs(microsOf(record.time) - microsOf(truth.time)) <= 1),
    latencyMs: truth.latencyMs === undefined || Math.abs((record.latencyMs ?? Number.NaN) - truth.latencyMs) <= 0.001,
  };
  return Object.entries(isRight).flatMap(([member, right]) => (right ? [] : [member]));
}

function isSameBody(printed: unknown, truth: unknown): boolean {
  const withoutNames = JSON.stringify(printed, (key, value: unknown) => (ADDED_NAMES.has(key) ? undefined : value));
  return isDeepStrictEqual(JSON.parse(withoutNames), truth);
}

function fitsFrame(frame: FrameRecord | null, truth: ExpectedFrame = {}): boolean {
  return Object.entries(truth).every(([key, values]) => isOneOf(frame?.[key as keyof FrameRecord], values));
}

function isOneOf(value: unknown, allowed: unknown): boolean {
  return Array.isArray(allowed) ? allowed.includes(value) : value === allowed;
}

/** `Date.parse` alone keeps only milliseconds. */
function microsOf(time: string): number {
  const [seconds, fraction = '0'] = time.slice(0, -1).split('.');
  return Date.parse(`${seconds}Z`) * 1000 + Number(`0.${fraction}`) * 1e6;
}
