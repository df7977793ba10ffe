import { groupBy, maxOf, sumOf, unique } from '../../../base/collections.ts';
import { compareTimes, isAfter } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { connectionOf } from '../../entities/connections.ts';
import type { Flow, Partition } from '../../entities/topics.ts';
import { range } from '../../findings/wording/range.ts';
import type { OffsetKind } from '../../model/details/partitions.ts';
import * as say from '../../wording/say.ts';
import { oncePerCapture } from '../shared/lookups.ts';
import type { ScopeFacts, SeenOffsets } from '../shared/scope-facts.ts';
import { flowKey } from '../traffic.ts';

/** If several of the offsets that a client was told equal its first fetch offset, the first of these explains it. */
const OFFSET_KINDS: readonly OffsetKind[] = ['committed', 'log start', 'log end', 'by time'];
/** As in `auto.offset.reset` and ListOffsets. The log may have another start and end by now. */
const KIND_WORDS = { committed: 'committed', 'log start': 'earliest', 'log end': 'latest', 'by time': 'time-based' } as const;

/** What one client read of one partition in the time window. */
export interface Reading {
  readonly partition: Partition;
  /** The first offset that it fetched or acquired, and what explains that offset. */
  readonly began: { readonly offset: number; readonly request: RequestInfo; readonly reason: OffsetKind | 'already reading' | null } | null;
  readonly lastRecord: number | null;
  readonly discarded: number;
}

/** Returns a lookup of what each flow read of each partition. */
export const readingsOf = oncePerCapture((facts): ((flow: Flow) => Reading[]) => {
  const fetched = groupBy([...facts.clientOffsets.values()].flat(), flowKey);
  const acquired = groupBy(facts.shareDeliveries, flowKey);
  return (flow) => [
    ...Array.from(groupBy(fetched.get(flowKey(flow)) ?? [], ({ partition }) => partition))
      .map(([partition, all]) => fetchReading(facts, partition, all))
      .filter(({ began, lastRecord }) => began !== null || lastRecord !== null),
    ...(acquired.get(flowKey(flow)) ?? []).map(({ partition, request, firstOffset: offset, lastOffset }) => ({
      partition,
      began: offset === null ? null : { offset, request, reason: null },
      lastRecord: lastOffset,
      discarded: 0,
    })),
  ];
});

/** `all` has an entry for the topic's name, for its id, or both. */
function fetchReading({ model }: ScopeFacts, partition: Partition, all: readonly SeenOffsets[]): Reading {
  const began = earliest(all);
  const isTold = (kind: OffsetKind) =>
    all.some(({ told }) => began && told[kind]?.offset === began.offset && !isAfter(told[kind].request.answeredAt, began.request.sentAt));
  const wasReading = all.some((each) => each.hasFetchedBefore) || (began && connectionOf(model, began.request)?.attempts === 0);
  return {
    partition,
    began: began && { ...began, reason: OFFSET_KINDS.find(isTold) ?? (wasReading ? 'already reading' : null) },
    lastRecord: lastRecordOf(all),
    discarded: sumOf(all, ({ discarded }) => discarded),
  };
}

export function earliest<Began extends { readonly request: RequestInfo }>(all: readonly { readonly began: Began | null }[]): Began | null {
  return (
    all.flatMap(({ began }) => (began ? [began] : [])).sort((one, other) => compareTimes(one.request.sentAt, other.request.sentAt))[0] ??
    null
  );
}

export function lastRecordOf(all: readonly Pick<Reading, 'lastRecord'>[]): number | null {
  return all.some(({ lastRecord }) => lastRecord !== null) ? maxOf(all, ({ lastRecord }) => lastRecord ?? 0) : null;
}

function kindOf(began: Reading['began']): string | null {
  return !began?.reason || began.reason === 'already reading' ? null : KIND_WORDS[began.reason];
}

/** `32`, `0 (earliest)`, `12 (already reading)` */
export function firstOffsetText(began: Reading['began']): Message | null {
  const kind = began?.reason === 'already reading' ? began.reason : kindOf(began);
  return began && message`${began.offset}${kind === null ? '' : literal(` (${kind})`)}`;
}

/** `before the capture`, `at offset 100`, `at the committed offsets (12 to 90)` */
export function beginningText(beginnings: readonly Reading['began'][]): Message | null {
  const all = beginnings.filter((began) => began !== null);
  const started = all.filter(({ reason }) => reason !== 'already reading');
  if (started.length === 0) return all.length > 0 ? literal('before the capture') : null;
  const offsets = unique(started, ({ offset }) => offset);
  const noun = say.plural(offsets.length, 'offset');
  const values = range(offsets, (value) => message`${value}`);
  const kinds = unique(started, kindOf).filter((kind) => kind !== null);
  const where = kinds.length > 0 ? message`the ${literal(kinds.join(' or '))} ${noun} (${values})` : message`${noun} ${values}`;
  return message`${started.length < all.length ? 'partly ' : ''}at ${where}`;
}
