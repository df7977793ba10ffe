import { groupByFields } from '../../base/collections.ts';
import { argumentsOf, filterWords } from '../../base/text/filter-words.ts';
import type { Block, BlocksRow, Statement } from '../../contract/block-rows.ts';
import { messageOf } from '../../wording/message.ts';
import { subjectFilter } from '../../wording/subject-kinds.ts';
import type { Cells } from './cells.ts';
import type { TablePrinter } from './table.ts';

const MAX_HIGHLIGHTS = 3;

/** The highlighted facts in one line of the body of `summary`. */
export interface Highlight {
  /** `writer billing of topic orders` */
  readonly subject: string;
  readonly facts: string;
  /** The arguments of the command that prints the page of its group or topic; null if there is none. */
  readonly page: readonly string[] | null;
}

/** The first few, the most notable first. What a group does in several topics is listed once. */
export function highlightsOf(rows: readonly BlocksRow[]): Highlight[] {
  const all = rows.flatMap(({ kind, blocks }) => blocks.flatMap((block) => blockHighlights(block, kind)));
  return groupByFields(all, ({ subject, facts, page }) => [page ?? subject, facts])
    .slice(0, MAX_HIGHLIGHTS)
    .map(([first]) => first);
}

/** For the top of a summary without findings. In the body only colour sets these facts apart, and they may lie below the first screen. */
export function showHighlights(highlights: readonly Highlight[], printer: TablePrinter, cells: Cells): string {
  if (highlights.length === 0) return '';
  const withCommand = highlights.find(({ page }) => page !== null);
  const items = highlights.map((each) => {
    const commands = each === withCommand && each.page ? [cells.exactCommand(each.page, 'Check: ')] : [];
    return printer.item(cells.notable('?'), [cells.plain(`${each.subject}: ${each.facts}`), ...commands], 0);
  });
  return printer.heading({ title: 'Worth a look' }) + items.join('');
}

function blockHighlights(block: Block, kind: BlocksRow['kind']): Highlight[] {
  const name = kind === 'topics' ? `topic ${block.name}` : block.name;
  const highlight = (subject: string, { clauses }: Statement, owner: Statement): Highlight[] => {
    const facts = clauses.flatMap(({ text, isUnusual }) => (isUnusual ? text : []));
    return facts.length === 0 ? [] : [{ subject, facts: facts.join('; '), page: pageOf(owner) }];
  };
  const ofUsers = block.users.flatMap((user) => [
    ...highlight(`${user.kind} ${user.name} of ${name}`, user, user.kind === 'group' ? user : block),
    ...(user.fetchedPart ? highlight(`group ${user.name} in ${user.fetchedPart.name} of ${name}`, user.fetchedPart, user) : []),
    ...user.members.flatMap((member) => highlight(`member ${member.name} of group ${user.name} in ${name}`, member, user)),
  ]);
  return [...highlight(name, block, block), ...ofUsers];
}

/** A redacted statement has no message and so no page, which a pseudonym could not select anyway. */
function pageOf(statement: Statement): string[] | null {
  const name = messageOf(statement, 'name')?.find((part) => typeof part !== 'string');
  if (name?.kind !== 'topic' && name?.kind !== 'group') return null;
  return argumentsOf({ words: ['describe'], options: filterWords(subjectFilter(name.kind, name.value)) });
}
