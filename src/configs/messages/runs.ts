import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import { hasChanged } from '../../protocol/schema/config-verdicts.ts';
import { compareTimes } from '../../request/instants.ts';
import type { ConfigEntry, ConfigSet } from './config-set.ts';
import { isSameEntry } from './config-set.ts';
import type { ResourceDescription } from './facts.ts';

/** The first or the last response of a description. */
export interface Observation {
  readonly description: ResourceDescription;
  readonly at: PacketPosition;
  readonly isLast: boolean;
}

/** A time during which responses agreed on a config's value and source. */
export interface ResponseRun {
  entry: ConfigEntry;
  readonly first: PacketPosition;
  last: PacketPosition;
  readonly observations: Observation[];
}

/** In order of time. */
export function observationsOf(descriptions: readonly ResourceDescription[]): Observation[] {
  const observations: Observation[] = [];
  for (const description of descriptions) {
    const { first, last } = description;
    observations.push({ description, at: first, isLast: false });
    if (last !== first) observations.push({ description, at: last, isLast: true });
  }
  return observations.sort((one, other) => compareTimes(one.at, other.at));
}

/** The keys that have more than one value or source. */
export function varyingKeys(sets: readonly ConfigSet[]): Set<string> {
  const varying = new Set<string>();
  if (sets.every((set) => set === sets[0])) return varying;
  const [base, ...others] = new Set(sets);
  const beyondBase = new Map<string, ConfigEntry>();
  for (const { entries } of others) {
    for (const entry of entries) {
      const known = base?.get(entry.key) ?? beyondBase.get(entry.key);
      if (known === undefined) beyondBase.set(entry.key, entry);
      else if (!isSameEntry(known, entry)) varying.add(entry.key);
    }
  }
  return varying;
}

/** Selects the entries of the wanted keys. DescribeConfigs v0 has no sources, and is ignored. */
export function entriesWithSource(isWanted: (key: string) => boolean): (description: ResourceDescription) => ConfigEntry[] {
  return ({ configs }) => configs.entries.filter(({ key, source }) => source !== null && isWanted(key));
}

/** By key, the runs of the entries that `entriesOf` selects. `splits` can end a run even though the value is the same. */
export function runsOf(
  descriptions: readonly ResourceDescription[],
  entriesOf: (description: ResourceDescription) => readonly ConfigEntry[],
  splits: (run: ResponseRun, observation: Observation) => boolean = () => false,
): Map<string, ResponseRun[]> {
  const all = new Map<string, ResponseRun[]>();
  for (const observation of observationsOf(descriptions)) {
    for (const entry of entriesOf(observation.description)) {
      const runs = all.get(entry.key);
      const run = runs?.at(-1);
      const isMasked = (entry.isMasked || run?.entry.isMasked) && entry.source === run?.entry.source;
      if (entry.isMasked && entry.value === null && !isMasked) continue;
      if (run !== undefined && (isMasked || !hasChanged(run.entry, entry)) && !splits(run, observation)) {
        if (run.entry.isMasked && entry.value !== null) run.entry = entry;
        run.last = observation.at;
        run.observations.push(observation);
      } else if (runs === undefined)
        all.set(entry.key, [{ entry, first: observation.at, last: observation.at, observations: [observation] }]);
      else runs.push({ entry, first: observation.at, last: observation.at, observations: [observation] });
    }
  }
  return all;
}
