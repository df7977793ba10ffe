import { BROKER } from '../../protocol/schema/enums.ts';
import type { ConfigResource, ResourceDescription } from '../messages/facts.ts';
import { varyingKeys } from '../messages/runs.ts';
import { replacesAll } from '../messages/writes.ts';
import { isClusterDefault, isSetOnBrokers, ownSource } from '../semantics/values.ts';

/** The keys that may have changed. For most topics there is none. */
export function changingKeys(resource: ConfigResource): Set<string> {
  const { descriptions, writes, records } = resource;
  const sets = [...descriptions.map(({ configs }) => configs), ...writes.flatMap(({ createdConfigs }) => createdConfigs ?? [])];
  const keys = varyingKeys(sets);
  for (const { edits } of writes) for (const { key } of edits) keys.add(key);
  for (const { key } of records) if (key !== null) keys.add(key);
  if (isClusterDefault(resource) || writes.some(replacesAll))
    for (const { entries } of new Set(sets)) for (const { key, source } of entries) if (source === ownSource(resource)) keys.add(key);
  if (resource.type === BROKER) for (const key of sometimesListed(descriptions)) keys.add(key);
  return keys;
}

/** The keys with a dynamic value that some of a broker's descriptions lack, although they were asked for. */
function sometimesListed(descriptions: readonly ResourceDescription[]): string[] {
  const complete = new Set(descriptions.flatMap(({ configs, isComplete }) => (isComplete ? configs : [])));
  const absent = new Set(descriptions.flatMap(({ absentKeys }) => absentKeys));
  const counts = new Map<string, number>();
  const dynamic = new Set<string>();
  for (const set of new Set(descriptions.map(({ configs }) => configs))) {
    for (const entry of set.entries) {
      const { key } = entry;
      if (complete.has(set)) counts.set(key, (counts.get(key) ?? 0) + 1);
      if (isSetOnBrokers(entry)) dynamic.add(key);
    }
  }
  return [...dynamic].filter((key) => absent.has(key) || (counts.get(key) ?? 0) !== complete.size);
}
