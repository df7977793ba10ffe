import { filterFor } from '../../src/cli/run/find-subject.ts';
import type { FilterOptions } from '../../src/filters/filter-options.ts';
import { describeAnswer } from '../../src/library/describe.ts';
import { observe } from '../../src/library/reading.ts';
import { contentOf } from '../../src/output/report/report.ts';
import { pageClock } from '../../src/output/report/report-data.ts';
import { safeText } from '../../src/output/safe-text.ts';
import { type DescribePage, isBlank, SECTION_ROWS } from '../../src/wording/description.ts';
import { messageText } from '../../src/wording/message.ts';
import { type SubjectPage, unlinked } from '../../src/wording/report.ts';
import { SUBJECT_KINDS } from '../../src/wording/subject-kinds.ts';

/** A page as lines of text, without the counts of keys, which a report lacks. */
function linesOf<Text extends readonly unknown[]>(page: Omit<DescribePage<Text>, 'related'>, textOf: (text: Text) => string): string[] {
  const sections = page.sections.filter(
    (section) => section.title !== 'Keys and values' && (section.absent !== undefined || !isBlank(section)),
  );
  return [
    ...[page.title, page.introduction, ...(page.captureNote ? [page.captureNote] : []), ...(page.caveats ?? [])].map(textOf),
    ...sections.flatMap(({ title, note, absent, columns = [], rows = [], facts = [], omittedLines }) => [
      [title, note && textOf(note), absent, omittedLines].join(' | '),
      columns.map(({ heading }) => heading).join(' | '),
      ...rows.map(({ cells }) => cells.map(textOf).join(' | ')),
      ...facts.map(textOf),
    ]),
  ];
}

/** The lines of a report's page, and of the page that its command gives. */
export async function withTerminalPage(file: string, page: SubjectPage, window: FilterOptions = {}) {
  const content = contentOf(page);
  const [, word = '', value = ''] = page.see;
  const kind = SUBJECT_KINDS.find((each) => each === word);
  const subject = kind ? filterFor(kind, value) : { [word === '--client-id' ? 'clientId' : word.slice(2)]: value };
  const filter = { ...window, ...subject };
  const answer = describeAnswer([file], { filter }, true);
  const record = await observe([file], {}, answer);
  const inReport = content === null ? [] : linesOf(content, unlinked);
  const all = answer
    .pages(record, { clock: pageClock(record), explain: () => null, maxRows: SECTION_ROWS })
    .map((each) => linesOf(each, (text) => safeText(messageText(text))));
  return { inReport, onTerminal: all.find(([title]) => title === inReport[0]) ?? [] };
}
