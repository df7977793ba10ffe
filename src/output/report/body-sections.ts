import { MAX_REPORT_BLOCK_TEXT } from '../../limits.ts';
import type { LinkedText } from '../../wording/report.ts';
import type { BlocksRow } from '../../wording/table-rows/block-rows.ts';
import { type BlockLine, blockLines } from '../tables/block-lines.ts';

const BLOCK_ROOM = { users: 10, members: 10 };

/** A section of the body of `summary`, with the lines of each block. */
export interface BodySection extends Omit<BlocksRow<LinkedText>, 'blocks'> {
  readonly blocks: readonly (readonly BlockLine<LinkedText>[])[];
}

/** The first blocks of a row, as many as the report has room for. The others are counted. */
export function bodySection(row: BlocksRow<LinkedText>): BodySection {
  const blocks: BlockLine<LinkedText>[][] = [];
  let room = MAX_REPORT_BLOCK_TEXT;
  for (const block of row.blocks) {
    const lines = blockLines(block, BLOCK_ROOM);
    room -= JSON.stringify(lines).length;
    if (room < 0) break;
    blocks.push(lines);
  }
  return { ...row, blocks, omitted: row.omitted + row.blocks.length - blocks.length };
}
