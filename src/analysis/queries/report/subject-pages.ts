import { groupBy } from '../../../base/collections.ts';
import { scaledToHeap } from '../../../base/platform/heap.ts';
import { filterWords, withOptions } from '../../../base/text/filter-words.ts';
import { MAX_REPORT_SUBJECT_TEXT, MAX_REPORT_SUBJECTS } from '../../../limits.ts';
import type { DescribePage } from '../../../wording/description.ts';
import type { Message } from '../../../wording/message.ts';
import { withSubjectWords } from '../../../wording/page-command.ts';
import type { PageContent, ReportAnalysis, SubjectKey, SubjectPage } from '../../../wording/report.ts';
import type { ChartActivity } from '../../model/traffic/activity.ts';
import { pageOf } from '../describe/pages.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { NO_SUBJECTS } from '../shared/subjects.ts';
import type { ReportContext } from './context.ts';
import type { Labels } from './labels.ts';
import { linkedSection } from './linked-section.ts';
import { rankCandidates } from './page-ranks.ts';
import { subjectCharts } from './subject-charts.ts';

/**
 * Building a page adds the number of items that it goes through to `facts.visitedItems`. At this total, no more pages are built. Without a
 * limit the time could be quadratic: for example, if one client is in many groups, the page of each group visits all its traffic.
 */
const MAX_VISITED_ITEMS = 1_000_000;
/** This many pages are built however many items they visit. */
const MIN_PAGES = 20;
const MAX_RELATED = 12;

type Ranking = ReturnType<typeof rankCandidates>;

/**
 * The pages of `describe` that the report includes. They are built in order of rank until the report has no more room, and the remaining
 * subjects are listed without content. Only the subjects with one of `selectedKeys` are listed, unless that is null.
 */
export function subjectPages(
  facts: ScopeFacts,
  context: ReportContext,
  activity: ChartActivity,
  analysis: ReportAnalysis,
  selectedKeys: ReadonlySet<SubjectKey> | null,
): SubjectPage[] {
  const ranking = rankCandidates(facts, context, analysis, selectedKeys).slice(0, MAX_REPORT_SUBJECTS);
  const contents = contentsWithinLimits(facts, context, activity, ranking);
  const filterOptions = filterWords(facts.scope.filter?.options ?? {});

  return ranking.map(({ candidate: { label, options, service }, keys }, index) => ({
    name: label.name,
    subjects: keys,
    ...(service && { service }),
    see: withSubjectWords(withOptions(['describe', ...options], filterOptions)),
    content: contents[index] ?? null,
  }));
}

/** The JSON of the first pages of the ranking, as many as the limits on size and work allow. */
function contentsWithinLimits(facts: ScopeFacts, context: ReportContext, activity: ChartActivity, ranking: Ranking): string[] {
  const keysForOptions = subjectKeyLookup(ranking);
  const contents: string[] = [];
  let remainingChars = scaledToHeap(MAX_REPORT_SUBJECT_TEXT);

  for (const { candidate } of ranking) {
    const hasReachedWorkLimit = contents.length >= MIN_PAGES && facts.visitedItems >= MAX_VISITED_ITEMS;
    if (remainingChars <= 0 || hasReachedWorkLimit) break;

    const subjects = { ...NO_SUBJECTS, ...candidate.subjects };
    const content: PageContent = {
      ...linkedPage(pageOf(facts, subjects), context, keysForOptions),
      charts: subjectCharts(context, activity, facts, candidate.label, subjects),
    };
    const json = JSON.stringify(content);
    if (json.length > remainingChars) break;

    contents.push(json);
    remainingChars -= json.length;
  }
  return contents;
}

/** Translates the `describe` options of a related page, such as `--topic orders`, to the keys that links need, such as `topic orders`. */
function subjectKeyLookup(ranking: Ranking): (options: readonly string[]) => SubjectKey[] {
  const pagesByOptions = groupBy(ranking, ({ candidate }) => candidate.options.join(' '));
  return (options) => pagesByOptions.get(options.join(' '))?.map(({ keys: [mainKey] }) => mainKey) ?? [];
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
