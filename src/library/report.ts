import { Activity } from '../analysis/model/activity.ts';
import { overviewOf } from '../analysis/queries/overview/overview.ts';
import { activityReader } from '../analysis/read/activity.ts';
import { allCountReaders } from '../analysis/read/filtered-counts.ts';
import { allReaders } from '../analysis/read/index.ts';
import { contextReader, stepReader } from '../analysis/read/steps.ts';
import { Scope } from '../analysis/scope/scope.ts';
import { pageSteps } from '../analysis/trace/page-steps.ts';
import { Tracer } from '../analysis/trace/tracer.ts';
import { type Message, messageText, withMessages } from '../contract/message.ts';
import type { Overview } from '../contract/overview.ts';
import type { SummaryRecord } from '../contract/records.ts';
import type { PageSteps } from '../contract/step-row.ts';
import type { DecodedExchangeSink } from '../dissection/interfaces.ts';
import type { Filter } from '../filters/filter.ts';
import { MAX_PAGE_TRACE_BYTES } from '../limits.ts';
import type { Redactor } from '../redact/redactor.ts';
import { analysisPass } from './answer.ts';
import type { Pass } from './reading.ts';

/** Keeps a sample of exchanges for the page. It prefers those that are the evidence for findings and changes. */
interface Sample extends DecodedExchangeSink {
  prove(claims: readonly (Overview['findings'][number] | Overview['marks'][number])[]): void;
}

/** The captures of a report, as the command or the page's worker reads them. */
interface ReportSource {
  readonly captures: readonly string[];
  readonly filter?: Filter | null;
  readonly redactor?: Redactor | null;
  read(pass: Pass): Promise<SummaryRecord>;
  /** Called between the two passes. Don't keep the scope, or the model's memory can't be freed. */
  onAnalysed?(scope: Scope): void;
  /** Null if the captures can be read only once, as from a pipe. */
  readonly readAgain: ((pass: Pass) => Promise<unknown>) | null;
}

/**
 * Reads the data of a report. Which exchanges are the evidence for the findings is known only at the end, so files are read a second time
 * for the sample and the trace steps. For a pipe, the evidence is looked up among the exchanges that were sampled in the only pass.
 */
export async function readReport(source: ReportSource, sample: Sample): Promise<{ record: SummaryRecord; overview: Overview & PageSteps }> {
  const { filter = null, redactor, readAgain } = source;
  const sampling = { apis: 'all', filter, exchanges: sample } as const;
  const tracer = new Tracer(new Scope(filter), { show: redactor?.value, maxBytes: MAX_PAGE_TRACE_BYTES });
  const { record, overview } = await (readAgain ? analyse(source, null, {}) : analyse(source, tracer, sampling));
  sample.prove([...overview.findings, ...overview.marks]);
  if (readAgain) {
    const { observer } = analysisPass(tracer.scope, [contextReader((client) => tracer.follows(client)), stepReader(tracer)]);
    await readAgain({ ...sampling, observer, namesTopics: true });
    observer.snapshot(record);
  }
  const { steps, stepsNote } = pageSteps(tracer, tracer.scope.cluster);
  return { record, overview: { ...overview, steps: steps.map((step) => redactor?.row(step) ?? step), stepsNote } };
}

/** Builds the model of `summary` and the chart series. With files, the model is dropped on return, which frees memory for the sample. */
async function analyse({ captures, filter = null, redactor, read, onAnalysed }: ReportSource, tracer: Tracer | null, pass: Pass) {
  const activity = new Activity();
  const scope = tracer?.scope ?? new Scope(filter);
  // Like the tables, the charts count only the exchanges that match the filter.
  const charts = activityReader(activity);
  const readers = tracer ? [...allReaders, stepReader(tracer)] : allReaders;
  const { observer, report } = analysisPass(scope, filter ? readers : [...readers, charts], { ...allCountReaders, requests: [charts] });
  const record = await read({ ...pass, filter, observer, report });
  const show = (text: Message) => redactor?.row(withMessages({ text: '' }, { text })).text ?? messageText(text);
  const overview = overviewOf(observer.finish(record), activity, { captures, scope, show, showRow: (row) => redactor?.row(row) ?? row });
  onAnalysed?.(scope);
  return { record, overview };
}
