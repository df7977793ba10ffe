import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import type { MessageView } from '../output/report/message-view.ts';
import type { ListedExchange, Report } from '../output/report/report.ts';
import type { MessageSide } from '../protocol/schema/schemas.ts';
import type { ReportFinding, SubjectKey, SubjectPage, TimeSpan } from '../wording/report.ts';
import type { TimeAxis } from './time-axis.ts';
import type { View } from './view.ts';

/** Actions that are available only when the report runs in a browser. */
export interface Browser {
  setView(change: Partial<View> | ((current: View) => Partial<View>)): void;
  /** Like `setView`, but Back returns to the view before it, as after a link. It undoes consecutive changes by one `control` together. */
  navigate(change: Partial<View>, control?: string): void;
  read(files: readonly File[]): void;
  message(exchange: ListedExchange, side: MessageSide): Promise<MessageView>;
}

export interface ReportState {
  readonly report: Report;
  readonly view: View;
  /** Null while the `report` command renders the static HTML. */
  readonly browser: Browser | null;
  /** The pages that each name leads to. */
  readonly pages: ReadonlyMap<SubjectKey, readonly SubjectPage[]>;
  /** The ids of the open findings. */
  readonly openIds: ReadonlySet<string>;
  /** The ids of the lists that the reader has unfolded. `useUnfolded` changes it. */
  readonly unfoldedIds: Set<string>;
  readonly axis: TimeAxis;
  readonly selection: TimeSpan | null;
  /** The part of `axis` that the timeline shows: the selection, or all of it. */
  readonly zoomed: TimeAxis;
  /** The subjects of the selected finding, and the time span of that finding, its changed values and its symptoms. */
  readonly highlight: { readonly span: TimeSpan | null; readonly subjects: ReadonlySet<SubjectKey> };
  /** The subjects whose chart lines are emphasised: those of the selected finding, or of all findings if none is selected. */
  readonly emphasis: ReadonlySet<SubjectKey>;
}

export const ReportStateContext = createContext<ReportState | null>(null);

export function useReport(): ReportState {
  return useContext(ReportStateContext) as ReportState;
}

/** A finding, followed by all findings that it caused directly or indirectly. */
export function withSymptoms(finding: ReportFinding, all: readonly ReportFinding[]): ReportFinding[] {
  return [finding, ...all.filter(({ causedBy }) => causedBy === finding.id).flatMap((symptom) => withSymptoms(symptom, all))];
}

export function highlightOf({ findings }: Report, id: string): ReportState['highlight'] {
  const chosen = findings.filter((finding) => finding.id === id).flatMap((finding) => withSymptoms(finding, findings));
  const times = chosen.flatMap(({ span }) => (span === null ? [] : [span.start, span.appliedUntil ?? span.end]));
  return {
    span: times.length === 0 ? null : { start: Math.min(...times), end: Math.max(...times) },
    subjects: new Set(chosen[0]?.subjects),
  };
}
