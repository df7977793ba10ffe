import { PacketNames } from '../analysis/instants.ts';
import { summaryRows } from '../analysis/queries/summary.ts';
import { allCountReaders } from '../analysis/read/filtered-counts.ts';
import { allReaders } from '../analysis/read/index.ts';
import { Scope } from '../analysis/scope/scope.ts';
import { captureInputs, type GivenCapture } from '../base/platform/given-capture.ts';
import { inputName } from '../base/platform/open-source.ts';
import type { SummaryRow } from '../contract/rows.ts';
import { Filter } from '../filters/filter.ts';
import { type Answer, answerRows, observation } from './answer.ts';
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
  return answerRows(inputs, settings, summaryAnswer(inputs.map(inputName), settings));
}

/** Finds the rows of `summary` in one dissection of the captures with these names. Throws a `FilterError` for a filter that can't be understood. */
export function summaryAnswer(
  captures: readonly string[],
  { filter: options, showSecrets = false }: Pick<ReadSettings, 'filter' | 'showSecrets'>,
): Answer<SummaryRow> {
  const scope = new Scope(Filter.of(options));
  const pass = observation(scope, allReaders, allCountReaders);
  return {
    ...pass,
    rows: (record) => summaryRows(pass.observer.snapshot(record), record, { packets: new PacketNames(captures), showSecrets, scope }),
  };
}
