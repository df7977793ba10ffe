// The columns of the table of offsets.

import { unique } from '../../../../base/collections.ts';
import { LOG_END } from '../../../../wording/lag.ts';
import { literal } from '../../../../wording/message.ts';
import type { CommittedOffset } from '../../../entities/consumers/offsets.ts';
import type { BlindSpot } from '../../../inference/capture/blind-spots.ts';
import { showsAllMembers } from '../../../inference/consumers/subscribers.ts';
import { lagColumns } from '../../shared/consumers/group-lag.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { clientNames, listOf, name, numberList, offsetCell } from '../../shared/tables/cells.ts';
import { quantityText } from '../../shared/tables/quantity.ts';
import { type Column, prefixedWith, topicColumn } from '../../shared/tables/table-column.ts';
import type { GroupPartition } from './group-partitions.ts';
import type { OffsetRow } from './offset-rows.ts';
import type { PartitionRead } from './partition-reads.ts';

/** What the columns and sentences of the section are made from. */
export interface OffsetTable {
  readonly entries: readonly GroupPartition[];
  readonly rows: readonly OffsetRow[];
  readonly committedOffsets: readonly CommittedOffset[];
  /** A share group (KIP-932) commits no offsets. The broker keeps a start offset for it instead. */
  readonly hasShareGroup: boolean;
  /** Why the capture may lack commits. */
  readonly blindSpot: BlindSpot | null;
}

export function offsetColumns(facts: ScopeFacts, content: OffsetTable): (Column<OffsetRow> | false)[] {
  const { entries, rows, committedOffsets } = content;
  const hasSeveralGroups = unique(entries, ({ group }) => group).length > 1;
  // A narrow terminal drops the columns marked `omitIfNarrow`. "read from" stays if a consumer began at either end of the log, as after
  // `auto.offset.reset`. "log start" stays if a committed offset is below it.
  const beginsWithReset = ({ began }: PartitionRead) => began?.reason === 'log start' || began?.reason === 'log end';
  const hasReset = entries.some(({ reads }) => reads.some(beginsWithReset));
  const isBeforeLogStart = committedOffsets.some(
    ({ committed, partition }) => committed.value !== null && committed.value < (facts.logOf(partition)?.logStartOffset ?? 0),
  );

  return [
    hasSeveralGroups && { heading: 'group', of: ({ group }) => group && name('group', group.id) },
    topicColumn(({ topic }) => topic),
    { heading: 'partition', of: ({ indexes }) => numberList(indexes) },
    committedColumn(content),
    { heading: LOG_END, of: ({ logEnd }) => quantityText(facts, logEnd, offsetCell), isNumber: true, nounIfUnseen: `the ${LOG_END}` },
    ...lagColumns(facts, rows),
    ownerColumn(facts, entries),
    { heading: 'read from', of: ({ readFrom }) => readFrom, isNumber: true, omitIfNarrow: !hasReset },
    { heading: 'last offset read', of: ({ lastRecord }) => offsetCell(lastRecord), isNumber: true, omitIfNarrow: true },
    {
      heading: 'log start',
      of: ({ logStart }) => offsetCell(logStart),
      isNumber: true,
      omitIfNarrow: !isBeforeLogStart,
      titleNoteIfAllEqual: prefixedWith('log start'),
    },
  ];
}

function committedColumn({ hasShareGroup, blindSpot }: OffsetTable): Column<OffsetRow> {
  const column: Column<OffsetRow> = {
    heading: hasShareGroup ? 'start offset' : 'committed',
    of: ({ committed }) => committed,
    isNumber: true,
  };
  // With `nounIfUnseen`, an empty column becomes the note "the capture doesn't show commits". That would be false if the commits are in the
  // capture, and the analysis only dropped them at one of its memory limits.
  if (blindSpot === 'limit') return column;
  return { ...column, nounIfUnseen: hasShareGroup ? 'the start offset' : 'commits' };
}

function ownerColumn({ model, scope }: ScopeFacts, entries: readonly GroupPartition[]): Column<OffsetRow> {
  const nameOf = clientNames(entries.flatMap(({ owners }) => owners ?? []));
  const cellOf = ({ group, owners }: OffsetRow) => {
    if (owners === null) return null;
    if (owners.length > 0) return listOf(owners.map(nameOf));

    const windowReachesCaptureEnd = scope.filter?.options.until === undefined;
    const areAllMembersKnown = group !== null && windowReachesCaptureEnd && showsAllMembers(model, group);
    return literal(areAllMembersKnown ? 'nobody' : 'nobody in the capture');
  };
  return { heading: 'assigned to', of: cellOf, titleNoteIfAllEqual: prefixedWith('assigned to') };
}
