import { sumOf, unique } from '../../../../base/collections.ts';
import type { Section } from '../../../../wording/description.ts';
import { literal, type Message } from '../../../../wording/message.ts';
import { type Flow, flowKey, type Partition } from '../../../entities/topics/topics.ts';
import { OLD_RECORD_MILLIS, type RecordTimes } from '../../../model/details/record-times.ts';
import { secondsAt } from '../../../model/statistics/series.ts';
import * as say from '../../../names/say.ts';
import { offsetsByFlow, sentByFlow } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { table } from '../../shared/tables/table.ts';
import { prefixedWith } from '../../shared/tables/table-column.ts';
import { ABNORMAL_WEIGHT } from '../../shared/tables/table-rows.ts';
import { omittedSection } from '../empty-sections.ts';
import { type FlowView, nameColumns } from './flow-rows.ts';

const TITLE = 'Record timestamps';

/** The greatest time that a Date can hold. */
const MAX_DATE_MILLIS = 8.64e15;

/**
 * The oldest and newest record of each flow, which is what one client sent to one topic or read from it. Without `--full`, the section is
 * shown only if a timestamp is missing, is far from the time window, or was set by the broker (LogAppendTime).
 */
export function timestampSection(facts: ScopeFacts, view: FlowView): Section {
  const flows = view.flows.filter((flow) => countWithoutTimestamp(facts, flow) > 0 || sortedTimestamps(facts, flow).length > 0);
  if (flows.length === 0) return omittedSection(TITLE);

  const partitionTimes = flows.flatMap((flow) => partitionTimesOf(facts, flow));
  const types = unique(partitionTimes, ({ partition }) => facts.logOf(partition)?.timestampType).flatMap((type) => type ?? []);
  const isWorthShowing = facts.isFull || flows.some((flow) => isUnusual(facts, flow)) || types.includes('LogAppendTime');
  if (!isWorthShowing) return omittedSection(TITLE);

  return table(
    facts,
    TITLE,
    flows,
    [
      ...nameColumns(view),
      {
        heading: 'sent or read',
        of: ({ role }) => literal(role === 'producer' ? 'sent' : 'read'),
        titleNoteIfAllEqual: prefixedWith('records'),
      },
      { heading: 'oldest', of: (flow) => dateCell(sortedTimestamps(facts, flow)[0]) },
      { heading: 'newest', of: (flow) => dateCell(sortedTimestamps(facts, flow).at(-1)) },
      { heading: 'no timestamp', of: (flow) => countWithoutTimestamp(facts, flow), omitIfAllZero: true },
    ],
    {
      note: say.joined('; ', types.length > 0 && literal(`type ${types.join(' and ')}`), literal('in UTC, from the batch headers only')),
      weightOf: (flow) => (isUnusual(facts, flow) ? ABNORMAL_WEIGHT : flow.bytes),
    },
  );
}

function partitionTimesOf(facts: ScopeFacts, flow: Flow): readonly { times: RecordTimes; partition: Partition }[] {
  if (flow.role === 'producer') return sentByFlow(facts).get(flowKey(flow)) ?? [];
  if (flow.role === 'consumer') return offsetsByFlow(facts).get(flowKey(flow)) ?? [];
  return [];
}

function countWithoutTimestamp(facts: ScopeFacts, flow: Flow): number {
  return sumOf(partitionTimesOf(facts, flow), ({ times }) => times.missing);
}

/** The oldest and the newest timestamp of each partition, in milliseconds. Both are infinite, and left out, if a partition has none. */
function sortedTimestamps(facts: ScopeFacts, flow: Flow): number[] {
  return partitionTimesOf(facts, flow)
    .flatMap(({ times }) => [times.oldest, times.newest])
    .filter(Number.isFinite)
    .sort((one, other) => one - other);
}

/** Whether a record has no timestamp, or one far outside the time window. */
function isUnusual(facts: ScopeFacts, flow: Flow): boolean {
  if (countWithoutTimestamp(facts, flow) > 0) return true;

  const { start, end } = facts.scope.span;
  if (start === null) return false;

  const minUsualMillis = 1000 * secondsAt(start) - OLD_RECORD_MILLIS;
  const maxUsualMillis = 1000 * secondsAt(end) + OLD_RECORD_MILLIS;
  return sortedTimestamps(facts, flow).some((millis) => millis < minUsualMillis || millis > maxUsualMillis);
}

/** `2024-05-01 12:03:10` */
function dateCell(millis: number | undefined): Message | null {
  if (millis === undefined) return null;

  const isoDate = new Date(Math.min(millis, MAX_DATE_MILLIS)).toISOString();
  return literal(isoDate.slice(0, -'.000Z'.length).replace('T', ' '));
}
