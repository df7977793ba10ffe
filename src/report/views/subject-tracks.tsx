import { useMemo, useRef } from 'preact/hooks';
import { countText } from '../../base/text/quantities.ts';
import { contentOf } from '../../output/report/report.ts';
import type { SubjectPage } from '../../wording/report.ts';
import { useReport } from '../context.ts';
import { matcher } from '../search.ts';
import { kindOf, useChosenSubject } from '../subjects.ts';
import { ChartTrack } from './chart-track.tsx';
import { PageLink, Search, SectionLink } from './controls.tsx';
import { ChosenSubject, DrawLink } from './subject-links.tsx';
import type { HoverState } from './tracks.tsx';

const SHOWN_MATCHES = 10;

/** The end of the timeline: a search for a subject, and the charts of the chosen one. */
export function SubjectTracks({ pointed }: HoverState) {
  const { view, report, browser } = useReport();
  const page = useChosenSubject();
  const section = useRef<HTMLDivElement>(null);
  const drawFirstMatch = () => section.current?.querySelector<HTMLElement>('.matches a')?.click();
  if (browser === null || report.pages.length === 0) return null;
  return (
    <div id="subject" ref={section}>
      <div class="bar">
        <strong>More charts</strong>
        <ChosenSubject />
        {page && <PageLink subject={page.subjects[0]}>Its page</PageLink>}
        {page && <SectionLink id="exchanges">Its exchanges</SectionLink>}
        <Search name="draw" label="Draw a topic, group, client, host or broker" onEnter={drawFirstMatch} />
      </div>
      {view.draw.trim() !== '' && <Matches />}
      {page && <Charts page={page} pointed={pointed} />}
    </div>
  );
}

function Matches() {
  const { report, view } = useReport();
  const matches = matcher(view.draw);
  const found = report.pages.map(({ subjects: [own] }) => own).filter((subject) => matches(subject));
  // The name that was typed in full comes before the longer ones that contain it.
  const shown = found.toSorted((one, other) => one.length - other.length).slice(0, SHOWN_MATCHES);
  return (
    <p class="facts matches" aria-live="polite">
      {shown.map((subject) => (
        <DrawLink key={subject} subject={subject}>
          <bdi>{subject}</bdi>
        </DrawLink>
      ))}
      {found.length > shown.length && <span>and {countText(found.length - shown.length)} more</span>}
      {found.length === 0 && 'No name in this report matches.'}
    </p>
  );
}

function Charts({ page, pointed }: HoverState & { readonly page: SubjectPage }) {
  const { report, zoomed } = useReport();
  const charts = useMemo(() => contentOf(page)?.charts, [page]);
  const kind = kindOf(page);
  if (charts === undefined) return <p class="empty">The charts of this {kind} are left out to keep the report small.</p>;
  if (charts.length === 0) {
    const series = kind === 'broker' ? 'latency' : 'records written or fetched';
    return (
      <p class="empty">
        Nothing to draw: this report has no {series} for this {kind}.
      </p>
    );
  }
  return (
    <>
      {report.filterNote !== null && (
        <p class="soft">These charts count all exchanges of that time. The report's other filters don't apply to them.</p>
      )}
      {charts.map((chart) => (
        <ChartTrack key={chart.kind} id={`subject-chart-${chart.kind}`} chart={chart} pointed={pointed} span={pointed ?? zoomed} />
      ))}
    </>
  );
}
