import type { ExchangeDetail, FramePacket } from '../../contract/exchange-detail.ts';
import { exchangeDetailRecord } from '../../contract/exchange-detail-record.ts';
import { exchangeTiming } from '../../contract/exchange-timing.ts';
import { unreadConnections } from '../../contract/unread.ts';
import { findFramePackets, type WantedFrame } from '../../dissection/frame-packets.ts';
import { RoundTrips } from '../../dissection/round-trips.ts';
import type { Filter } from '../../filters/filter.ts';
import { ShowPrinter } from '../../output/exchanges/show-printer.ts';
import { safeJson } from '../../output/safe-text.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import type { Exchange } from '../../pipeline/kafka/exchange.ts';
import { unreadTexts } from '../../wording/unread.ts';
import { chosenFormat, type PrintArguments } from '../arguments/chosen-format.ts';
import { contentFilterWords, filterOf } from '../arguments/filter-options.ts';
import type { WantedExchange } from '../arguments/wanted-exchange.ts';
import type { Run } from '../run/run.ts';
import { UsageError } from '../usage-error.ts';
import { createPrinter, treeOptions } from './printer.ts';

const NUMBERING_NOTE = 'If you listed exchanges with --api, pass the same --api to show.';

/** The details of a matching exchange that are needed after reading ends. */
interface Found {
  readonly detail: ExchangeDetail;
  readonly start: DecodedExchange['start'];
  /** Used to find the exchange's packets. They have the real addresses, while `detail` may have pseudonyms. */
  readonly frames: readonly WantedFrame[];
}

/** Prints an exchange when it is found, and its packets once they are known too. */
interface Printer {
  exchange(decoded: DecodedExchange, detail: ExchangeDetail, note: string | null): void;
  packets?(detail: ExchangeDetail, start: DecodedExchange['start']): void;
}

/** The output of `show`: prints the selected exchange when it is found, and its packets after reading ends. */
export class ShowOutput {
  readonly roundTrips = new RoundTrips();
  readonly #wanted: WantedExchange;
  readonly #run: Run;
  readonly #printer: Printer;
  /** Selects the resources and configs to print. */
  readonly #filter: Filter | null;
  /** The user may have taken the number from a list made with `--api`, where it meant another exchange. */
  readonly #isNumberAmbiguous: boolean;
  readonly #found: Found[] = [];
  #exchangeCount = 0;
  #matchCount = 0;

  static async create(wanted: WantedExchange, parsed: PrintArguments, run: Run): Promise<ShowOutput> {
    const filter = await filterOf(parsed);
    return new ShowOutput(wanted, parsed, run, await printerOf(parsed, run, filter), filter);
  }

  private constructor(wanted: WantedExchange, parsed: PrintArguments, run: Run, printer: Printer, filter: Filter | null) {
    this.#wanted = wanted;
    this.#run = run;
    this.#printer = printer;
    this.#filter = filter;
    this.#isNumberAmbiguous = parsed.api === undefined && !wanted.isOfAnyApi;
  }

  get isDone(): boolean {
    return this.#wanted.isUnique && this.#matchCount > 0;
  }

  get isEmpty(): boolean {
    return this.#found.length === 0;
  }

  /** The error message for when nothing was found. */
  get notFoundMessage(): string {
    if (this.#matchCount > 0 && this.#filter !== null) {
      const options = contentFilterWords(this.#filter.options, this.#run.redactor !== null).flat();
      return `that exchange has no ${this.#filter.choosesConfigs ? 'config' : 'resource'} that matches ${options.join(' ')}`;
    }

    const absence = this.#wanted.notFoundMessage(this.#exchangeCount);
    return this.#isNumberAmbiguous ? `${absence}.\nOnly DescribeConfigs were counted. ${NUMBERING_NOTE}` : absence;
  }

  exchange(decoded: DecodedExchange): void {
    const { redactor, inputs } = this.#run;
    this.#exchangeCount++;
    if (this.isDone || !this.#wanted.matches(decoded, redactor)) return;
    this.#matchCount++;
    const chosen = this.#filter === null ? decoded : this.#filter.apply(decoded);
    if (chosen === null) return;
    const shown = redactor?.exchange(chosen) ?? chosen;
    const { number, exchange, start } = shown;
    const roundTrip = this.roundTrips.of(decoded.exchange.connection);
    const timing = exchangeTiming(shown);
    const detail = { number, exchange, roundTrip, timing, requestPackets: null, responsePackets: null, captures: inputs.names };
    this.#printer.exchange(shown, detail, this.#isNumberAmbiguous ? NUMBERING_NOTE : null);
    this.#found.push({ detail, start, frames: framesOf(decoded.exchange) });
  }

  /** Prints the packets of the exchanges found. If the captures are files, reads them again to find the packets. */
  async finish(): Promise<void> {
    if (this.#printer.packets === undefined) return;
    const packets = await this.#packets();
    for (const [index, { detail, start }] of this.#found.entries()) {
      const found = packets[index] ?? [];
      const [requestPackets = null, responsePackets = null] = detail.exchange.request === null ? [null, ...found] : found;
      this.#printer.packets({ ...detail, requestPackets, responsePackets }, start);
    }
  }

  /** The packets of each exchange's request and response. */
  async #packets(): Promise<(FramePacket[] | null)[][]> {
    if (this.#run.inputs.isLive) return [];
    const found = await findFramePackets(
      this.#run.inputs.names,
      this.#found.flatMap(({ frames }) => frames),
    );
    return this.#found.map(({ frames }) => found.splice(0, frames.length));
  }
}

/** The error for when nothing was found. It names the connections that could not be read, since they may have it. */
export function notFoundError(run: Run, message: string): UsageError {
  return new UsageError([...unreadTexts(unreadConnections(run.unread)).map((text) => `${text}.`), message].join('\n'));
}

async function printerOf(parsed: PrintArguments, run: Run, filter: Filter | null): Promise<Printer> {
  const { streams, writer } = run;
  const withoutHex = { ...parsed, hex: false };
  const format = chosenFormat(withoutHex, streams);
  // The byte layout can't omit configs, so with a filter it is printed only on request.
  const hex = parsed.hex === true || filter === null;
  if (format === 'tree') return new ShowPrinter(writer.buffer, await treeOptions({ ...parsed, hex }, streams));
  const { exchange } = await createPrinter(withoutHex, run);
  if (format !== 'ndjson') return { exchange };
  return { exchange, packets: (detail) => writer.buffer.utf8(`${safeJson(exchangeDetailRecord(detail))}\n`) };
}

function framesOf({ connection, request, response }: Exchange): WantedFrame[] {
  const clients = [connection.client];
  const servers = connection.redirected ?? [connection.server];
  const frames: WantedFrame[] = [];
  if (request !== null) frames.push({ sources: clients, destinations: servers, frame: request });
  if (response !== null) frames.push({ sources: servers, destinations: clients, frame: response });
  return frames;
}
