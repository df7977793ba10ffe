import { grouped } from '../../printed/grouped.ts';
import type { HistoryRow } from '../../printed/rows.ts';

/** The changes of one key, for all resources that went through the same values by the same requests. */
export interface ConfigHistory {
  readonly key: string;
  /** The first change of each resource. */
  readonly resources: readonly HistoryRow[];
  /** Those of the first resource, in order of time. */
  readonly steps: readonly [HistoryRow, ...HistoryRow[]];
}

/** What was altered comes first, then what followed a default, then new topics and writes that changed nothing; each in order of time. */
export function configHistories(rows: readonly HistoryRow[]): ConfigHistory[] {
  const single = grouped(rows, ({ clusterId, resourceType, resourceName, key }) => [clusterId, resourceType, resourceName, key]);
  const alike = grouped(single, (steps) =>
    steps.map(({ key, broker, from, to, by, inherited, effect, notAfter }) => {
      const requests = [...by, ...inherited].map(({ capture, packet }) => [capture, packet]);
      return [
        key,
        broker,
        from.value,
        from.source,
        to.value,
        to.source,
        effect,
        by.length,
        requests.length > 0 ? requests : notAfter?.slice(0, SECONDS),
      ];
    }),
  );
  const histories = alike.map((group) => ({ key: group[0][0].key, steps: group[0], resources: group.map(([first]) => first) }));
  return histories.sort((one, other) => rankOf(one) - rankOf(other));
}

const SECONDS = '2026-11-29T18:13:47'.length;

/** A config that a new topic was created with. */
export function isInitial({ by, effect }: HistoryRow): boolean {
  return by[0]?.apiName === 'CreateTopics' && effect === 'unknown';
}

function rankOf({ steps }: ConfigHistory): number {
  const changes = steps.filter((step) => step.effect !== 'none' && !isInitial(step));
  return changes.length === 0 ? 2 : changes.every(({ inherited }) => inherited.length > 0) ? 1 : 0;
}
