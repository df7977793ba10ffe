import { withInferredNodeIds } from '../analysis/inference/brokers/node-ids.ts';
import { hiddenProblems } from '../analysis/queries/findings.ts';
import { summaryRows } from '../analysis/queries/summary.ts';
import { allCountHandlers } from '../analysis/read/filtered-counts.ts';
import { allHandlers } from '../analysis/read/index.ts';
import { Scope } from '../analysis/scope/scope.ts';
import { captureInputs, type GivenCapture } from '../base/platform/given-capture.ts';
import { inputName } from '../base/platform/open-source.ts';
import type { SummaryRow } from '../contract/rows.ts';
import { Filter } from '../filters/filter.ts';
import { PacketNames } from '../request/instants.ts';
import { type Answer, analysisPass, answerRows } from './answer.ts';
import type { ReadSettings } from './settings.ts';

/**
 * Summarizes the traffic in captures, and what each client did: the rows of the command `summary`, in the same order. Rejects and throws as
 * {@link dissect} does.
 *
 * ```ts
 * const storms = (await summary('capture.pcap')).filter((row) => row.type === 'client' && row.storm);
 * ```
 */
export async function summary(captures: GivenCapture | readonly GivenCapture[], settings: ReadSettings = {}): Promise<SummaryRow[]> {
  const inputs = captureInputs(captures);
  return answerRows(inputs, settings, summaryAnswer(inputs.map(inputName), settings));
}

/** Prepares one pass that gives the rows of `summary`. `captures` are the captures' names. Throws a `FilterError` for an invalid filter. */
export function summaryAnswer(
  captures: readonly string[],
  { filter: options, showSecrets = false }: Pick<ReadSettings, 'filter' | 'showSecrets'>,
  isFolded = false,
): Answer<SummaryRow> {
  const scope = new Scope(Filter.of(options));
  const pass = analysisPass(scope, allHandlers, allCountHandlers);
  return {
    ...pass,
    hiddenProblems: () => hiddenProblems(scope),
    rows: (record) =>
      summaryRows(withInferredNodeIds(pass.observer.finish(record)), record, {
        packets: new PacketNames(captures),
        showSecrets,
        scope,
        isFolded,
      }),
  };
}
