import type { ComponentChildren } from 'preact';
import { groupBy, type NonEmpty } from '../../base/collections.ts';
import { countText, pluralize } from '../../base/text/quantities.ts';
import type { Claim, LinkedText, Series, SubjectKey, SubjectPage, TimeSpan } from '../../wording/report.ts';
import { packetKey, unlinked } from '../../wording/report.ts';
import { useReport } from '../context.ts';
import { spanText } from '../format.ts';
import { helpPassages } from '../help-commands.ts';
import { fragmentOf, type View } from '../view.ts';
import { Prose } from './prose.tsx';
import { useUnfolded } from './use-unfolded.ts';

const SHOWN_LINKS = 12;
const MIN_FOLDED_CLIENTS = 3;
const nameOrder = new Intl.Collator('en', { numeric: true });

export function FileButton({ label, onChoose }: { readonly label: string; readonly onChoose: (files: readonly File[]) => void }) {
  return (
    <label class="open">
      {label}
      <input type="file" multiple onChange={({ currentTarget }) => onChoose([...(currentTarget.files ?? [])])} />
    </label>
  );
}

interface ViewInput {
  readonly name: keyof View;
  readonly label: string;
}

export function Search({ name, label, onEnter }: ViewInput & { onEnter?(): void }) {
  const { view, browser } = useReport();
  if (browser === null) return null;
  return (
    <input
      id={`search-${name}`}
      type="search"
      aria-label={label}
      placeholder={label}
      value={view[name]}
      onInput={({ currentTarget }) => browser.setView({ [name]: currentTarget.value })}
      onKeyDown={({ key, isComposing }) => key === 'Enter' && !isComposing && onEnter?.()}
    />
  );
}

export function Checkbox({ name, label }: ViewInput) {
  const { view, browser } = useReport();
  const isChecked = view[name] !== '';
  return (
    <label>
      <input type="checkbox" checked={isChecked} onChange={() => browser?.setView({ [name]: isChecked ? '' : '1' })} /> {label}
    </label>
  );
}

/** A name from the capture, highlighted while the selected finding is about it. */
export function Name({ name, subject }: Pick<Series, 'name' | 'subject'>) {
  return (
    <bdi title={name}>
      <PageLink subject={subject}>{useReport().highlight.subjects.has(subject) ? <mark>{name}</mark> : name}</PageLink>
    </bdi>
  );
}

/** A link to a subject's page. It is plain text if the subject has no page, or if that page is the one shown. */
export function PageLink({ subject, children }: { readonly subject: SubjectKey; readonly children: ComponentChildren }) {
  const { view, browser, pages } = useReport();
  const isShown = (page: SubjectPage) => page.subjects.includes(view.page as SubjectKey);
  if (browser === null || pages.get(subject)?.every(isShown) !== false) return children;
  return <a href={fragmentOf({ ...view, page: subject })}>{children}</a>;
}

/** Links to those of the subjects that have a page. */
export function PageLinks({ id, subjects }: Pick<PageListProps, 'id'> & { readonly subjects: readonly SubjectKey[] }) {
  const { pages } = useReport();
  const own = new Set(subjects.flatMap((subject) => pages.get(subject) ?? []));
  const link = ({ subjects: [subject] }: SubjectPage) => (
    <bdi key={subject}>
      <PageLink subject={subject}>{subject}</PageLink>
    </bdi>
  );
  return <PageList id={id} pages={[...own]} most={SHOWN_LINKS} link={link} />;
}

interface PageListProps {
  /** Distinguishes the list from the others in the report. */
  readonly id: string;
  /** The most important first. */
  readonly pages: readonly SubjectPage[];
  /** Further entries are behind a button. */
  readonly most: number;
  link(page: SubjectPage): ComponentChildren;
  /** What is unusual about a subject. Clients share an entry only if this is equal. */
  remarkOf?(page: SubjectPage): string | undefined;
}

export const byName = (one: SubjectPage, other: SubjectPage) => nameOrder.compare(one.name, other.name);

