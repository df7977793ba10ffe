import { utf8Text } from '../../base/wire/text.ts';
import { exchangeId } from '../../contract/exchange-id.ts';
import { latencyMillis } from '../../contract/exchange-members.ts';
import { isoTime } from '../../contract/time.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { principalOf } from '../../pipeline/kafka/exchange.ts';
import { apiNameOf } from '../../protocol/schema/enums.ts';
import { type ExchangePhrases, phraseText } from '../../wording/exchanges/description.ts';
import { joined } from '../../wording/exchanges/words.ts';
import type { ExchangeLine } from './report.ts';

/** In characters, more than a row of the exchange list can show. The tree has the full text. */
const LONGEST_TEXT = 300;

export function exchangeLine(decoded: DecodedExchange, description: ExchangePhrases): ExchangeLine {
  const { exchange } = decoded;
  const { connection, clientId, first, response } = exchange;
  const principal = principalOf(connection, exchange.apiKey);
  const api = apiNameOf(exchange.apiKey);
  const forwarded = decoded.forwarded && apiNameOf(decoded.forwarded.apiKey);
  return {
    id: exchangeId(exchange),
    api,
    version: exchange.apiVersion,
    time: isoTime(first),
    ...(first.shiftNanos && { shiftMs: first.shiftNanos / 1e6 }),
    latencyMs: latencyMillis(exchange),
    client: connection.client,
    clientId: clientId && shortened(utf8Text(clientId)),
    principal: principal && shortened(principal),
    server: connection.server,
    correlationId: exchange.correlationId,
    subject: shortened(joined(' ', forwarded, phraseText(description.request))),
    result: shortened(phraseText(description.response)),
    // A capture often ends inside a message, which is no failure.
    isBad: description.isBad && (decoded.reason !== 'capture-ended' || decoded.overdueMillis !== undefined),
    first: [first.capture, first.number],
    last: response?.last ? [response.last.capture, response.last.number] : null,
  };
}

/** Builds a new string, because a slice would keep the whole original in memory. */
function shortened(text: string): string {
  return text.length > LONGEST_TEXT ? [...text.slice(0, LONGEST_TEXT), '…'].join('') : text;
}
