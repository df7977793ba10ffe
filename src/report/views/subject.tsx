import { useMemo } from 'preact/hooks';
import { pluralize } from '../../base/text/quantities.ts';
import { contentOf } from '../../output/report/report.ts';
import { absenceText, isBlank, type Section } from '../../wording/description.ts';
import { type LinkedText, type PageContent, type SubjectKey, type SubjectPage, unlinked } from '../../wording/report.ts';
import { useReport } from '../context.ts';
import { commandOf, day, spanText, titleOf } from '../format.ts';
import { fragmentOf } from '../view.ts';
import { byName, Linked, PageLinks } from './controls.tsx';
import { SubjectLinks } from './subject-links.tsx';

/** On paper, which can't scroll, a cell with such a word may be wrapped in the middle of it. */
const LONG_WORD = /\S{20}/;

/** The pages of `describe` for the name in the URL: one for each cluster that has the name. */
export function Subject() {
  const { report, view, pages } = useReport();
  const chosen = pages.get(view.page as SubjectKey) ?? [];
  const isService = chosen.length > 0 && view.page.startsWith('service ');
  return (
    <>
      <nav>
        <a href={fragmentOf({ ...view, page: '' })}>
          Report of <bdi>{titleOf(report)}</bdi>
        </a>
      </nav>
      {isService ? <Service clients={chosen} /> : chosen.map((page) => <Article key={page} page={page} />)}
      {chosen.length === 0 && <Title text={['The page of this link is not in this report']} />}
    </>
  );
}

/** A service, such as `cart-*`, has no page of its own. */
function Service({ clients }: { readonly clients: readonly SubjectPage[] }) {
  const { view } = useReport();
  return (
    <article>
      <Title text={[view.page]} />
      <p class="soft">These client ids look like the instances of one service. Each has its own page.</p>
      <p class="names">
        {clients.toSorted(byName).map(({ name, subjects: [own] }) => (
          <a key={own} href={fragmentOf({ ...view, page: own })}>
            <bdi>{name}</bdi>
          </a>
        ))}
      </p>
    </article>
  );
}

function Article({ page }: { readonly page: SubjectPage }) {
  const content = useMemo(() => contentOf(page), [page]);
  return <article>{content ? <Content page={page} content={content} /> : <Omitted page={page} />}</article>;
}

function Title({ text }: { readonly text: LinkedText }) {
  return (
    <h1 tabIndex={-1}>
      <bdi>{unlinked(text).replace(/^./, (first) => first.toUpperCase())}</bdi>
    </h1>
  );
}

function Omitted({ page }: { readonly page: SubjectPage }) {
  return (
    <>
      <Title text={[page.subjects[0]]} />
      <SubjectLinks page={page} hasCharts={false} />
      <p>This page is left out to keep the report small.</p>
      <Command label="This command prints it" words={page.see} />
    </>
  );
}

/** If the capture came from a pipe, the command has a placeholder for it. A redacted report has no commands. */
function Command({ label, words }: { readonly label: string; readonly words: readonly string[] }) {
  const { report } = useReport();
  if (report.isRedacted) return null;
  return (
    <p class="advice">
      {label}: <code>{commandOf({ ...report, inputArguments: report.inputArguments ?? ['CAPTURE'] }, words)}</code>
    </p>
  );
}

function Content({ page, content }: { readonly page: SubjectPage; readonly content: PageContent }) {
  const { title, introduction, captureNote = [], caveats = [], sections, related, charts } = content;
  const { report, axis } = useReport();
  const absent = sections.filter((section) => section.absent !== undefined);
  return (
    <>
      <Title text={title} />
      <Paragraphs texts={[introduction, captureNote].filter(({ length }) => length > 0)} kind="soft" />
      {report.edges.length > 0 && <p class="soft">{`${day(axis.start)}, ${spanText(axis)} UTC`}</p>}
      {report.filterNote !== null && (
        <p class="soft">This page counts all exchanges of that time. The report's other filters don't apply to it.</p>
      )}
      <Paragraphs texts={caveats} kind="notable" />
      <SubjectLinks page={page} hasCharts={charts.length > 0} />
      {sections.map((section) =>
        section === absent[0] ? (
          <p key={section} class="absent">
            {absenceText(absent)}
          </p>
        ) : (
          !isBlank(section) && <PageSection key={section} {...section} />
        ),
      )}
      {related.length > 0 && (
        <section>
          <h2>Related pages</h2>
          <p class="facts">
            <PageLinks id={`related ${page.subjects[0]}`} subjects={related} />
          </p>
        </section>
      )}
      <Command label="To print this page with all its lines" words={[...page.see, '--full']} />
    </>
  );
}

function Paragraphs({ texts, kind = '' }: { readonly texts: readonly LinkedText[]; readonly kind?: string }) {
  return texts.map((text) => (
    <p key={text} class={kind}>
      <Linked text={text} />
    </p>
  ));
}

interface SectionProps extends Section<LinkedText> {
  readonly Heading?: 'h2' | 'h3';
}

export function PageSection({ Heading = 'h2', title, note, columns = [], rows = [], facts = [], omittedLines = 0, prose }: SectionProps) {
  function classOf(index: number): string {
    if (columns[index]?.isNumber) return 'number';
    return prose && index === columns.length - 1 ? 'prose' : '';
  }
  return (
    <section>
      <div class="bar">
        <Heading>{title}</Heading>
        {note && <Paragraphs texts={[note]} kind="soft" />}
      </div>
      {rows.length > 0 && (
        <table>
          {columns.some(({ heading }) => heading !== '') && (
            <thead>
              <tr>
                {columns.map(({ heading }, index) => (
                  <th key={index} class={classOf(index)}>
                    {heading || (classOf(index) === 'prose' && 'note')}
                  </th>
                ))}
              </tr>
            </thead>
          )}
          <tbody>
            {rows.map(({ cells, tone }) => (
              <tr key={cells} class={tone}>
                {cells.map((cell, index) => (
                  <td
                    key={index}
                    class={LONG_WORD.test(unlinked(cell)) ? `${classOf(index)} long` : classOf(index)}
                    data-heading={columns[index]?.heading}
                  >
                    <Linked text={cell} />
                  </td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      )}
      {omittedLines > 0 && <p class="soft">Not shown: {pluralize(omittedLines, 'more line')}.</p>}
      <Paragraphs texts={facts} />
    </section>
  );
}
