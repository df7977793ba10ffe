import { countText, pluralize } from '../../base/text/quantities.ts';
import type { SummaryRecord } from '../../contract/records.ts';
import type { DiagnosticCode } from '../../diagnostics.ts';
import { wrapText } from '../../output/wrap.ts';
import { withoutResponseCounts } from '../../wording/reasons.ts';
import { recordUnreadTexts } from '../../wording/unread.ts';

/** Words for the codes that would otherwise seem to be about the whole capture. */
const WARNING_WORDS: Partial<Record<DiagnosticCode, string>> = {
  'not-kafka': 'some connections could not be read as Kafka',
  'version-unsupported': "some requests have a version that this tool can't decode",
  'exchanges-translated': 'some exchanges are there twice, because of a proxy or NAT',
  'sensitive-value-exposed': 'a secret was sent in plain text',
};

function warningText(code: DiagnosticCode): string {
  return WARNING_WORDS[code] ?? `some packets have the warning ${code}`;
}

/** Collects the results of a run's passes for the brief note that replaces warnings and the closing summary on a terminal. */
export class ClosingNote {
  readonly #records: SummaryRecord[] = [];
  readonly #warnings = new Set<DiagnosticCode>();
  readonly #reported = new Set<DiagnosticCode>();
  #totals: string | null = null;

  /** `listsExchanges`: the pass printed exchanges, as opposed to the result of an analysis such as `summary`. */
  addPass(record: SummaryRecord, listsExchanges: boolean): void {
    this.#records.push(record);
    this.#totals = listsExchanges && record.lost['capture-unreadable'] === undefined ? totalsText(record) : null;
  }

  /** Records a warning that was not printed, and whose code is no loss. */
  addWarning(code: DiagnosticCode): void {
    this.#warnings.add(code);
  }

  /** Marks codes that the user has already seen. `not-kafka` also covers the TLS connections that were not decrypted. */
  markReported(codes: Iterable<DiagnosticCode>): void {
    for (const code of codes) this.#reported.add(code);
  }

  /** A headline and a line for each kind of unread data; none if the output is complete. */
  lossLines(columns = Number.POSITIVE_INFINITY): string[] {
    const losses = this.#records.flatMap(({ unread }) =>
      recordUnreadTexts(unread.filter(({ diagnostic }) => !this.#reported.has(diagnostic))),
    );
    const lines = losses.flatMap((loss) => wrapText(loss, columns - 2)).map((line) => `  ${line}`);
    return losses.length === 0 ? [] : ['warning: the output may be incomplete (details: --verbose)', ...lines];
  }

  /** The totals that were read, and the unprinted warnings. Null if there are neither. */
  statusLine(): string | null {
    const codes = [...this.#warnings].filter((code) => !this.#reported.has(code));
    const warnings = codes.length === 0 ? null : `warning: ${codes.map(warningText).join('; ')} (see --verbose)`;
    return [this.#totals, warnings].filter((part) => part !== null).join('; ') || null;
  }
}

/** `12 exchanges (1 unanswered) in 65 packets`, or with filters `3 of 12 exchanges in 65 packets`. */
function totalsText(record: SummaryRecord): string {
  const { filteredOut = 0, packets } = record;
  const { complete, partial, unanswered } = record.exchanges;
  const printed = complete + partial + unanswered;
  const exchanges = `${filteredOut === 0 ? '' : `${countText(printed)} of `}${pluralize(printed + filteredOut, 'exchange')}`;
  const unusual = [[partial, 'partial'] as const, ...withoutResponseCounts(record)].flatMap(([count, words]) =>
    count === 0 ? [] : `${countText(count)} ${words}`,
  );
  return `${exchanges}${unusual.length === 0 ? '' : ` (${unusual.join(', ')})`} in ${pluralize(packets, 'packet')}`;
}
