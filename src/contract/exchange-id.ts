import { fnv1a64 } from '../base/wire/hash.ts';
import type { Exchange } from '../pipeline/kafka/exchange.ts';

/**
 * Names an exchange for good: whatever else is read with it, and on whichever side of the connection it was captured. Made of the two endpoints, the
 * correlation id, and where the request begins: its TCP sequence number, or its time where packets have no such numbers.
 */
export function exchangeId({ connection, correlationId, request }: Exchange): string {
  const { seq, first } = request;
  const begin = seq === null ? `${first.seconds}.${first.nanos}` : seq >>> 0;
  // A letter first, so that it is taken for a number neither by `show` nor by a spreadsheet.
  return `x${fnv1a64(`${connection.client} ${connection.server} ${correlationId} ${begin}`).slice(1)}`;
}
