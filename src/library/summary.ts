import { PacketNames } from '../analysis/instants.ts';
import { findingRows } from '../analysis/queries/findings.ts';
import { ClusterReader } from '../analysis/read/cluster-reader.ts';
import { allReaders } from '../analysis/read/index.ts';
import { rules } from '../analysis/rules/index.ts';
import { Summary } from '../analysis/summary/summary.ts';
import { Filter } from '../filters/filter.ts';
import { captureInputs, type GivenCapture } from '../platform/given-capture.ts';
import { inputName } from '../platform/open-source.ts';
import type { SummaryRow } from '../printed/rows.ts';
import type { Answer } from './answer.ts';
import { both } from './both.ts';
import { observe } from './reading.ts';
import type { ReadSettings } from './settings.ts';

/**
 * Says what is in captures, and who did what: the rows of the command `summary`, in its order. Rejects and throws as {@link dissect} does.
 *
 * ```ts
 * const storms = (await summary('capture.pcap')).filter((row) => row.type === 'client' && row.storm);
 * ```
 */
export async function summary(captures: GivenCapture | readonly GivenCapture[], settings: ReadSettings = {}): Promise<SummaryRow[]> {
  const inputs = captureInputs(captures);
  const answer = summaryAnswer(inputs.map(inputName), settings);
  return [...answer.rows(await observe(inputs, settings, answer))];
}

/** Finds the rows of `summary` in one dissection of the captures with these names. Throws a `FilterError` for a filter that can't be understood. */
export function summaryAnswer(
  captures: readonly string[],
  { filter: options, showSecrets = false }: Pick<ReadSettings, 'filter' | 'showSecrets'>,
): Answer<SummaryRow> {
  const filter = Filter.of(options);
  const summary = new Summary({ captures, filter, showSecrets });
  const reader = new ClusterReader(allReaders, filter);
  return {
    filter,
    exchanges: { exchange() {} },
    observer: both(summary, reader),
    report: (diagnostics) => summary.report(diagnostics),
    rows: (record) =>
      summary
        .rows(record)
        .filter((row) => row.type !== 'finding' || !rules.some(({ code }) => code === row.code))
        .toSpliced(1, 0, ...findingRows(reader.snapshot(record), new PacketNames(captures))),
  };
}
