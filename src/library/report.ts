import type { DecodedExchangeSink } from '../dissection/contract.ts';
import type { SummaryRecord } from '../printed/records.ts';
import type { SummaryRow, TimelineRow } from '../printed/rows.ts';
import { ALTER_CONFIGS, CREATE_TOPICS, DESCRIBE_CONFIGS, INCREMENTAL_ALTER_CONFIGS } from '../schema/api-keys.ts';
import type { Observation } from './answer.ts';
import { both } from './both.ts';
import type { ReadSettings } from './settings.ts';
import { summaryAnswer } from './summary.ts';
import { timelineAnswer } from './timeline.ts';

/** The exchanges that a report lists: who reads configs, and who writes them. */
export const reportedApis: ReadonlySet<number> = new Set([CREATE_TOPICS, DESCRIBE_CONFIGS, ALTER_CONFIGS, INCREMENTAL_ALTER_CONFIGS]);

/** What a report says beside its exchanges. */
export interface ReportRows {
  readonly summary: readonly SummaryRow[];
  readonly timeline: readonly TimelineRow[];
}

/** Answers `summary` and `timeline` by one dissection, whose exchanges go to `sink` too. */
export function reportAnswer(
  captures: readonly string[],
  settings: Pick<ReadSettings, 'filter'>,
  sink: DecodedExchangeSink,
): Observation & { rows(record: SummaryRecord): ReportRows } {
  const [summary, timeline] = [summaryAnswer(captures, settings), timelineAnswer(captures, settings)];
  return {
    filter: summary.filter,
    exchanges: {
      exchange(exchange) {
        if (exchange.exchange.apiKey === DESCRIBE_CONFIGS) timeline.exchanges.exchange(exchange);
        sink.exchange(exchange);
      },
    },
    observer: both(summary.observer, timeline.observer),
    report(diagnostics) {
      summary.report(diagnostics);
      timeline.report(diagnostics);
    },
    rows: (record) => ({ summary: [...summary.rows(record)], timeline: [...timeline.rows(record)].filter((row) => row.type !== 'unseen') }),
  };
}
