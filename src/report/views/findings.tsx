import { useState } from 'preact/hooks';
import { groupBy } from '../../base/collections.ts';
import { pluralize } from '../../base/text/quantities.ts';
import { isCaveat, isSecurityRisk } from '../../contract/findings.ts';
import { hidesTraffic } from '../../contract/unread.ts';
import type { Report } from '../../output/report/report.ts';
import { OTHER_FAILURES } from '../../wording/description.ts';
import { isPartlyMarked, ongoingMarkOf, UNMARKED_NOTE } from '../../wording/finding-lines.ts';
import { literal, messageText } from '../../wording/message.ts';
import { type ReportFailure, type ReportFinding, unlinked } from '../../wording/report.ts';
import { routineLine } from '../../wording/routine.ts';
import { noFaultText } from '../../wording/verdict.ts';
import { highlightOf, useReport, withSymptoms } from '../context.ts';
import { firstFinding, isListedCause } from '../default-selection.ts';
import { commandOf, spanText } from '../format.ts';
import { fragmentOf } from '../view.ts';
import { EvidenceLink, Linked, PageLinks, SectionLink } from './controls.tsx';

/** More titles would push the charts off the first screen. */
const TITLES_ABOVE_CHARTS = 8;
const MIN_CAUSES_ABOVE_CHARTS = 3;
const SHOWN_FAILURES = 3;
/** The `view.finding` for "all closed". An empty string can't mean that, because the first finding is open by default. */
export const NO_FINDING = 'none';

const isProblem = ({ severity }: ReportFinding) => severity === 'problem';

/** The word before a finding's title. */
export function kindOf(finding: ReportFinding): 'security' | 'routine' | 'symptom' | ReportFinding['severity'] {
  if (isSecurityRisk(finding)) return 'security';
  if (finding.routine !== undefined) return 'routine';
  return finding.causedBy === null ? finding.severity : 'symptom';
}

/** Splits the root causes, worst first, into those above and below the charts. The caveats are always above. */
export function placedCauses({ findings }: Report): Record<'above' | 'below', ReportFinding[]> {
  const causes = findings.filter(isListedCause);
  // The first cause is open, and so shows the titles of its symptoms.
  const symptoms = findings.filter(({ causedBy }) => causedBy === causes[0]?.id);
  const room = Math.max(MIN_CAUSES_ABOVE_CHARTS, TITLES_ABOVE_CHARTS - symptoms.length);
  const above = causes.filter((cause, index) => index < room || isCaveat(cause));
  return { above, below: causes.filter((cause) => !above.includes(cause)) };
}

/** The worst root causes, and at the end the security risks. */
export function Findings() {
  const { report, view } = useReport();
  const { above, below } = placedCauses(report);
  const risks = report.findings.filter(isSecurityRisk);
  const opened = view.finding === '' ? firstFinding(report) : undefined;
  const hasProblem = [...above, ...below, ...risks].some((finding) => isProblem(finding) || finding.code === 'check-failed');

  return (
    <section id="findings" aria-label="Findings">
      {!hasProblem && <NoProblemVerdict />}
      <FindingList findings={above} opened={opened} />
      {below.length > 0 && (
        <p class="also">
          <SectionLink id="more-findings">{alsoText(below)}</SectionLink>
        </p>
      )}
      {isPartlyMarked(report.findings) && <p class="also">{UNMARKED_NOTE}.</p>}
      <Routine />
      {report.failures.length > 0 && <Failures />}
      <FindingList findings={risks} opened={opened} />
    </section>
  );
}

function NoProblemVerdict() {
  const { report } = useReport();
  const isIncomplete = report.caveats.length > 0 || report.record.unread.some(hidesTraffic) || report.findings.some(isCaveat);
  if (isIncomplete) return <p class="verdict">Incomplete: this report shows no problem, but it does not cover all traffic.</p>;

  // The list of failures has a verdict of its own.
  if (report.failures.length > 0) return null;
  return <p class="verdict complete">{noProblemText(report)}</p>;
}

function noProblemText(report: Report): string {
  return firstFinding(report) ? 'The checks found only notices, but that does not rule out a problem.' : noFaultText(false);
}

export function MoreFindings() {
  return (
    <section id="more-findings">
      <div class="bar">
        <h2>More findings</h2>
      </div>
      <FindingList findings={placedCauses(useReport().report).below} />
    </section>
  );
}

function alsoText(findings: readonly ReportFinding[]): string {
  const problems = findings.filter(isProblem).length;
  const notices = findings.length - problems;
  const counts = [problems > 0 && pluralize(problems, 'more problem'), notices > 0 && pluralize(notices, 'notice')];
  return `Also ${counts.filter(Boolean).join(' and ')}, below the charts`;
}

