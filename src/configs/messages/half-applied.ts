// Finds the entries that a broker built while it applied a change (semantics/half-applied.ts). The synonyms may show that. Most clients ask
// for none, and then a write or the broker's other responses must show it.

import { groupBy } from '../../base/collections.ts';
import type { Resource } from '../../protocol/decode/resources.ts';
import { isSameOrNull, isSameValue } from '../../protocol/schema/config-verdicts.ts';
import { BROKER, STATIC_BROKER_CONFIG } from '../../protocol/schema/enums.ts';
import { countUntil, elapsed, isAfter, spanOf } from '../../request/instants.ts';
import type { Server } from '../../request/server.ts';
import { PROPAGATION_MILLIS } from '../../request/timings.ts';
import { type DescribedConfig, fitsSource, mayBeHalfApplied } from '../semantics/half-applied.ts';
import { fallbackKeys } from '../semantics/synonyms.ts';
import {
  afterEdit,
  isClusterDefault,
  isPlaceholder,
  isSetOnBrokers,
  isStaticOrDefault,
  ownSource,
  UNKNOWN,
  UNSET,
} from '../semantics/values.ts';
import { type ConfigEntry, type ConfigSet, isSameEntry } from './config-set.ts';
import { type ConfigResource, type ConfigWrite, MAX_LAG_MILLIS, MAX_SEARCHED_ITEMS, type ResourceDescription } from './facts.ts';
import { type ResponseRun, runsOf } from './runs.ts';
import type { ConfigServers } from './servers.ts';
import { editOf, mayBeApplied } from './writes.ts';

/** The responses that waited for one change leave together, in any order. This much time between them allows for a busy broker. */
const MAX_REORDERING_MILLIS = 1000;

/** One server's descriptions of a broker, or of all resources of another type, since those inherit the same values. */
interface Reporter {
  /** One of the described resources. */
  readonly resource: Resource;
  readonly server: Server;
  readonly descriptions: readonly ResourceDescription[];
}

/** A value that a request wrote; null if it isn't known. */
interface WrittenValue extends Pick<ConfigWrite, 'sentAt'> {
  readonly value: string | null;
}

/** Replaces each half-applied entry by the one that the broker reported before it, as if the broker only lagged. */
export function correctHalfApplied(resources: readonly ConfigResource[], servers: ConfigServers): void {
  const brokers = resources.filter(({ type }) => type === BROKER);

  for (const reporter of reportersIn(resources)) {
    const writesBefore = (run: ResponseRun) => writesToSource(run, reporter, brokers, servers);
    for (const runs of runsOfBrokerLevels(reporter))
      for (const [index, run] of runs.entries())
        if (isHalfAppliedRun(runs, index, writesBefore)) replaceEntry(run, (runs[index - 1] as ResponseRun).entry);
  }
}

/** Whether a run has the value from before a change, while the capture shows that its source has another one. */
function isHalfAppliedRun(runs: readonly ResponseRun[], index: number, writesBefore: (run: ResponseRun) => WrittenValue[]): boolean {
  const run = runs[index] as ResponseRun;
  const before = runBeforeChange(runs, index);
  if (before === undefined || !isBrief(run)) return false;

  const fits = fitsSource(describedConfig(before.entry), describedConfig(run.entry));
  if (fits !== null) return !fits;

  const { key, value } = run.entry;
  const writtenValues = writesBefore(run).map((written) => written.value);
  if (writtenValues.some((written) => isSameValue(key, written, value))) return false;
  if (writtenValues.length > 0 && !writtenValues.includes(null)) return true;

  // Two changes without a captured request would look the same. They are then reported as one, from the first value to the last.
  const otherRun = otherRunOfSource(runs, index);
  if (otherRun === undefined || isSameOrNull(key, otherRun.entry.value, value)) return false;
  return !writesBefore(otherRun).some(({ sentAt }) => isAfter(sentAt, run.first));
}

function reportersIn(resources: readonly ConfigResource[]): Reporter[] {
  const inheriting = resources.filter((resource) => !isClusterDefault(resource));
  const groups = groupBy(inheriting, ({ type, name }) => (type === BROKER ? name : type));

  return [...groups.values()].flatMap((alike) => {
    const allDescriptions = alike.flatMap(({ descriptions }) => descriptions);
    const byServer = groupBy(allDescriptions, ({ server }) => server);
    return Array.from(byServer, ([server, descriptions]) => ({ resource: alike[0], server, descriptions }));
  });
}

