import { MAX_REPORT_FRAME_BYTES } from '../../limits.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import type { Frame } from '../../pipeline/kafka/exchange.ts';
import { decodeFrame } from '../../protocol/decode/decode-frame.ts';
import { type Decoded, Word } from '../../protocol/decode/decoded.ts';
import { isHugeDescribeConfigs } from '../../protocol/decode/deferred-configs.ts';
import { withoutMisreadSecrets } from '../../protocol/decode/secret-masking.ts';
import { mayHoldSecrets, mayLeaveSecretUndecoded, secretEntries } from '../../protocol/decode/secrets.ts';
import { auxAt } from '../../protocol/decode/walk.ts';
import { recordApis } from '../../protocol/schema/api-keys.ts';
import type { MessageSide, Schemas } from '../../protocol/schema/schemas.ts';
import { reasonText } from '../../wording/reasons.ts';
import { decodedRegions } from '../tree/regions.ts';
import type { ByteRange, StoredFrameFacts } from './report.ts';

/** A frame without its secrets and records, and with a correlation id of 0 so that repeated frames are equal. */
export interface VisibleFrame {
  readonly facts: StoredFrameFacts;
  readonly bytes: Uint8Array;
}

/** The offset just after the correlation id. No string field comes before it. */
const FIXED_HEADER_END = { request: 12, response: 8 } as const;

export function visibleFrame(exchange: DecodedExchange, side: MessageSide, frame: Frame): VisibleFrame {
  const decoded = exchange[side];
  // The message's bytes differ from the frame's if it was masked.
  const { bytes } = decoded ?? frame;
  const all = bytes.length;
  const ranges: ByteRange[] = decoded === null ? [[FIXED_HEADER_END[side], all]] : hiddenRanges(decoded, exchange.forwarded?.[side]);
  const parts: Uint8Array[] = [];
  const hidden: ByteRange[] = [];
  let room = MAX_REPORT_FRAME_BYTES;
  let length = 0;
  for (const [start, end] of [...ranges.sort(([one], [other]) => one - other), [all, all] as const]) {
    const part = bytes.subarray(length, Math.min(start, length + room));
    parts.push(part);
    room -= part.length;
    length += part.length;
    if (length < start) break;
    if (end > length) hidden.push([length, end]);
    length = Math.max(length, end);
  }
  const { apiKey, apiVersion } = exchange.exchange;
  // An ApiVersions response may have an older version than its request (KIP-511).
  const version = decoded?.plan.isForNewerVersion === false ? decoded.plan.version : apiVersion;
  const error = decoded?.error && decoded.error.offset <= length ? decoded.error : null;
  const missing = missingText(frame, length);
  const verdicts = side === 'response' && exchange.brokerDefaults?.size ? { brokerDefaults: [...exchange.brokerDefaults] } : {};
  return {
    facts: {
      apiKey,
      version,
      size: frame.size,
      length,
      hidden,
      error,
      missing,
      ...verdicts,
      ...(decoded === null && { isUndecoded: true }),
    },
    bytes: withCorrelationId(Buffer.concat(parts), side, 0),
  };
}

/** Why the first `length` bytes are not the whole frame; null if they are. */
function missingText({ bytes, damage, size }: Frame, length: number): string | null {
  if (length === bytes.length && damage !== null) return reasonText(damage);
  return length < size + 4 ? 'the rest is too large for this report' : null;
}

/**
 * Truncates a huge DescribeConfigs response and decodes its beginning again. The decoder may have left configs of such a response off the
 * tape, and redaction would miss those.
 */
export function withoutHugeResponse(decoded: DecodedExchange): DecodedExchange {
  const { exchange, response } = decoded;
  if (response === null || exchange.response === null || !isHugeDescribeConfigs(response.plan, response.bytes)) return decoded;
  const bytes = response.bytes.subarray(0, MAX_REPORT_FRAME_BYTES);
  return {
    ...decoded,
    exchange: { ...exchange, response: { ...exchange.response, bytes, damage: null } },
    response: withoutMisreadSecrets(decodeFrame(response.plan, bytes, 0, bytes.length), false),
    leftOut: null,
  };
}

/** Rebuilds the frame with its original offsets, with zeros in place of the hidden bytes. */
export function restoredBytes({ facts, bytes }: VisibleFrame, side: MessageSide, correlationId: number): Uint8Array {
  const restored = new Uint8Array(facts.length);
  let from = 0;
  let to = 0;
  for (const [start, end] of facts.hidden) {
    restored.set(bytes.subarray(from, from + start - to), to);
    from += start - to;
    to = end;
  }
  restored.set(bytes.subarray(from), to);
  return withCorrelationId(restored, side, correlationId);
}

/** Decodes the result of {@link restoredBytes} as far as the original frame was decoded; null if that was not decoded. */
export function decodeRestored(schemas: Schemas, facts: StoredFrameFacts, side: MessageSide, bytes: Uint8Array): Decoded | null {
  const { apiKey, version, error, length, isUndecoded } = facts;
  const plan = isUndecoded ? null : schemas.decodingPlan(apiKey, version, side);
  const decoded = plan && decodeFrame(plan, bytes, 0, error?.offset ?? length);
  return decoded && error ? { ...decoded, error, length } : decoded;
}

function withCorrelationId(bytes: Uint8Array, side: MessageSide, id: number): Uint8Array {
  const end = FIXED_HEADER_END[side];
  if (bytes.length >= end) new DataView(bytes.buffer, bytes.byteOffset).setInt32(end - 4, id);
  return bytes;
}

/**
 * The byte ranges to hide: secrets, records, and undecoded bytes that may be either. For an Envelope whose inner message decodes, only the
 * ranges of that message.
 */
function hiddenRanges(decoded: Decoded, forwarded?: Decoded | null): ByteRange[] {
  const isOpen = forwarded?.bytes === decoded.bytes && forwarded.error === null;
  const ranges = isOpen ? hiddenRanges(forwarded) : secretRanges(decoded);
  const { apiKey } = decoded.plan;
  if (!recordApis.has(apiKey) && !mayHoldSecrets(apiKey, false) && !mayLeaveSecretUndecoded(decoded, false)) return ranges;
  let start = 0;
  for (const { end, region } of decodedRegions(decoded)) {
    if (region === 'record' || region === 'undecoded') ranges.push([start, end]);
    start = end;
  }
  return ranges;
}

function secretRanges(decoded: Decoded): ByteRange[] {
  return Array.from(secretEntries(decoded, false) ?? [], (entry) => [auxAt(decoded, entry), decoded.tape[entry + Word.end] as number]);
}
