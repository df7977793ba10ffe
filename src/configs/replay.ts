import { compareTimes } from '../origin/instants.ts';
import type { Server } from '../origin/server.ts';
import type { PacketPosition } from '../pipeline/capture/packet.ts';
import { BROKER } from '../protocol/schema/enums.ts';
import type { ConfigSet } from './config-set.ts';
import type { ConfigResource, ConfigWrite, LogRecord, ResourceDescription } from './facts.ts';
import { type Level, NO_VALUE } from './level.ts';
import { LevelHistory, type Report } from './level-history.ts';
import { type Observation, observationsOf, varyingKeys } from './series.ts';
import type { ConfigServers } from './servers.ts';
import { isClusterDefault, isSetOnBrokers, ownSource, reported, UNSET } from './values.ts';
import { isAccepted, isCreation, leftOut, mayBeApplied, replacesAll } from './writes.ts';

/** One key of one resource. */
export interface ReplayedKey {
  /** The resource's own level. */
  readonly level: Level;
  /** The values in effect as responses had them, in order of time. */
  readonly reports: readonly Report[];
  readonly isSensitive: boolean;
}

/**
 * Derives the levels of some keys of one resource in one cluster. `inferred` gives what the responses for other resources show of such a
 * level.
 */
export function replay(
  resource: ConfigResource,
  keys: ReadonlySet<string>,
  servers: ConfigServers,
  inferred: (key: string) => readonly Report[] = () => [],
): Map<string, ReplayedKey> {
  if (keys.size === 0) return new Map();
  const replayer = new Replayer(resource, keys, servers);
  const events = [
    ...resource.writes.map((write) => ({ at: write.first, play: () => replayer.written(write) })),
    ...inLogOrder(resource.records).map((record) => ({ at: capturedAt(record), play: () => replayer.logged(record) })),
    ...observationsOf(resource.descriptions).map((observation) => ({ at: observation.at, play: () => replayer.described(observation) })),
    ...[...keys].flatMap((key) => inferred(key).map((report) => ({ at: report.at, play: () => replayer.inferred(key, report) }))),
  ];
  for (const { play } of events.sort((one, other) => compareTimes(one.at, other.at))) play();
  return replayer.finish();
}

/** Sorted by offset, with the records of snapshots first. */
export function inLogOrder(records: readonly LogRecord[]): LogRecord[] {
  return records.toSorted((one, other) => (one.offset ?? -1) - (other.offset ?? -1));
}

