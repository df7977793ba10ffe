import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import type { OverviewFinding, SubjectKey, TimeSpan } from '../contract/overview.ts';
import type { MessageView } from '../output/page/message-view.ts';
import type { ListedExchange, Report } from '../output/page/report.ts';
import type { MessageSide } from '../protocol/schema/schemas.ts';
import type { TimeAxis } from './time-axis.ts';
import type { View } from './view.ts';

/** What only a browser can do. */
export interface Browser {
  setView(change: Partial<View>): void;
  read(files: readonly File[]): void;
  message(exchange: ListedExchange, side: MessageSide): Promise<MessageView>;
}

export interface PageState {
  readonly report: Report;
  readonly view: View;
  /** Null while the command renders the page. */
  readonly browser: Browser | null;
  readonly axis: TimeAxis;
  readonly selection: TimeSpan | null;
  /** The part of `axis` that the timeline shows: the selection, or all of it. */
  readonly zoomed: TimeAxis;
  /** The subjects of the chosen finding, and its span with that of its symptoms. */
  readonly highlight: { readonly span: TimeSpan | null; readonly subjects: ReadonlySet<SubjectKey> };
  /** Whose lines stand out: the subjects of that finding, or of the worst problem while none is chosen. */
  readonly emphasis: ReadonlySet<SubjectKey>;
}

export const PageContext = createContext<PageState | null>(null);

export function usePage(): PageState {
  return useContext(PageContext) as PageState;
}

/** A finding, and all that it caused. */
export function withSymptoms(finding: OverviewFinding, all: readonly OverviewFinding[]): OverviewFinding[] {
  return [finding, ...all.filter(({ causedBy }) => causedBy === finding.id).flatMap((symptom) => withSymptoms(symptom, all))];
}

export function isSelected(time: number | null, selection: TimeSpan | null): boolean {
  return selection === null || (time !== null && time >= selection.start && time < selection.end);
}
