import { grouped } from '../../printed/grouped.ts';
import type { CauseMembers, ChangeRow, SourcedValue, TimelineRow } from '../../printed/rows.ts';

/** Configs that changed alike: the same key, values and requests, of one resource or of many. */
export interface ConfigSeries {
  readonly key: string;
  /** The first resource's changes, in the order of time. */
  readonly steps: readonly [ChangeRow, ...ChangeRow[]];
  /** The first change of each resource. */
  readonly resources: readonly ChangeRow[];
}

/** The requests behind a change, of this config or of one that it falls back on. */
export function causesOf({ by, inherited }: ChangeRow): readonly CauseMembers[] {
  return [...by, ...inherited];
}

/** The values that a config had, in the order of time. */
export function valuesOf({ steps }: ConfigSeries): readonly SourcedValue[] {
  return [steps[0].from, ...steps.map(({ to }) => to)];
}

/** What changed, those configs first that somebody altered themselves. */
export function configSeries(timeline: readonly TimelineRow[]): ConfigSeries[] {
  const changes = timeline.filter((row): row is ChangeRow => row.type === 'change');
  const single = grouped(changes, (row) => [row.clusterId, row.broker, row.resourceType, row.resourceName, row.key]);
  const alike = grouped(single, (steps) =>
    steps.map((step) => [step.key, step.from.value, step.to.value, causesOf(step).map(({ packet }) => packet)]),
  );
  const series = alike.map((group): ConfigSeries => ({ key: group[0][0].key, steps: group[0], resources: group.map(([first]) => first) }));
  return series.sort((one, other) => directness(other) - directness(one));
}

function directness({ steps }: ConfigSeries): number {
  return steps.some(({ by }) => by.length > 0) ? 1 : 0;
}
