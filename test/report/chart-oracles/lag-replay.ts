// Calculates a group's lag from the exchanges alone, after each response.

import { sumOf } from '../../../src/base/collections.ts';
import type { ExchangeRecord } from '../../../src/contract/records.ts';
import type { GroupRow } from '../../../src/contract/traffic-rows.ts';

/** The members of the printed bodies that matter here. They differ by API and version. */
interface Struct {
  readonly groupId?: string;
  readonly groups?: readonly Struct[];
  readonly topics?: readonly Struct[];
  readonly topicData?: readonly Struct[];
  readonly responses?: readonly Struct[];
  readonly partitions?: readonly Struct[];
  readonly partitionData?: readonly Struct[];
  readonly partitionResponses?: readonly Struct[];
  readonly recordBatches?: readonly { readonly recordsCount: number }[];
  readonly name?: string;
  readonly topic?: string;
  readonly topicId?: string;
  readonly index?: number;
  readonly partitionIndex?: number;
  readonly errorCode?: number;
  readonly timestamp?: number;
  readonly offset?: number;
  readonly baseOffset?: number;
  readonly highWatermark?: number;
  readonly committedOffset?: number;
}

type Update = [kind: 'logEnd' | 'committed', partition: string, offset: number];

const LATEST_TIMESTAMP = -1;

/** The partitions in the topics of `rows`, by `topic partition`. */
function partitionsIn({ topics, topicData, responses }: Struct, rows: readonly GroupRow[]): Map<string, Struct> {
  const entries = (topics ?? topicData ?? responses ?? []).flatMap((topic) => {
    const row = rows.find((each) => each.topic === (topic.name ?? topic.topic) || each.topicId === topic.topicId);
    if (row === undefined) return [];

    const partitions = topic.partitions ?? topic.partitionData ?? topic.partitionResponses ?? [];
    return partitions.map((partition) => [`${row.topic} ${partition.partitionIndex ?? partition.index}`, partition] as const);
  });
  return new Map(entries);
}

function updatesIn(exchange: ExchangeRecord, rows: readonly GroupRow[]): Update[] {
  const group = rows[0]?.group;
  const request = (exchange.request ?? {}) as Struct;
  const response = (exchange.response ?? {}) as Struct;
  const asked = partitionsIn(request, rows);
  const ofGroup = response.groups?.find(({ groupId }) => groupId === group);
  const isOfGroup = request.groupId === group || ofGroup !== undefined;

  return [...partitionsIn(ofGroup ?? response, rows)].flatMap(([key, answer]): Update[] => {
    const { errorCode, highWatermark = -1, baseOffset = -1, offset = -1, committedOffset = -1 } = answer;
    const { recordBatches = [], timestamp, committedOffset: sentOffset = -1 } = asked.get(key) ?? {};
    if (errorCode !== 0) return [];

    switch (exchange.apiName) {
      case 'Fetch':
        return [['logEnd', key, highWatermark]];
      case 'Produce':
        return [['logEnd', key, baseOffset + sumOf(recordBatches, ({ recordsCount }) => recordsCount)]];
      case 'ListOffsets':
        return timestamp === LATEST_TIMESTAMP ? [['logEnd', key, offset]] : [];
      case 'OffsetCommit':
        return isOfGroup ? [['committed', key, sentOffset]] : [];
      case 'OffsetFetch':
        return isOfGroup ? [['committed', key, committedOffset]] : [];
      default:
        return [];
    }
  });
}

/** `rows` are of one group. A partition counts once both its offsets are known, and all do from `completeAtMillis` on. */
export function replayedLags(exchanges: readonly ExchangeRecord[], rows: readonly GroupRow[]) {
  const logEnds = new Map<string, number>();
  const commits = new Map<string, number>();
  const result = { last: 0, peak: 0, completeAtMillis: 0 };
  let knownCount = 0;

  const lastPacketOf = ({ responseFrame }: ExchangeRecord) => responseFrame?.lastPacket ?? responseFrame?.packet ?? 0;
  for (const exchange of exchanges.toSorted((one, other) => lastPacketOf(one) - lastPacketOf(other))) {
    for (const [kind, key, offset] of updatesIn(exchange, rows)) {
      if (offset < 0) continue;
      if (kind === 'committed') commits.set(key, offset);
      else logEnds.set(key, Math.max(offset, logEnds.get(key) ?? 0));
    }

    const known = [...commits].filter(([key]) => logEnds.has(key));
    if (known.length > knownCount) result.completeAtMillis = Date.parse(exchange.responseFrame?.time ?? '');
    knownCount = known.length;
    result.last = sumOf(known, ([key, offset]) => Math.max(0, (logEnds.get(key) ?? 0) - offset));
    result.peak = Math.max(result.peak, result.last);
  }
  return result;
}
