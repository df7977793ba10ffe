import type { ComponentChildren } from 'preact';
import { useMemo } from 'preact/hooks';
import { pluralize } from '../../base/text/quantities.ts';
import type { SubjectKey, SubjectPage } from '../../wording/report.ts';
import { useReport } from '../context.ts';
import { exchangesOf, isSentBy, useChosenSubject } from '../subjects.ts';
import { fragmentOf, type View } from '../view.ts';

/** A link to a section of the main view, with a subject chosen. Earlier choices that would hide its exchanges or steps are dropped. */
function linkTo(view: View, subject: SubjectKey, section: string): string {
  return fragmentOf({ ...view, page: '', subject, section, draw: '', client: '', search: '', failed: '', exchange: '' });
}

/** A link that draws a subject. There is none for a name without a page, or with a page in each of several clusters. */
export function DrawLink({ subject, children }: { readonly subject: SubjectKey; readonly children: ComponentChildren }) {
  const { view, browser, pages, report } = useReport();
  if (browser === null || pages.get(subject)?.length !== 1 || report.edges.length === 0) return null;
  return <a href={linkTo(view, subject, 'subject')}>{children}</a>;
}

/** From a subject's page to what the main view has about it. */
export function SubjectLinks({ page, hasCharts }: { readonly page: SubjectPage; readonly hasCharts: boolean }) {
  const { report, view } = useReport();
  const [own] = page.subjects;
  const { length } = useMemo(() => exchangesOf(page, report), [page, report]);
  const isSample = report.exchanges.length < report.exchangeCount;
  const noun = isSample ? 'sampled exchange' : 'exchange';
  const whole = { ...view, time: '' };
  return (
    <p class="actions">
      {hasCharts ? <a href={linkTo(whole, own, 'subject')}>Draw its charts</a> : <span>No chart in this report</span>}
      {length > 0 ? (
        <a href={linkTo(whole, own, 'exchanges')}>List its {pluralize(length, noun)}</a>
      ) : (
        <span>No {noun} in this report</span>
      )}
      {report.steps.some((step) => isSentBy(page, step)) && <a href={linkTo(whole, own, 'steps')}>Show its trace</a>}
    </p>
  );
}

/** A button that names the chosen subject and clears it. Used on the sections that show only that subject. */
export function ChosenSubject() {
  const { browser } = useReport();
  const page = useChosenSubject();
  if (page === undefined) return null;
  return (
    <button type="button" class="chip" title="Show all subjects" onClick={() => browser?.navigate({ subject: '' })}>
      <bdi>{page.subjects[0]}</bdi> <span aria-hidden="true">×</span>
    </button>
  );
}
