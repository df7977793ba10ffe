import type { Call } from '../../pipeline/kafka/exchange.ts';
import type { Scope } from '../scope/scope.ts';
import type { ReadExchange } from './handler.ts';

/**
 * Returns whether an exchange matches the filter, and if so marks its packets in `scope.matches`. Without a filter, everything matches and
 * needs no mark.
 */
export function markExchangeIfMatching({ exchangeFilter, matches }: Scope, { decoded }: ReadExchange): boolean {
  if (exchangeFilter === null) return true;
  if (exchangeFilter.apply(decoded) === null) return false;

  const { first, response } = decoded.exchange;
  matches.packets.add(first);
  if (response !== null) matches.packets.add(response.first).add(response.last ?? response.first);
  return true;
}

/** The same for a call, which has only the headers of an exchange. A request of an API without a schema is reported only as a call. */
export function markCallIfMatching({ exchangeFilter, matches, start }: Scope, call: Call): boolean {
  if (exchangeFilter === null) return true;
  if (!exchangeFilter.admitsCall(call, start)) return false;

  // An answered call needs no mark, because the model doesn't refer to its packet.
  if (call.response === null && exchangeFilter.admitsUnanswered) matches.packets.add(call.first);
  return true;
}
