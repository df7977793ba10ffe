import { sumOf, unique } from '../../../base/collections.ts';
import type { Section } from '../../../wording/description.ts';
import { literal } from '../../../wording/message.ts';
import type { Flow, Partition } from '../../entities/topics.ts';
import { OLD_RECORD_MILLIS, type RecordTimes } from '../../model/details/record-times.ts';
import { secondsAt } from '../../model/series.ts';
import * as say from '../../wording/say.ts';
import { offsetsByFlow, sentByFlow } from '../shared/lookups.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { ABNORMAL, after, table } from '../shared/table.ts';
import { flowKey } from '../traffic.ts';
import { type FlowView, nameColumns } from './flow-sections.ts';

/** The greatest time that a Date can hold. */
const MAX_DATE_MILLIS = 8.64e15;

/** Left out if all records have a recent timestamp of their producer, unless the page is printed in full. */
export function timestampSection(facts: ScopeFacts, view: FlowView): Section {
  const title = 'Record timestamps';
  const parts = { producer: sentByFlow(facts), consumer: offsetsByFlow(facts), follower: null };
  const partsOf = (flow: Flow): readonly { times: RecordTimes; partition: Partition }[] => parts[flow.role]?.get(flowKey(flow)) ?? [];
  const boundsOf = (flow: Flow) =>
    partsOf(flow)
      .flatMap(({ times }) => [times.oldest, times.newest])
      .filter(Number.isFinite)
      .sort((one, other) => one - other);
  const missingOf = (flow: Flow) => sumOf(partsOf(flow), ({ times }) => times.missing);
  const { start, end } = facts.scope.span;
  const isDistant = (millis: number) =>
    start !== null && (millis < 1000 * secondsAt(start) - OLD_RECORD_MILLIS || millis > 1000 * secondsAt(end) + OLD_RECORD_MILLIS);
  const isUnusual = (flow: Flow) => missingOf(flow) > 0 || boundsOf(flow).some(isDistant);
  const flows = view.flows.filter((flow) => missingOf(flow) + boundsOf(flow).length > 0);
  const types = unique(flows.flatMap(partsOf), ({ partition }) => facts.logOf(partition)?.timestampType).flatMap((type) => type ?? []);
  if (flows.length === 0 || !(facts.isFull || flows.some(isUnusual) || types.includes('LogAppendTime'))) return { title };
  const date = (millis?: number) =>
    millis === undefined ? null : literal(new Date(Math.min(millis, MAX_DATE_MILLIS)).toISOString().slice(0, -5).replace('T', ' '));
  return table(
    facts,
    title,
    flows,
    [
      ...nameColumns(view),
      { heading: 'sent or read', of: ({ role }) => literal(role === 'producer' ? 'sent' : 'read'), ifSame: after('records') },
      { heading: 'oldest', of: (flow) => date(boundsOf(flow)[0]) },
      { heading: 'newest', of: (flow) => date(boundsOf(flow).at(-1)) },
      { heading: 'no timestamp', of: missingOf, isRare: true },
    ],
    {
      note: say.joined('; ', types.length > 0 && literal(`type ${types.join(' and ')}`), literal('in UTC, from the batch headers only')),
      weightOf: (flow) => (isUnusual(flow) ? ABNORMAL : flow.bytes),
    },
  );
}
