import { gzipSync } from 'node:zlib';
import { reportAnswer } from '../library/report.ts';
import { filledPage } from '../output/page/fill-page.ts';
import { ReportCollector } from '../output/page/report-collector.ts';
import type { SummaryRecord } from '../printed/records.ts';
import type { Redactor } from '../redact/redactor.ts';
import { emptyPage } from './empty-page.ts';
import type { OutputFile } from './output-file.ts';
import type { RunOutput } from './run.ts';
import { StdoutWriter } from './stdout-writer.ts';
import { UsageError } from './usage-error.ts';

/** Collects what a page shows, and writes it when nothing more comes. */
export class PageOutput implements RunOutput {
  readonly writer = new StdoutWriter();
  readonly diagnostics = null;
  readonly #captures: readonly string[];
  readonly #file: OutputFile;
  readonly #redactor: Redactor | null;
  readonly #collector = new ReportCollector();
  readonly #answer: ReturnType<typeof reportAnswer>;

  constructor(captures: readonly string[], filter: Parameters<typeof reportAnswer>[1], file: OutputFile, redactor: Redactor | null) {
    this.#captures = captures;
    this.#file = file;
    this.#redactor = redactor;
    this.#answer = reportAnswer(captures, filter, {
      exchange: (exchange) => this.#collector.exchange(redactor?.exchange(exchange) ?? exchange),
    });
  }

  get filter(): ReturnType<typeof reportAnswer>['filter'] {
    return this.#answer.filter;
  }

  get observer(): ReturnType<typeof reportAnswer>['observer'] {
    return this.#answer.observer;
  }

  /** Reading on would be in vain. */
  get isDone(): boolean {
    return this.#collector.isFull;
  }

  exchange(exchange: Parameters<RunOutput['exchange']>[0]): void {
    this.#answer.exchanges.exchange(exchange);
  }

  report(diagnostics: Parameters<NonNullable<RunOutput['report']>>[0]): void {
    this.#answer.report(diagnostics);
  }

  end(record: SummaryRecord): void {
    if (this.#collector.isFull) {
      throw new UsageError('this is too much for one page: choose fewer exchanges by --since and --until, --resource or --client-id');
    }
    if (!this.#file.accepts(record)) return;
    const { summary, timeline } = this.#answer.rows(record);
    const redacted = <Row extends object>(rows: readonly Row[]) => rows.map((row) => this.#redactor?.row(row) ?? row);
    const report = this.#collector.report(this.#captures, record, { summary: redacted(summary), timeline: redacted(timeline) });
    this.#file.write(filledPage(emptyPage(), report, this.#collector.bytes(), packed));
  }
}

function packed(content: Uint8Array | string): string {
  return gzipSync(content).toString('base64');
}
