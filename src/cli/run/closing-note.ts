import { countText, many } from '../../base/text/quantities.ts';
import type { SummaryRecord } from '../../contract/records.ts';
import type { DiagnosticCode } from '../../diagnostics.ts';
import { lossTexts } from '../../output/losses.ts';

/** Collects how the passes of a run went, for the brief note that replaces warnings and the closing summary on a terminal. */
export class ClosingNote {
  readonly #records: SummaryRecord[] = [];
  readonly #warnings = new Set<DiagnosticCode>();
  readonly #reported = new Set<DiagnosticCode>();
  #totals: string | null = null;

  /** `listsExchanges`: the pass printed exchanges, not the answer to a question. */
  addPass(record: SummaryRecord, listsExchanges: boolean): void {
    this.#records.push(record);
    this.#totals = listsExchanges && record.lost['capture-unreadable'] === undefined ? totalsText(record) : null;
  }

  /** A warning that was not printed, about something that lost no data. */
  addWarning(code: DiagnosticCode): void {
    this.#warnings.add(code);
  }

  /** The user has been told of these already. `not-kafka` includes the TLS connections that were not decrypted. */
  markReported(codes: Iterable<DiagnosticCode>): void {
    for (const code of codes) this.#reported.add(code);
  }

  /** A headline and a line for each loss; none if nothing was lost. */
  lossLines(): string[] {
    const losses = this.#records.flatMap(({ lost, connections: { tls } }) => [
      ...lossTexts(lost, this.#reported),
      ...(tls === 0 || this.#reported.has('not-kafka') ? [] : [`${many(tls, 'TLS connection')} not decrypted (see --keylog)`]),
    ]);
    return losses.length === 0 ? [] : ['warning: the output may be incomplete (details: --verbose)', ...losses.map((loss) => `  ${loss}`)];
  }

  /** What was read, and the codes of the warnings; null if there is nothing to say. */
  statusLine(): string | null {
    const codes = [...this.#warnings].filter((code) => !this.#reported.has(code));
    const warnings = codes.length === 0 ? null : `warnings: ${codes.join(', ')} (see --verbose)`;
    return [this.#totals, warnings].filter((part) => part !== null).join('; ') || null;
  }
}

/** `12 exchanges (1 unanswered) in 65 packets`, or with filters `3 of 12 exchanges in 65 packets`. */
function totalsText({ exchanges: { complete, partial, unanswered }, filteredOut = 0, packets }: SummaryRecord): string {
  const printed = complete + partial + unanswered;
  const exchanges = `${filteredOut === 0 ? '' : `${countText(printed)} of `}${many(printed + filteredOut, 'exchange')}`;
  const unusual = Object.entries({ partial, unanswered }).flatMap(([status, count]) =>
    count === 0 ? [] : `${countText(count)} ${status}`,
  );
  return `${exchanges}${unusual.length === 0 ? '' : ` (${unusual.join(', ')})`} in ${many(packets, 'packet')}`;
}
