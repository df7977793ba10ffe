// Chooses the commands that are suggested at the end of a page on the terminal. The report links to all related pages instead.
// A page is identified by its options of `describe`, such as `['--topic', 'orders']`. Sets hold these arrays as strings.

import { groupBy } from '../../../base/collections.ts';
import type { DescribePage, Section } from '../../../wording/description.ts';
import { exactPattern } from '../../../wording/exact-pattern.ts';
import type { Message } from '../../../wording/message.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { clientOption, groupOption, topicOption } from '../shared/subjects.ts';

const MAX_COMMANDS = 2;

/** The options of `describe` for the subjects that a page's abnormal rows name, apart from those in its title. */
export function abnormalSubjects(title: Message, sections: readonly Section[]): string[][] {
  const titleSubjects = new Set(optionsFor(title).map(String));
  return sections
    .flatMap(abnormalTexts)
    .flatMap(optionsFor)
    .filter((options) => !titleSubjects.has(String(options)));
}

/**
 * The cells of the rows that show something wrong. If all rows name the same subject, a table moves that name into the section's note, so
 * the note counts as a cell of each row.
 */
function abnormalTexts({ rows = [], note = [] }: Section): Message[] {
  return rows.filter(({ isAbnormal }) => isAbnormal).flatMap(({ cells }) => [...cells, note]);
}

/** Those of a page's related pages whose subject has a problem, or an abnormal row on this page. */
export function pagesWithTrouble({ findings }: ScopeFacts, { title, sections, related }: DescribePage): DescribePage['related'] {
  // A finding that another finding caused counts too, whatever its own severity.
  const problems = findings.filter(({ row }) => row.severity === 'problem' || row.causedBy);
  const subjectsWithProblem = problems.flatMap(({ linked: { finding } }) => {
    const { topics = [], groups = [], clients = [] } = finding.about;
    return [...topics.map(topicOption), ...groups.map(groupOption), ...clients.map(clientOption)];
  });

  const troubledSubjects = new Set([...abnormalSubjects(title, sections), ...subjectsWithProblem].map(String));
  return related.filter((options) => troubledSubjects.has(String(options)));
}

/** The first page for each option (`--topic`, `--group` and so on), up to {@link MAX_COMMANDS} pages. */
export function firstOfEachKind(related: DescribePage['related']): DescribePage['related'] {
  const byKind = groupBy(related, ([option]) => option);
  return Array.from(byKind.values(), ([first]) => first).slice(0, MAX_COMMANDS);
}

/** The options for the page of each subject that a text names. */
function optionsFor(text: Message): string[][] {
  return text.flatMap((part) => {
    if (typeof part === 'string') return [];
    if (part.kind === 'broker') return [['--resource', `broker:${part.name}`]];
    // A pattern stands for all instances of an application, not for one client.
    if (part.kind === 'client') return part.isPattern ? [] : [['--client-id', exactPattern(part.value)]];
    return part.kind === 'topic' || part.kind === 'group' ? [[`--${part.kind}`, exactPattern(part.value)]] : [];
  });
}
