import { unreadConnections } from '../../contract/unread.ts';
import type { ExchangeFilter } from '../../dissection/interfaces.ts';
import type { Filter } from '../../filters/filter.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { unreadTexts } from '../../wording/unread.ts';
import type { PrintArguments } from '../arguments/chosen-format.ts';
import { contentFilterWords, filterOf } from '../arguments/filter-options.ts';
import type { WantedExchange } from '../arguments/wanted-exchange.ts';
import type { Run } from '../run/run.ts';
import { UsageError } from '../usage-error.ts';

const NUMBERING_NOTE = 'If you listed exchanges with --api, pass the same --api to show.';

/** Selects the exchanges that `show` prints or writes, during one pass. */
export class ShowSelector implements ExchangeFilter {
  /** Selects the resources and configs within an exchange. */
  readonly contentFilter: Filter | null;
  /** A reminder that exchange numbers depend on `--api`. Null if `--api` is given, or the exchange is selected independently of it. */
  readonly numberingNote: string | null;
  readonly #wanted: WantedExchange;
  readonly #run: Run;
  #exchangeCount = 0;
  /** The exchanges that match the argument of `show`. `#selectedCount` counts those of them that also pass `contentFilter`. */
  #matchCount = 0;
  #selectedCount = 0;

  static async create(wanted: WantedExchange, parsed: PrintArguments, run: Run): Promise<ShowSelector> {
    return new ShowSelector(wanted, parsed, run, await filterOf(parsed));
  }

  private constructor(wanted: WantedExchange, parsed: PrintArguments, run: Run, contentFilter: Filter | null) {
    this.#wanted = wanted;
    this.#run = run;
    this.contentFilter = contentFilter;
    this.numberingNote = parsed.api === undefined && !wanted.isOfAnyApi ? NUMBERING_NOTE : null;
  }

  get isDone(): boolean {
    return this.#wanted.isUnique && this.#matchCount > 0;
  }

  get isEmpty(): boolean {
    return this.#selectedCount === 0;
  }

  /** The error message for when nothing was selected. */
  get notFoundMessage(): string {
    const filter = this.contentFilter;
    if (this.#matchCount > 0 && filter !== null) {
      const options = contentFilterWords(filter.options, this.#run.redactor !== null).flat();
      return `that exchange has no ${filter.choosesConfigs ? 'config' : 'resource'} that matches ${options.join(' ')}`;
    }

    const absence = this.#wanted.notFoundMessage(this.#exchangeCount);
    return this.numberingNote === null ? absence : `${absence}.\nOnly DescribeConfigs were counted. ${this.numberingNote}`;
  }

  apply(decoded: DecodedExchange): DecodedExchange | null {
    this.#exchangeCount++;
    if (this.isDone || !this.#wanted.matches(decoded, this.#run.redactor)) return null;

    this.#matchCount++;
    const selected = this.contentFilter === null ? decoded : this.contentFilter.apply(decoded);
    if (selected !== null) this.#selectedCount++;
    return selected;
  }
}

/** The error for when nothing was found. It names the unreadable connections, since they may hold the wanted exchange or record. */
export function notFoundError(run: Run, message: string): UsageError {
  return new UsageError([...unreadTexts(unreadConnections(run.unread)).map((text) => `${text}.`), message].join('\n'));
}