/** The keys that may have changed. For most topics there is none. */
export function changingKeys(resource: ConfigResource): Set<string> {
  const { descriptions, writes, records } = resource;
  const sets = [...descriptions.map(({ configs }) => configs), ...writes.flatMap(({ created }) => created ?? [])];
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

/** When a record was written, by the capture's clock. Its timestamp is rounded down to a millisecond. */
function capturedAt({ at, log }: LogRecord): PacketPosition {
  const millis = at.nanos / 1e6 + log.skewMillis + 1;
  return { ...at, seconds: at.seconds + Math.floor(millis / 1000), nanos: Math.round((millis - Math.floor(millis / 1000) * 1000) * 1e6) };
}

interface KeyState {
  readonly history: LevelHistory;
  readonly reports: Report[];
  isSensitive: boolean;
  /** How many complete descriptions had begun at its last fact. */
  listings: number;
}

/** Passes each fact to the histories of the keys that it affects, including keys that it doesn't name. */
class Replayer {
  readonly #resource: ConfigResource;
  readonly #keys: ReadonlySet<string>;
  readonly #servers: ConfigServers;
  readonly #states = new Map<string, KeyState>();
  /** Keys that may have an override now. */
  readonly #overridden = new Set<string>();
  /** Keys that were written or shown since the last complete description. */
  readonly #mentioned = new Set<string>();
  /** The last complete description from each server. */
  readonly #listed = new Map<Server, ConfigSet>();
  /** How many complete descriptions of a broker have begun, and how many have ended. */
  readonly #listings = { begun: 0, ended: 0 };
  /** For keys that haven't appeared yet: the last request that replaced all keys, and the last description of all keys, in order of time. */
  readonly #omissions = new Map<'request' | 'description', (state: KeyState, key: string) => void>();

  constructor(resource: ConfigResource, keys: ReadonlySet<string>, servers: ConfigServers) {
    this.#resource = resource;
    this.#keys = keys;
    this.#servers = servers;
  }

  finish(): Map<string, ReplayedKey> {
    for (const key of this.#keys) this.#update(key, () => {});
    return new Map(
      Array.from(this.#states, ([key, { history, reports, isSensitive }]) => [key, { level: history.finish(), reports, isSensitive }]),
    );
  }

  written(write: ConfigWrite): void {
    if (!mayBeApplied(write)) return;
    const { edits, created, server, last: at } = write;
    const named = new Set(edits.map(({ key }) => key));
    const others = replacesAll(write) ? [...this.#overridden].filter((key) => !named.has(key)) : [];
    for (const edit of [...edits, ...others.map(leftOut)]) {
      this.#mentioned.add(edit.key);
      this.#update(edit.key, ({ history }) =>
        isAccepted(write) ? history.accepted({ write, edit }) : history.mayHaveChanged({ write, edit }),
      );
    }
    if (!replacesAll(write) || !isAccepted(write)) return;
    this.#omitted('request', ({ history }, key) =>
      history.cleared({ state: UNSET, server, at }, isCreation(write) ? null : { write, edit: leftOut(key) }),
    );
    for (const { key, value, source } of created?.entries ?? [])
      this.#update(key, ({ reports }) =>
        reports.push({ state: reported(this.#resource, value, source), server, at, isOfController: true }),
      );
  }

  logged(record: LogRecord): void {
    if (record.key !== null) this.#update(record.key, ({ history }) => history.logged(record, capturedAt(record)));
  }

  inferred(key: string, report: Report): void {
    this.#mentioned.add(key);
    this.#update(key, ({ history }) => history.described(report));
  }

  described({ description: { configs, server, isComplete, absentKeys }, at }: Observation): void {
    const isListing = isComplete && this.#resource.type === BROKER;
    if (isListing) this.#listings.begun++;
    const entries = this.#keys.size < configs.entries.length ? [...this.#keys].flatMap((key) => configs.get(key) ?? []) : configs.entries;
    for (const entry of entries) {
      this.#update(entry.key, (state) => {
        const value = reported(this.#resource, configs.effectiveValue(this.#resource, entry), entry.source);
        this.#mentioned.add(entry.key);
        state.isSensitive ||= entry.isSensitive;
        state.history.described({ state: value.isSet === false ? UNSET : value, server, at });
        state.reports.push({ state: value, server, at });
      });
    }
    // Brokers list cluster-wide defaults, replication throttles and the keys of listeners and plugins only while they are set.
    const absent = ({ history, reports }: KeyState) => {
      if (history.described({ state: UNSET, server, at, isAbsent: !isClusterDefault(this.#resource) }))
        reports.push({ state: { ...NO_VALUE, isSet: false }, server, at, isAbsent: true });
    };
    for (const key of absentKeys) this.#update(key, absent);
    if (!isListing) return;
    const listed = this.#listed.get(server)?.entries.map(({ key }) => key) ?? [];
    for (const key of new Set([...this.#overridden, ...this.#mentioned, ...listed])) if (!configs.get(key)) this.#update(key, absent);
    this.#mentioned.clear();
    this.#listed.set(server, configs);
    this.#omitted('description', absent);
    this.#listings.ended++;
  }

  #omitted(kind: 'request' | 'description', apply: (state: KeyState, key: string) => void): void {
    this.#omissions.delete(kind);
    this.#omissions.set(kind, apply);
  }

  #update(key: string, update: (state: KeyState) => void): void {
    if (!this.#keys.has(key)) return;
    let state = this.#states.get(key);
    if (state === undefined) {
      state = {
        history: new LevelHistory(this.#resource, key, ownSource(this.#resource) ?? 0, this.#servers),
        reports: [],
        isSensitive: false,
        listings: 0,
      };
      this.#states.set(key, state);
      for (const apply of this.#omissions.values()) apply(state, key);
    } else if (state.listings < this.#listings.ended) this.#omissions.get('description')?.(state, key);
    state.listings = this.#listings.begun;
    update(state);
    if (state.history.state.isSet) this.#overridden.add(key);
    else this.#overridden.delete(key);
  }
}
