import { groupBy, sumOf, unique } from '../../../../base/collections.ts';
import type { Client } from '../../../../request/request-info.ts';
import type { Section } from '../../../../wording/description.ts';
import { LAG_WITHOUT_COMMIT } from '../../../../wording/lag.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import type { FetchPosition } from '../../../entities/consumers/positions.ts';
import type { Group } from '../../../entities/groups/groups.ts';
import type { ClientTopicTraffic } from '../../../entities/topics/topics.ts';
import { blindSpotOf } from '../../../inference/capture/blind-spots.ts';
import { isWithoutCommit } from '../../../inference/consumers/group-partitions.ts';
import * as say from '../../../names/say.ts';
import { lagLegend, mayPredateCapture } from '../../shared/consumers/group-lag.ts';
import { isCommittedOffset, isShareOffset } from '../../shared/consumers/offset-lag.ts';
import { oncePerGroup, positionsOfClients } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { table } from '../../shared/tables/table.ts';
import { ABNORMAL_WEIGHT } from '../../shared/tables/table-rows.ts';
import { emptySection } from '../empty-sections.ts';
import { fetchPositionSentences, resumeSentence } from './fetch-position-sentences.ts';
import { type GroupPartition, groupPartitionsOf } from './group-partitions.ts';
import { type OffsetTable, offsetColumns } from './offset-columns.ts';
import { type OffsetRow, offsetRowsOf } from './offset-rows.ts';
import { committedOffsetSentences, unsubscribedSentences } from './offset-sentences.ts';

const memberCount = oncePerGroup((facts, group) => facts.membersOf(group).length);

/**
 * The offsets and lag of each group in each partition. A client's page passes its `clients`, and gets only the partitions that they read or
 * were assigned. A group's page passes null.
 */
export function offsetSection(
  facts: ScopeFacts,
  groups: readonly Group[],
  traffic: readonly ClientTopicTraffic[],
  clients: readonly Client[] | null,
): Section {
  const consumerTraffic = traffic.filter(({ role }) => role === 'consumer');
  const { entries, omittedGroups } = groupPartitionsOf(facts, groups, consumerTraffic, clients);
  const topics = unique(consumerTraffic, ({ topic }) => topic);
  const blindSpots = groups.map((group) => blindSpotOf(facts.model, 'commits', { topics, group }));
  const blindSpot = blindSpots.find((each) => each !== null) ?? null;
  if (entries.length === 0) return emptySection('Offsets', 'offsets', blindSpot);

  // An entry is one group in one partition. A row may stand for several partitions (its `indexes`) that have the same values.
  const rows = offsetRowsOf(facts, entries);
  const offsets = entries.flatMap(({ groupOffset }) => groupOffset ?? []);
  const committedOffsets = offsets.filter(isCommittedOffset);
  const hasShareGroup = offsets.some(isShareOffset) || consumerTraffic.some(({ shareGroup }) => shareGroup !== null);
  const content: OffsetTable = { entries, rows, committedOffsets, hasShareGroup, blindSpot };

  const reads = entries.flatMap((entry) => entry.reads);
  const page = clients === null ? 'group' : 'client';
  const includesOtherMembers = page === 'client' && groups.some((group) => memberCount(facts, group) > 1);
  return table(facts, 'Offsets', rows, offsetColumns(facts, content), {
    note: noteOf(content, includesOtherMembers),
    weightOf,
    footnotes: [
      omittedGroups > 0 && message`the table leaves out ${say.pluralize(omittedGroups, 'group')}, for which the heap is too small`,
      ...unsubscribedSentences(facts, committedOffsets),
      lagLegend(rows),
      offsets.some(isWithoutCommit) && literal(LAG_WITHOUT_COMMIT),
      rows.some(mayPredateCapture) && literal('the oldest uncommitted records may have been written long before the capture'),
      resumeSentence(facts, reads, page),
      markerSentence(rows),
      noCommitsSentence(content),
      ...fetchPositionSentences(facts, fetchPositionsOf(facts, consumerTraffic, entries)),
      ...committedOffsetSentences(facts, committedOffsets),
    ],
  });
}

function noteOf({ entries, rows, hasShareGroup }: OffsetTable, includesOtherMembers: boolean): Message {
  const hasLagInMergedRow = rows.some(({ indexes, lag }) => indexes.length > 1 && lag?.value);
  const hasTransactions = entries.some(({ partition }) => partition.topic.hasTransactions);
  const hasShareLag = hasShareGroup && rows.some(({ lag }) => lag);
  return say.joined(
    '; ',
    hasLagInMergedRow && literal('the values are those of each partition'),
    includesOtherMembers && literal('commits and lag are those of the whole group'),
    hasTransactions && literal('offsets also count transaction markers'),
    hasShareLag && literal("the lag is the broker's report, and leaves out the records that are done"),
  );
}

/**
 * A long table keeps unassigned partitions, and then those furthest behind. `writtenSince` is the log's growth since the lag was measured.
 */
function weightOf({ lag, writtenSince, owners }: OffsetRow): number {
  const isUnassigned = owners?.length === 0;
  return (lag?.value ?? 0) + writtenSince + (isUnassigned ? ABNORMAL_WEIGHT : 0);
}

/** How much of the lag is transaction markers. A row's values hold for each of its partitions, so the totals multiply by their number. */
function markerSentence(rows: readonly OffsetRow[]): Message | null {
  const markers = sumOf(rows, (row) => row.markers * row.indexes.length);
  if (markers <= 0) return null;

  const lag = sumOf(rows, (row) => (row.lag?.value ?? 0) * row.indexes.length);
  const verb = markers === lag ? 'is only' : 'includes at least';
  const markerCount = say.pluralize(markers, 'transaction marker');
  return message`the total lag of ${say.number(lag)} ${verb} ${markerCount}, which no application receives`;
}

function noCommitsSentence({ rows, committedOffsets, hasShareGroup, blindSpot }: OffsetTable): Message | null {
  if (hasShareGroup || blindSpot !== null || committedOffsets.length > 0) return null;
  if (rows.every(({ lastRecord }) => lastRecord === null)) return null;
  return message`without commits, the capture shows what was fetched, but not whether the application keeps up with it`;
}

/** The fetch positions of the clients in `traffic`, in the order of the table's partitions. */
function fetchPositionsOf(facts: ScopeFacts, traffic: readonly ClientTopicTraffic[], entries: readonly GroupPartition[]): FetchPosition[] {
  const consumers = unique(traffic, ({ request }) => request.client);
  const byPartition = groupBy(positionsOfClients(facts, consumers), ({ partition }) => partition);
  return unique(entries, ({ partition }) => partition).flatMap((partition) => byPartition.get(partition) ?? []);
}
