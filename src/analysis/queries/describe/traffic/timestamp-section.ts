import { sumOf, unique } from '../../../../base/collections.ts';
import type { Section } from '../../../../wording/description.ts';
import { literal, type Message } from '../../../../wording/message.ts';
import { type ClientTopicTraffic, clientTopicKey, type Partition } from '../../../entities/topics/topics.ts';
import { OLD_RECORD_MILLIS, type RecordTimes } from '../../../model/details/record-times.ts';
import { secondsAt } from '../../../model/statistics/series.ts';
import * as say from '../../../names/say.ts';
import { offsetsByClientTopic, sentByClientTopic } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { table } from '../../shared/tables/table.ts';
import { prefixedWith } from '../../shared/tables/table-column.ts';
import { ABNORMAL_WEIGHT } from '../../shared/tables/table-rows.ts';
import { omittedSection } from '../empty-sections.ts';
import { nameColumns, type TrafficView } from './traffic-rows.ts';

const TITLE = 'Record timestamps';

/** The greatest time that a Date can hold. */
const MAX_DATE_MILLIS = 8.64e15;

/**
 * The oldest and newest record that each client sent to each topic or read from it. Without `--full`, the section is shown only if a
 * timestamp is missing, is far from the time window, or was set by the broker (LogAppendTime).
 */
export function timestampSection(facts: ScopeFacts, view: TrafficView): Section {
  const traffic = view.traffic.filter((each) => countWithoutTimestamp(facts, each) > 0 || sortedTimestamps(facts, each).length > 0);
  if (traffic.length === 0) return omittedSection(TITLE);

  const partitionTimes = traffic.flatMap((each) => partitionTimesOf(facts, each));
  const types = unique(partitionTimes, ({ partition }) => facts.logOf(partition)?.timestampType).flatMap((type) => type ?? []);
  const isWorthShowing = facts.isFull || traffic.some((each) => isUnusual(facts, each)) || types.includes('LogAppendTime');
  if (!isWorthShowing) return omittedSection(TITLE);

  return table(
    facts,
    TITLE,
    traffic,
    [
      ...nameColumns(view),
      {
        heading: 'sent or read',
        of: ({ role }) => literal(role === 'producer' ? 'sent' : 'read'),
        titleNoteIfAllEqual: prefixedWith('records'),
      },
      { heading: 'oldest', of: (clientTraffic) => dateCell(sortedTimestamps(facts, clientTraffic)[0]) },
      { heading: 'newest', of: (clientTraffic) => dateCell(sortedTimestamps(facts, clientTraffic).at(-1)) },
      { heading: 'no timestamp', of: (clientTraffic) => countWithoutTimestamp(facts, clientTraffic), omitIfAllZero: true },
    ],
    {
      note: say.joined('; ', types.length > 0 && literal(`type ${types.join(' and ')}`), literal('in UTC, from the batch headers only')),
      weightOf: (clientTraffic) => (isUnusual(facts, clientTraffic) ? ABNORMAL_WEIGHT : clientTraffic.bytes),
    },
  );
}

function partitionTimesOf(facts: ScopeFacts, clientTraffic: ClientTopicTraffic): readonly { times: RecordTimes; partition: Partition }[] {
  if (clientTraffic.role === 'producer') return sentByClientTopic(facts).get(clientTopicKey(clientTraffic)) ?? [];
  if (clientTraffic.role === 'consumer') return offsetsByClientTopic(facts).get(clientTopicKey(clientTraffic)) ?? [];
  return [];
}

function countWithoutTimestamp(facts: ScopeFacts, clientTraffic: ClientTopicTraffic): number {
  return sumOf(partitionTimesOf(facts, clientTraffic), ({ times }) => times.missing);
}

/** The oldest and the newest timestamp of each partition, in milliseconds. Both are infinite, and left out, if a partition has none. */
function sortedTimestamps(facts: ScopeFacts, clientTraffic: ClientTopicTraffic): number[] {
  return partitionTimesOf(facts, clientTraffic)
    .flatMap(({ times }) => [times.oldest, times.newest])
    .filter(Number.isFinite)
    .sort((one, other) => one - other);
}

/** Whether a record has no timestamp, or one far outside the time window. */
function isUnusual(facts: ScopeFacts, clientTraffic: ClientTopicTraffic): boolean {
  if (countWithoutTimestamp(facts, clientTraffic) > 0) return true;

  const { start, end } = facts.scope.span;
  if (start === null) return false;

  const minUsualMillis = 1000 * secondsAt(start) - OLD_RECORD_MILLIS;
  const maxUsualMillis = 1000 * secondsAt(end) + OLD_RECORD_MILLIS;
  return sortedTimestamps(facts, clientTraffic).some((millis) => millis < minUsualMillis || millis > maxUsualMillis);
}

/** `2024-05-01 12:03:10` */
function dateCell(millis: number | undefined): Message | null {
  if (millis === undefined) return null;

  const isoDate = new Date(Math.min(millis, MAX_DATE_MILLIS)).toISOString();
  return literal(isoDate.slice(0, -'.000Z'.length).replace('T', ' '));
}
