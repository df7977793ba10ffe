import { grouped, indexed, type NonEmpty, unique } from '../../base/collections.ts';
import { loggersText } from '../../configs/loggers.ts';
import { type Change, isReload } from '../../configs/wording.ts';
import { hostOf } from '../../contract/address.ts';
import type { HistoryRow, PacketRef } from '../../contract/rows.ts';
import { BROKER_LOGGER } from '../../protocol/schema/enums.ts';

/** The changes of one key, for all resources that went through the same values by the same requests. */
export interface ConfigHistory {
  /** For several loggers, their number. */
  readonly key: string;
  /** The first change of each resource. */
  readonly resources: readonly HistoryRow[];
  /** The changes of the first resource, in order of time. */
  readonly steps: readonly [HistoryRow, ...HistoryRow[]];
}

/**
 * Order: direct changes, then changes inherited from a default, then new topics and writes that changed nothing. Each group is in order of
 * time.
 */
export function configHistories(rows: readonly HistoryRow[]): ConfigHistory[] {
  const single = grouped(datedByRequests(rows), ({ clusterId, resourceType, resourceName, key }) => [
    clusterId,
    resourceType,
    resourceName,
    key,
  ]);
  const alike = grouped(single, (steps) =>
    steps.map(({ resourceType, resourceName, key, broker, from, to, by, inherited, effect, notAfter, deleted }) => {
      const requests = [...by, ...inherited].map(({ capture, packet }) => [capture, packet]);
      return [
        // The loggers of one broker that only followed an ancestor share a history.
        resourceType === BROKER_LOGGER && by.length === 0 ? [resourceName] : key,
        broker,
        from.value,
        from.source,
        to.value,
        to.source,
        effect,
        deleted?.packet,
        by.length,
        requests.length > 0 ? requests : notAfter?.slice(0, SECONDS),
      ];
    }),
  );
  const histories = alike.map((group) => {
    const resources = group.map(([first]) => first);
    const keys = unique(resources, ({ key }) => key);
    return { key: keys.length > 1 ? loggersText(keys) : group[0][0].key, steps: group[0], resources };
  });
  return histories.sort((one, other) => rankOf(one) - rankOf(other));
}

/** An inherited change may have begun before the request that it names. Where another row has that request, it gets that row's time. */
function datedByRequests(rows: readonly HistoryRow[]): HistoryRow[] {
  const idOf = ({ capture, packet }: PacketRef) => `${packet} ${capture}`;
  const times = new Map(rows.flatMap(({ by, notBefore }) => by.map((cause) => [idOf(cause), notBefore] as const)));
  return rows.map((row) => {
    const notBefore = row.by.length === 0 && row.inherited[0] && times.get(idOf(row.inherited[0]));
    return notBefore ? { ...row, notBefore } : row;
  });
}

/** A row in the form that configs/wording.ts puts into words. */
export function changeOf(row: HistoryRow): Change {
  const { resourceType: type, resourceName: name, key, from, to, effect, evidence, isSensitive: isSecret } = row;
  const [cause] = row.by;
  const edit = cause === undefined ? null : { key, op: cause.op, value: cause.value };
  const op = cause?.apiName === 'CreateTopics' ? 'CREATE' : (cause?.op ?? null);
  return { resource: { type, name }, key, from, to, effect, evidence, isSecret, edit, op };
}

const SECONDS = '2026-11-29T18:13:47'.length;

/** Whether the row is a config that a new topic was created with. */
export function isInitial({ by, effect }: HistoryRow): boolean {
  return by[0]?.apiName === 'CreateTopics' && effect === 'unknown';
}

function rankOf({ steps }: ConfigHistory): number {
  const changes = steps.filter((step) => step.effect !== 'none' && !isInitial(step));
  return changes.length === 0 ? 2 : changes.every(({ inherited }) => inherited.length > 0) ? 1 : 0;
}

/** If a request deletes up to this many keys, they are listed individually. */
export const NAMED_DELETES = 3;

/**
 * Groups the rows into output lines. All of a client's writes that changed nothing share one line. So do one request's deletions of many
 * keys that may never have been set, which is typical of a reconciler's first run.
 */
export function foldedRows(rows: readonly HistoryRow[]): NonEmpty<HistoryRow>[] {
  const folds = indexed(rows, foldOf);
  for (const [id, line] of folds)
    if (id === null || (line[0].effect !== 'none' && new Set(line.map(({ key }) => key)).size <= NAMED_DELETES)) folds.delete(id);
  return rows.flatMap((row) => {
    const line = folds.get(foldOf(row)) ?? [row];
    return line[0] === row ? [line] : [];
  });
}

function foldOf(row: HistoryRow): string | null {
  const {
    effect,
    by: [cause],
    clusterId,
  } = row;
  if (cause === undefined || cause.apiName === 'CreateTopics') return null;
  if (effect === 'none') return JSON.stringify([cause.clientId, hostOf(cause.client), cause.principal, clusterId, isReload(changeOf(row))]);
  return effect === 'unknown' && cause.op === 'DELETE' ? JSON.stringify([cause.capture, cause.packet]) : null;
}
