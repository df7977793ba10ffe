import type { CaptureInput } from '../base/platform/browser/open-source.ts';
import type { CaptureInput as NodeInput } from '../base/platform/open-source.ts';
import { observe, type Pass } from '../library/reading.ts';
import { readReport } from '../library/report.ts';
import type { ReadSettings } from '../library/settings.ts';
import { topicKeyDependencies } from '../output/explain/key-docs/topic.ts';
import { ExchangeSample } from '../output/report/exchange-sample.ts';
import { messageView } from '../output/report/message-view.ts';
import type { ReportData } from '../output/report/report.ts';
import { pageClock, reportData } from '../output/report/report-data.ts';
import { messages } from '../protocol/schema/generated/messages.ts';
import { Schemas } from '../protocol/schema/schemas.ts';
import type { Reply, WorkerRequest } from './worker-messages.ts';

/** The part of a worker's global scope that we use. TypeScript's worker types conflict with its DOM types, so both can't be loaded. */
interface WorkerScope {
  onmessage: (event: { readonly data: { readonly id: number } & WorkerRequest }) => void;
  postMessage(reply: Reply): void;
}

/** Progress is reported in steps of at least this fraction. */
const PROGRESS_STEP = 0.005;

const scope = globalThis as unknown as WorkerScope;
const schemas = new Schemas();
schemas.add(messages);

scope.onmessage = async ({ data }) => {
  const { id } = data;
  try {
    scope.postMessage({ id, answer: data.kind === 'read' ? await read(data.files) : messageView(schemas, data) });
  } catch (error) {
    scope.postMessage({ id, failure: (error as Error).message });
  }
};

async function read(files: readonly File[]): Promise<ReportData> {
  const captures = files.map(({ name }) => name);
  const inputs = files.map((file): CaptureInput => ({ name: file.name, blob: file })) as unknown as readonly NodeInput[];
  const size = files.reduce((sum, file) => sum + file.size, 0);
  const reader = (index: 0 | 1) => (pass: Pass) => observe(inputs, withProgress(size, index), pass);
  const readAgain = (pass: Pass) => reader(1)(pass).then(() => true);
  const sample = new ExchangeSample();
  const source = { captures, dependsOn: topicKeyDependencies, clockOf: pageClock, read: reader(0), readAgain };
  const { record, contents } = await readReport(source, sample);
  return reportData(
    { record, checksums: [], inputArguments: captures, isRedacted: false, isFiltered: false, caveats: [] },
    contents,
    sample,
  );
}

function withProgress(size: number, pass: 0 | 1): ReadSettings {
  let reported = 0;
  return {
    onProgress({ inputBytes }) {
      const share = (pass + inputBytes / size) / 2;
      if (!(share - reported >= PROGRESS_STEP)) return;
      reported = share;
      scope.postMessage({ share });
    },
  };
}
