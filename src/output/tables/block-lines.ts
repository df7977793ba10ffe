import { pluralize } from '../../base/text/quantities.ts';
import type { Block, Statement, TopicUser } from '../../wording/table-rows/block-rows.ts';

export const BLOCK_TITLES = { topics: 'Topics', configs: 'Configs' } as const;

/** How many lines of each kind a block may have. */
export interface BlockRoom {
  /** The writers of a topic, and likewise its readers and its idle clients. */
  readonly users: number;
  readonly members: number;
}

/** `in` precedes some of a group's partitions. */
type Label = TopicUser['kind'] | 'member' | 'in' | null;

/** A statement about the block's subject (depth 0, without a label), a user or a member. Or else the count of lines without room. */
export type BlockLine<Text = string> =
  (Statement<Text> & { readonly depth: number; readonly label: Label }) | { readonly depth: number; readonly more: string };

/** The lines of a block in the body of `summary`, for the terminal and for the HTML report. */
export function blockLines<Text>(block: Block<Text>, room: BlockRoom): BlockLine<Text>[] {
  const line = (depth: number, label: Label, { name, clauses }: Statement<Text>) => ({
    depth,
    label,
    name,
    clauses,
  });
  const more = (depth: number, counts: readonly string[]) => (counts.length === 0 ? [] : [{ depth, more: `and ${counts.join(', ')}` }]);
  const linesOfUser = (user: TopicUser<Text>) => {
    const { shown, rest } = firstOf(user.members, room.members, 'member');
    const part = user.fetchedPart ? [line(2, 'in', user.fetchedPart)] : [];
    return [line(1, user.kind, user), ...part, ...shown.map((member) => line(2, 'member', member)), ...more(2, rest)];
  };
  const lists = (['writer', 'reader', 'client'] as const).map((role) => {
    const users = block.users.filter(({ kind }) => (kind === 'group' ? 'reader' : kind) === role);
    return firstOf(users, room.users, role);
  });
  const rests = lists.flatMap(({ rest }) => rest);
  return [line(0, null, block), ...lists.flatMap(({ shown }) => shown.flatMap(linesOfUser)), ...more(1, rests)];
}

/** The first items, and a count of the others if there are any. */
function firstOf<Item>(items: readonly Item[], most: number, noun: string): { shown: Item[]; rest: string[] } {
  return { shown: items.slice(0, most), rest: items.length > most ? [pluralize(items.length - most, `more ${noun}`)] : [] };
}