/** One line that names the routine events, and opens to their findings. It is open while one of them is selected. */
function Routine() {
  const { report, view } = useReport();
  const [isOpen, setOpen] = useState(false);
  const findings = report.findings.filter(({ routine }) => routine !== undefined);
  const line = routineLine(findings.map(({ routine = '' }) => literal(routine)));
  if (!line) return null;
  return (
    <details open={isOpen || findings.some(({ id }) => id === view.finding)} onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>
        <bdi>{messageText(line)}</bdi>
      </summary>
      <FindingList findings={findings} />
    </details>
  );
}

function Failures() {
  const { failures } = useReport().report;
  const list = (part: readonly ReportFailure[]) => (
    <ul class="findings">
      {part.map(({ text, span, at }) => (
        <li key={unlinked(text)}>
          <p class="details">
            <Linked text={text} />
          </p>
          <p class="facts">
            {span && <span>{spanText(span)}</span>}
            <EvidenceLink at={at} />
          </p>
        </li>
      ))}
    </ul>
  );
  return (
    <>
      <p class="verdict">{OTHER_FAILURES}</p>
      {list(failures.slice(0, SHOWN_FAILURES))}
      {failures.length > SHOWN_FAILURES && (
        <details>
          <summary>Also {pluralize(failures.length - SHOWN_FAILURES, 'more failure')}</summary>
          {list(failures.slice(SHOWN_FAILURES))}
        </details>
      )}
    </>
  );
}

interface FindingListProps {
  readonly findings: readonly ReportFinding[];
  /** The finding that is open without being selected. */
  readonly opened?: ReportFinding | undefined;
}

function FindingList({ findings, opened }: FindingListProps) {
  if (findings.length === 0) return null;
  return (
    <ul class="findings">
      {findings.map((finding) => (
        <Finding key={finding.id} finding={finding} isOpened={finding === opened} />
      ))}
    </ul>
  );
}

/** One line, which opens to the details and the symptoms. A cause stays open while one of its symptoms is selected. */
function Finding({ finding, isOpened }: { readonly finding: ReportFinding; readonly isOpened: boolean }) {
  const { report, view, browser } = useReport();
  const { id, causedBy, severity, title, span } = finding;
  const chain = withSymptoms(finding, report.findings);
  const isChosen = view.finding === id;
  const isOpen = browser === null || isOpened || chain.some((each) => each.id === view.finding);
  // Closing a symptom selects its cause, so that the cause stays open.
  const selectionAfterClick = isChosen || isOpened ? (causedBy ?? NO_FINDING) : id;

  const ongoingMark = ongoingMarkOf(finding);
  const symptomCount = chain.length - 1;
  const facts: string[] = [];
  if (!isOpen && symptomCount > 0) facts.push(pluralize(symptomCount, 'symptom'));
  if (span) facts.push(spanText(span));

  return (
    <li id={`finding-${id}`} class={isSecurityRisk(finding) ? 'security' : severity} aria-current={isChosen}>
      <button type="button" class="text" aria-expanded={isOpen} onClick={() => browser?.setView({ finding: selectionAfterClick })}>
        <span>
          <span class="severity">{kindOf(finding)}</span> {ongoingMark && <span class="ongoing">{ongoingMark} </span>}
          <bdi>{title}</bdi>
        </span>{' '}
        <span class="when">{facts.join(' · ')}</span>
      </button>
      {isOpen && <Details finding={finding} />}
      {isOpen && <FindingList findings={chain.filter((each) => each.causedBy === id)} />}
    </li>
  );
}

function Details({ finding: { id, lines, at, see, seeLabel, subjects } }: { readonly finding: ReportFinding }) {
  const { report, view, browser, axis } = useReport();
  const isLinked = (subject: string) => lines.flatMap(({ text }) => text).some((part) => typeof part !== 'string' && part[1] === subject);
  const command = commandOf(report, see);
  const span = browser && highlightOf(report, id).span;
  const time = span ? axis.format(axis.covering(span)) : '';
  return (
    <dl class="details">
      {Array.from(
        groupBy(lines, ({ label }) => label),
        ([label, same]) => (
          <div key={label} data-label={label}>
            <dt>{label}</dt>
            {same.map(({ text }) => (
              <dd key={text}>
                <Linked text={text} />
              </dd>
            ))}
          </div>
        ),
      )}
      <div>
        <dt>{seeLabel}</dt>
        <dd class="facts">
          <EvidenceLink at={at} />
          {time !== '' && <a href={fragmentOf({ ...view, finding: id, time, section: 'timeline' })}>Zoom to this time</a>}
          {browser && <PageLinks subjects={subjects.filter((subject) => !isLinked(subject))} />}
          {command && <code>{command}</code>}
        </dd>
      </div>
    </dl>
  );
}
