import type { MessageChoice, MessageView } from '../output/page/message-view.ts';
import type { PageData } from '../output/page/report.ts';

/** What the page asks its worker. */
export type Question = { readonly kind: 'read'; readonly files: readonly File[] } | ({ readonly kind: 'message' } & MessageChoice);

/** What the worker answers, by the kind of question. */
export interface Answers {
  readonly read: PageData;
  readonly message: MessageView;
}

/** What the worker sends. */
export type Reply =
  | { readonly share: number }
  | { readonly id: number; readonly answer: Answers[keyof Answers] }
  | { readonly id: number; readonly failure: string };
