import type { DecodedExchange } from '../pipeline/kafka/decoded-exchange.ts';
import type { Decoded } from '../protocol/decode/decoded.ts';
import type { MessageContext } from '../protocol/decode/message-context.ts';
import { secretEntries } from '../protocol/decode/secrets.ts';
import { bodyValue, type StructValue } from '../protocol/decode/values.ts';
import { forwardedHead, recordHead, recordTail, type Sparse } from './exchange-members.ts';
import type { ExchangeRecord } from './records.ts';

export interface RecordOptions {
  /** Names of the captures, by index. */
  readonly captures: readonly string[];
  /** Include sensitive values. */
  readonly showSecrets: boolean;
  /** Include the keys, values and headers of Kafka records. */
  readonly showRecords?: boolean;
}

/** The exchange as a plain object that borrows no buffers. It equals the parsed line of NDJSON. */
export function exchangeRecord(decoded: DecodedExchange, options: RecordOptions): ExchangeRecord {
  return {
    ...withoutUndefined(recordHead(decoded, options.captures)),
    request: bodyOf(decoded.request, decoded.leftOut?.request ?? null, decoded.context, options),
    response: bodyOf(decoded.response, decoded.leftOut?.response ?? null, decoded.context, options),
    ...forwardedPart(decoded, options),
    ...recordTail(decoded),
  };
}

function withoutUndefined<T>(sparse: Sparse<T>): T {
  const defined: Partial<Sparse<T>> = {};
  for (const name in sparse) if (sparse[name] !== undefined) defined[name] = sparse[name];
  return defined as T;
}

function bodyOf(
  decoded: Decoded | null,
  leftOut: ReadonlySet<number> | null,
  context: MessageContext | null,
  { showSecrets, showRecords = false }: RecordOptions,
): StructValue | null {
  const derived = context && ((message: Decoded, index: number) => context.derivedMembers(message, index, { showRecords, showSecrets }));
  return decoded && bodyValue(decoded, secretEntries(decoded, showSecrets), leftOut, derived);
}

function forwardedPart({ forwarded, context }: DecodedExchange, options: RecordOptions): Pick<ExchangeRecord, 'forwarded'> {
  if (forwarded === null) return {};
  const request = bodyOf(forwarded.request, null, context, options);
  const response = bodyOf(forwarded.response, null, context, options);
  return { forwarded: { ...forwardedHead(forwarded), request, response } };
}
