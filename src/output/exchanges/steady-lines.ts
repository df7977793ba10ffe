import { groupBy } from '../../base/collections.ts';
import { countText, durationText, pluralize } from '../../base/text/quantities.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { apiNameOf } from '../../protocol/schema/enums.ts';
import { shortList } from '../../wording/exchanges/words.ts';
import { clockTime } from '../time.ts';
import type { ExchangeRef, FetchEvent } from './fetch-progress.ts';
import { fieldChangeLines } from './field-changes.ts';
import { MANY_RESOURCES } from './name-lists.ts';
import { descriptionLines } from './result-lines.ts';
import { continualApis, type SteadyComparison, type Stop } from './steady-traffic.ts';
import { type ExchangeView, INDENT, labelledLines, textLines } from './view.ts';

const LABEL_COLUMNS = 'response  '.length;

/** The request and the response of an exchange that is not routine, and how it differs from the earlier ones. */
export function steadyLines(
  decoded: DecodedExchange,
  { transfer, changes, pause, fetchEvents }: SteadyComparison,
  view: ExchangeView,
): string[] {
  const { exchange, response, start } = decoded;
  const labelled = (label: string, text: string) =>
    labelledLines(' '.repeat(INDENT) + label.padEnd(LABEL_COLUMNS), text, view.theme.code, view);

  const lines = descriptionLines(decoded, view, transfer);
  if (!response?.hasErrorCode) lines.push(...fieldChangeLines(changes, view));
  if (pause !== null) {
    const scope = continualApis.has(exchange.apiKey) ? 'on this connection' : 'from this client';
    const silence = `no ${apiNameOf(exchange.apiKey)} ${scope} for ${durationText(pause.millis)}`;
    lines.push(...labelled('paused', `${silence} after ${refText(pause.after, start, view)}`));
  }

  const textOf = (event: FetchEvent) => `${event.part.topic}-${event.part.partition}: ${eventText(event, start, view)}`;
  for (const [kind, events] of groupBy(fetchEvents, ({ kind }) => kind)) lines.push(...labelled(kind, shortList(events, textOf, '; ')));
  return lines;
}

function eventText(event: FetchEvent, start: PacketPosition | null, view: ExchangeView): string {
  const { part } = event;
  if (event.kind === 'skipped') {
    return `${pluralize(part.offset - event.expectedOffset, 'offset')} from @${event.expectedOffset} on, not fetched on this connection`;
  }

  const { wait, millis } = event;
  const duration = `${durationText(millis)} since ${refText(wait.since, start, view)}`;
  if (event.kind === 'resumed') return `the first records in the ${duration}`;

  const cause = wait.isForTransaction ? `, because a transaction is open at @${part.lastStableOffset}` : '';
  return `no records in the ${duration}${cause} (high watermark ${part.highWatermark})`;
}

/** A line for each client whose fetches or heartbeats have stopped. */
export function stopLines(stops: readonly Stop[], view: ExchangeView): string[] {
  const texts = stops.slice(0, MANY_RESOURCES).map(({ apiKey, client, server, after, millis, captureStart }) => {
    const silence = `no ${apiNameOf(apiKey)} on the connection from ${client} to ${server}`;
    return `Stopped: ${silence} in the ${durationText(millis)} after ${refText(after, captureStart, view)}`;
  });
  if (stops.length > texts.length) texts.push(`and ${countText(stops.length - texts.length)} more; trace shows all`);
  return texts.flatMap((text) => textLines(text, view.theme.code, view, 0, INDENT));
}

/** `#23 at 08:00:22` */
function refText({ number, at }: ExchangeRef, start: PacketPosition | null, { times = 'utc' }: ExchangeView): string {
  const clock = clockTime(times, at, start);
  return clock === null ? `#${number}` : `#${number} at ${clock}`;
}