/** Names that lead to pages. The clients of a service share an entry, which opens to them. */
export function PageList({ id, pages, most, link, remarkOf }: PageListProps) {
  const services = groupBy(pages, (page) => (page.service ? `${page.service} ${remarkOf?.(page) ?? ''}` : page));
  const entries = [...services.values()].flatMap((same) =>
    same.length < MIN_FOLDED_CLIENTS ? same.map((page) => [page]) : [same],
  ) as NonEmpty<SubjectPage>[];
  const entry = (same: NonEmpty<SubjectPage>) => {
    const [first] = same;
    const remark = remarkOf?.(first) && <span class="notable"> ({remarkOf(first)})</span>;
    if (same.length === 1)
      return (
        <span key={first}>
          {link(first)}
          {remark}
        </span>
      );
    const label = (
      <>
        <bdi>{first.service}</bdi> ({pluralize(same.length, 'client id')}){remark}
      </>
    );
    return <Expandable key={first} id={`${id} ${first.subjects[0]}`} label={label} content={() => same.toSorted(byName).map(link)} />;
  };
  const others = entries.slice(most).sort(([one], [other]) => byName(one, other));
  return (
    <>
      {entries.slice(0, most).map(entry)}
      {others.length > 0 && <Expandable id={id} label={`and ${countText(others.flat().length)} more`} content={() => others.map(entry)} />}
    </>
  );
}

/** A button with names that it shows below itself. They are rendered only then, since there may be thousands. */
function Expandable({ id, label, content }: { readonly id: string; readonly label: ComponentChildren; content(): ComponentChildren }) {
  const [isOpen, setOpen] = useUnfolded(id);
  if (useReport().browser === null) return <span>{label}</span>;
  return (
    <>
      <button type="button" class="text folded" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        {label}
      </button>
      {isOpen && <span class="names">{content()}</span>}
    </>
  );
}

/** A text in which each name leads to its page. */
export function Linked({ text }: { readonly text: LinkedText }) {
  return (
    <bdi>
      {text.map((part) =>
        typeof part === 'string' ? (
          <Prose key={part} text={part} />
        ) : (
          <PageLink key={part} subject={part[1]}>
            {part[0]}
          </PageLink>
        ),
      )}
    </bdi>
  );
}

/** Like {@link Linked}, but one click selects a command of Kafka's tools. */
export function HelpText({ text }: { readonly text: LinkedText }) {
  return helpPassages(text).map((passage, index) =>
    passage.isCommand ? <code key={index}>{unlinked(passage.text)}</code> : <Linked key={index} text={passage.text} />,
  );
}

/** A button that shows the selected time range and clears it. Used on sections that are filtered by that range. */
export function SelectedTime({ time, action }: { readonly time?: TimeSpan; readonly action?: string }) {
  const { selection, browser } = useReport();
  if (selection === null) return null;
  return (
    <button type="button" class="chip" title="Show the whole capture" onClick={() => browser?.navigate({ time: '' })}>
      {spanText(time ?? selection)} {action ? <strong>{action}</strong> : <span aria-hidden="true">×</span>}
    </button>
  );
}

/** The packet that is the evidence for a finding or change, linked to its exchange if the report includes that exchange. */
export function EvidenceLink({ at }: Pick<Claim, 'at'>) {
  const { report, browser } = useReport();
  if (at === null) return null;
  const exchange = report.proofs[packetKey(at)];
  const packet = `packet ${at.number}${report.files.length > 1 ? ` of ${report.files[at.capture]}` : ''}`;
  if (exchange === undefined || browser === null) return <span>{packet}</span>;
  return (
    <ExchangeLink exchange={exchange}>
      <span class="screen-only">Show the exchange (</span>
      {packet}
      <span class="screen-only">)</span>
    </ExchangeLink>
  );
}

/** A link to an exchange, or plain text if the report doesn't include the exchange. */
export function ExchangeLink({ exchange, children }: { readonly exchange: string | undefined; readonly children: ComponentChildren }) {
  const { view } = useReport();
  if (exchange === undefined) return <span>{children}</span>;
  return <a href={fragmentOf({ ...view, exchange, side: '', section: 'exchange' })}>{children}</a>;
}

/** A link that scrolls to a section of the main view, and keeps the view. */
export function SectionLink({ id, children }: { readonly id: string; readonly children: ComponentChildren }) {
  const { view, browser } = useReport();
  return <a href={browser === null ? `#${id}` : fragmentOf({ ...view, section: id })}>{children}</a>;
}
