import type { MessageChoice, MessageView } from '../output/report/message-view.ts';
import type { ReportData } from '../output/report/report.ts';

/** A request to the worker. */
export type WorkerRequest = { readonly kind: 'read'; readonly files: readonly File[] } | ({ readonly kind: 'message' } & MessageChoice);

/** The worker's result for each kind of request. */
export interface WorkerResults {
  readonly read: ReportData;
  readonly message: MessageView;
}

/** A message from the worker: progress, a result, or an error. */
export type Reply =
  | { readonly share: number }
  | { readonly id: number; readonly answer: WorkerResults[keyof WorkerResults] }
  | { readonly id: number; readonly failure: string };
