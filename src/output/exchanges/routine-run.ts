import { sumOf } from '../../base/collections.ts';
import { nonBreaking } from '../../base/text/no-break.ts';
import { countText, millisText, pluralize } from '../../base/text/quantities.ts';
import { delayMillis } from '../../contract/exchange-timing.ts';
import { millisBetween } from '../../contract/time.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { recordApis } from '../../protocol/schema/api-keys.ts';
import { apiNameOf } from '../../protocol/schema/enums.ts';
import { shortList } from '../../wording/exchanges/words.ts';
import { clockTime } from '../time.ts';
import type { SteadyComparison } from './steady-traffic.ts';
import { type ExchangeView, INDENT, textLines } from './view.ts';

/** A delay this long is mentioned, although it is too short for the exchange to be shown. */
const MENTIONED_DELAY_MILLIS = 100;

interface Totals {
  exchanges: number;
  records: number;
}

/** Routine exchanges of any clients, between two exchanges that are shown. They are printed as one line. */
export class RoutineRun {
  readonly #view: ExchangeView;
  readonly #firstNumber: number;
  readonly #firstAt: PacketPosition;
  readonly #captureStart: PacketPosition | null;
  readonly #totalsByApi = new Map<number, Totals>();
  /** The partitions whose fetches in this run continue a `blocked` line. */
  readonly #blocked = new Set<string>();
  #lastNumber: number;
  #latestAt: PacketPosition;
  #mostDelayed = { number: 0, millis: 0 };

  /** Call {@link add} for the first exchange too. */
  constructor({ number, exchange, start }: DecodedExchange, view: ExchangeView) {
    this.#view = view;
    this.#firstNumber = number;
    this.#lastNumber = number;
    this.#firstAt = exchange.first;
    this.#latestAt = exchange.first;
    this.#captureStart = start;
  }

  get durationMillis(): number {
    return millisBetween(this.#firstAt, this.#latestAt) ?? 0;
  }

  add(decoded: DecodedExchange, { transfer, blocked }: SteadyComparison): void {
    const { number, exchange } = decoded;
    const totals = this.#totalsByApi.getOrInsertComputed(exchange.apiKey, () => ({ exchanges: 0, records: 0 }));
    totals.exchanges++;
    totals.records += sumOf(transfer?.partitions.all ?? [], ({ records }) => records);
    for (const { topic, partition } of blocked) this.#blocked.add(`${topic}-${partition}`);

    this.#lastNumber = number;
    // Exchanges are listed by the time of their responses, so a long poll comes after later requests.
    if ((millisBetween(this.#latestAt, exchange.first) ?? 0) > 0) this.#latestAt = exchange.first;

    const millis = delayMillis(decoded) ?? 0;
    if (millis > this.#mostDelayed.millis) this.#mostDelayed = { number, millis };
  }

  /** `#41 to #480  routine, last at 18:14:40: 400 Fetch (no records), 40 Heartbeat` */
  lines(): string[] {
    const view = this.#view;
    const isSingle = this.#firstNumber === this.#lastNumber;
    const numbers = isSingle ? `#${this.#firstNumber}` : `#${this.#firstNumber} to #${this.#lastNumber}`;
    const clock = clockTime(view.times ?? 'utc', this.#latestAt, this.#captureStart);
    const time = clock === null ? '' : `${isSingle ? '' : ', last'} at ${clock}`;

    const counts = [...this.#totalsByApi].sort(([one], [other]) => one - other).map(([apiKey, totals]) => totalsText(apiKey, totals));
    const { number, millis } = this.#mostDelayed;
    const delay = millis >= MENTIONED_DELAY_MILLIS ? `; ${nonBreaking(`longest delay ${millisText(millis)} in #${number}`)}` : '';
    const isBlocked = this.#blocked.size > 0;
    const blocked = isBlocked ? `; a consumer is still blocked in ${shortList([...this.#blocked], (name) => name)}` : '';
    const text = `${numbers}  routine${time}: ${counts.map(nonBreaking).join(', ')}${delay}${blocked}`;
    return textLines(text, isBlocked ? view.theme.code : view.theme.about, view, 0, INDENT);
  }
}

function totalsText(apiKey: number, { exchanges, records }: Totals): string {
  const text = `${countText(exchanges)} ${apiNameOf(apiKey)}`;
  if (!recordApis.has(apiKey)) return text;
  return `${text} (${records === 0 ? 'no records' : pluralize(records, 'record')})`;
}
