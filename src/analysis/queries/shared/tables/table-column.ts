import { literal, type Message, message } from '../../../../wording/message.ts';
import type { Topic } from '../../../entities/topics/topics.ts';
import * as say from '../../../names/say.ts';
import { type CellValue, topicName } from './cells.ts';

/** A column, and how to get its cell from an item. A column without any value is left out. */
export interface Column<Item> {
  readonly heading: string;
  of(item: Item): CellValue;
  /** Right-aligns cells that are formatted quantities, such as `3 kB`. Cells of type `number` are right-aligned anyway. */
  readonly isNumber?: true;
  /** If the terminal is too narrow, the column is printed only with `--full`. */
  readonly omitIfNarrow?: boolean;
  /** The cell names the item. In a table that is too long, items that differ only in such cells share a row. */
  readonly isName?: true;
  /** The column is left out if every count in it is 0. */
  readonly omitIfAllZero?: true;
  /** Completes "the capture doesn't show …", which the section says if the column has no value. */
  readonly nounIfUnseen?: string;
  /** If several rows all have the same cell, this note beside the title replaces the column. If it returns null, the column stays. */
  titleNoteIfAllEqual?(cell: Message, item: Item): Message | null;
}

/** A `titleNoteIfAllEqual` that puts some words before the common cell, as in `all in rack r1`. */
export function prefixedWith(words: string): (cell: Message) => Message {
  return (cell) => message`${literal(words)} ${cell}`;
}

export function topicColumn<Item>(topicOf: (item: Item) => Topic): Column<Item> {
  return { heading: 'topic', of: (item) => topicName(topicOf(item)), titleNoteIfAllEqual: (_, item) => say.topic(topicOf(item)) };
}