/** For each key that had both a dynamic value of the brokers and another one, the runs of its values, without a topic's own. */
function runsOfBrokerLevels({ resource, descriptions }: Reporter): Iterable<ResponseRun[]> {
  const isOfBrokers = ({ source }: ConfigEntry) => source !== null && (resource.type === BROKER || source !== ownSource(resource));
  const entries = new Set<ConfigEntry>();
  for (const set of new Set(descriptions.map(({ configs }) => configs))) for (const entry of set.entries) entries.add(entry);

  const keys = [...groupBy(entries.values().filter(isOfBrokers), ({ key }) => key)]
    .filter(([, ofKey]) => ofKey.some(isSetOnBrokers) && ofKey.some((entry) => !isSameEntry(entry, ofKey[0])))
    .map(([key]) => key);
  if (keys.length === 0) return [];

  return runsOf(descriptions, ({ configs }) => keys.flatMap((key) => configs.get(key) ?? []).filter(isOfBrokers)).values();
}

/** The run with the value from before the change. A response with the new value may have overtaken a half-applied one. */
function runBeforeChange(runs: readonly ResponseRun[], index: number): ResponseRun | undefined {
  const run = runs[index] as ResponseRun;
  const isOvertaken = elapsed(runs[index - 1]?.first ?? null, run.first) <= MAX_REORDERING_MILLIS;
  const candidates = runs.slice(Math.max(0, index - (isOvertaken ? 2 : 1)), index);
  return candidates.findLast(({ entry }) => mayBeHalfApplied(describedConfig(entry), describedConfig(run.entry)));
}

/** An entry that lasts is not half applied: the broker has stored a value that it can't use. */
function isBrief({ observations }: ResponseRun): boolean {
  const { first, last } = spanOf(observations.map(({ description }) => description));
  return elapsed(first, last) < PROPAGATION_MILLIS;
}

/** The requests shortly before a run that set the level which it names as its source. */
function writesToSource(
  { entry, first }: ResponseRun,
  { resource, server }: Reporter,
  brokers: readonly ConfigResource[],
  servers: ConfigServers,
): WrittenValue[] {
  const [key = entry.key] = fallbackKeys(resource.type, entry.key);
  const { id, nodeId } = servers.of(server);
  // Without Metadata, the node id is unknown. But clients send a broker's own configs to that broker (`KafkaAdminClient.nodeFor`).
  const appliesToServer = (write: ConfigWrite) =>
    servers.clusterKeyOf(write.server) === servers.clusterKeyOf(server) &&
    (isClusterDefault(write.resource) || (nodeId === null ? servers.of(write.server).id === id : write.resource.name === String(nodeId)));

  return brokers
    .filter((broker) => ownSource(broker) === entry.source)
    .flatMap(({ writes }) => {
      const count = countUntil(writes, first, ({ sentAt }) => sentAt);
      return writes.slice(Math.max(0, count - MAX_SEARCHED_ITEMS), count);
    })
    .filter((write) => mayBeApplied(write) && elapsed(write.sentAt, first) <= MAX_LAG_MILLIS && appliesToServer(write))
    .flatMap((write) => {
      const edit = editOf(write, key);
      const { isSet, value } = edit === null ? UNSET : afterEdit(write.resource, edit, UNKNOWN);
      if (!isSet) return [];
      return { sentAt: write.sentAt, value: isPlaceholder(value) ? null : value };
    });
}

/** The run that soon follows with the same source. The broker's file and the defaults hardly change, so an earlier run shows them too. */
function otherRunOfSource(runs: readonly ResponseRun[], index: number): ResponseRun | undefined {
  const run = runs[index] as ResponseRun;
  const hasSameSource = ({ entry }: ResponseRun) => entry.source === run.entry.source;

  const next = runs[index + 1];
  if (next !== undefined && hasSameSource(next) && elapsed(run.last, next.first) <= MAX_LAG_MILLIS) return next;
  return isStaticOrDefault(run.entry) ? runs.slice(Math.max(0, index - MAX_SEARCHED_ITEMS), index).findLast(hasSameSource) : undefined;
}

function replaceEntry({ entry: { key }, observations }: ResponseRun, previous: ConfigEntry): void {
  // While `log.retention.ms` was set, it also masked the value of `log.retention.hours`.
  const otherUnits = isSetOnBrokers(previous) ? fallbackKeys(BROKER, key) : [];
  const corrected = (entry: ConfigEntry): ConfigEntry => {
    if (entry.key === key) return { ...previous, isHalfApplied: true };
    const isMasked = otherUnits.includes(entry.key) && entry.source === STATIC_BROKER_CONFIG && entry.fallbacks === null;
    return isMasked ? { ...entry, value: null, isMasked } : entry;
  };

  const correctedSets = new Map<ConfigSet, ConfigSet>();
  for (const description of new Set(observations.map(({ description }) => description)))
    description.configs = correctedSets.getOrInsertComputed(description.configs, (set) => set.map(corrected));
}

function describedConfig(entry: ConfigEntry): DescribedConfig {
  return { ...entry, synonyms: entry.fallbacks ?? [] };
}
