import { groupBy } from '../../../base/collections.ts';
import { scaledToHeap } from '../../../base/platform/heap.ts';
import { filterWords, withOptions } from '../../../base/text/filter-words.ts';
import { MAX_REPORT_SUBJECT_TEXT, MAX_REPORT_SUBJECTS } from '../../../limits.ts';
import type { DescribePage } from '../../../wording/description.ts';
import type { Message } from '../../../wording/message.ts';
import { withSubjectWords } from '../../../wording/page-command.ts';
import type { PageContent, ReportAnalysis, SubjectKey, SubjectPage } from '../../../wording/report.ts';
import type { ChartActivity } from '../../model/activity.ts';
import { pageOf } from '../describe/pages.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { NO_SUBJECTS, type Subjects } from '../shared/subjects.ts';
import type { ReportContext } from './context.ts';
import type { Labels, SubjectLabel } from './labels.ts';
import { linkedSection } from './linked-section.ts';
import { rankCandidates } from './page-ranks.ts';
import { subjectCharts } from './subject-charts.ts';

/**
 * Building a page adds the number of items that it goes through to `facts.visitedItems`. At this total, no more pages are built. Without a
 * limit the time could be quadratic: for example, the page of each member of a group visits all members.
 */
const MAX_VISITED_ITEMS = 1_000_000;
/** This many pages are built however many items they visit. */
const MIN_PAGES = 20;
const MAX_RELATED = 12;

/**
 * The pages of `describe` that the report includes. They are built in order of rank until the report has no more room, and the remaining
 * subjects are listed without content. With `isFiltered`, only the subjects that the report names elsewhere are listed.
 */
export function subjectPages(
  facts: ScopeFacts,
  context: ReportContext,
  activity: ChartActivity,
  analysis: ReportAnalysis,
  isFiltered: boolean,
): SubjectPage[] {
  const ranking = rankCandidates(facts, context, analysis, isFiltered).slice(0, MAX_REPORT_SUBJECTS);

  // A page refers to a related page by the options of its `describe` command, but a link needs a subject key, such as `topic orders`.
  // `keys[0]` is a page's own key, and the others are its aliases.
  const byOptions = groupBy(ranking, ({ candidate }) => candidate.options.join(' '));
  const keysForOptions = (options: readonly string[]) => byOptions.get(options.join(' '))?.map(({ keys }) => keys[0]) ?? [];
  const contentOf = (label: SubjectLabel, subjects: Subjects): PageContent => ({
    ...linkedPage(pageOf(facts, subjects), context, keysForOptions),
    charts: subjectCharts(context, activity, facts, label, subjects),
  });

  const filterOptions = filterWords(facts.scope.filter?.options ?? {});
  let remainingChars = scaledToHeap(MAX_REPORT_SUBJECT_TEXT);
  return ranking.map(({ candidate: { label, options, subjects, service }, keys }, index) => {
    const isWithinWorkLimit = index < MIN_PAGES || facts.visitedItems < MAX_VISITED_ITEMS;
    let content: string | null = null;
    if (remainingChars > 0 && isWithinWorkLimit) {
      const json = JSON.stringify(contentOf(label, { ...NO_SUBJECTS, ...subjects }));
      if (json.length <= remainingChars) content = json;
      // A page that doesn't fit makes this negative, so that no further page is built.
      remainingChars -= json.length;
    }

    const see = withSubjectWords(withOptions(['describe', ...options], filterOptions));
    // A `SubjectPage` lists its subjects by their keys.
    return { name: label.name, subjects: keys, ...(service && { service }), see, content };
  });
}

function linkedPage(
  page: DescribePage,
  labels: Labels,
  keysForOptions: (options: readonly string[]) => SubjectKey[],
): Omit<PageContent, 'charts'> {
  const linked = (text: Message) => labels.linked(text);
  return {
    title: linked(page.title),
    introduction: linked(page.introduction),
    captureNote: page.captureNote && linked(page.captureNote),
    caveats: (page.caveats ?? []).map(linked),
    sections: page.sections.map((section) => linkedSection(section, labels)),
    related: [...new Set(page.related.flatMap(keysForOptions))].slice(0, MAX_RELATED),
  };
}
