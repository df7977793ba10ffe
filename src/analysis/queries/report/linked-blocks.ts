import { type Message, messageOf } from '../../../wording/message.ts';
import type { LinkedText } from '../../../wording/report.ts';
import type { BlocksRow, Clause, Statement } from '../../../wording/table-rows/block-rows.ts';
import type { Labels } from './labels.ts';

/** A section of the body of `summary`, with its names as links. */
export function linkedBlocks(row: BlocksRow, labels: Labels): BlocksRow<LinkedText> {
  // A member such as `clause.text` is a plain string. `messageOf(clause, 'text')` returns the structured message from which that string was
  // rendered, and only the message says which words are names.
  const linked = (owner: object, member: string) => labels.linked(messageOf(owner, member) as Message);
  const clauseOf = (clause: Clause) => ({ ...clause, text: linked(clause, 'text') });
  const statementOf = (statement: Statement) => ({ name: linked(statement, 'name'), clauses: statement.clauses.map(clauseOf) });

  return {
    ...row,
    note: linked(row, 'note'),
    blocks: row.blocks.map((block) => ({
      ...statementOf(block),
      isRelevant: block.isRelevant,
      users: block.users.map((user) => ({
        ...statementOf(user),
        kind: user.kind,
        fetchedPart: user.fetchedPart && statementOf(user.fetchedPart),
        members: user.members.map(statementOf),
      })),
    })),
    remarks: row.remarks.map(clauseOf),
  };
}
