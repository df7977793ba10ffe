import { getOrCreate, groupByFields, type NonEmpty, sumOf } from '../../base/collections.ts';
import type { ConfigResource, LogRecord, ResourceDescription } from '../../configs/facts.ts';
import type { ConfigHistory } from '../../configs/history.ts';
import { changingKeys } from '../../configs/replay.ts';
import { isSecretEntry } from '../../configs/secret-classifier.ts';
import type { ResponseRun } from '../../configs/series.ts';
import { inLogOrder } from '../../configs/updates.ts';
import { reported } from '../../configs/values.ts';
import { allDescriptions } from '../../configs/writes.ts';
import { type ChangeRow, METADATA_LOG, type SourcedValue, type ValueRow } from '../../contract/rows.ts';
import { isoTime } from '../../contract/time.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import { isDefaultConfig } from '../../protocol/schema/config-verdicts.ts';
import { compareTimes } from '../../request/instants.ts';
import type { Model } from '../model/model.ts';
import type { Scope } from '../scope/scope.ts';
import { authorOf, type ConfigOptions, causeMembers, resourceMembers, sourcedValue } from './config-members.ts';
import { type CausedRun, describedRuns, loggedRuns } from './value-runs.ts';

// The rows of `timeline` on what each broker reported. A run is a period in which a config kept the same value and source. Each run gets a
// `value` row, and a `change` row comes between two runs.

export interface TimelineOptions extends ConfigOptions {
  /** Leaves out the configs for which a broker reported only one value. */
  readonly onlyChanges: boolean;
}

/**
 * Trades memory for time. Keeping the runs of every {@link View} would take too much memory, so they are normally computed again for each
 * packet at which one of them starts. A view with more such packets than this keeps its runs instead.
 */
const MAX_UNCACHED_STARTS = 3;
/** From the start of a millisecond to its last microsecond. */
const REST_OF_MILLISECOND_NANOS = 999_000;

/** The configs of one resource as reported by one broker, or by the metadata log. */
type View =
  | { readonly kind: 'broker'; readonly resource: ConfigResource; readonly descriptions: NonEmpty<ResourceDescription> }
  | { readonly kind: 'log'; readonly resource: ConfigResource; readonly records: NonEmpty<LogRecord> };

/** A run that matches the filter. */
interface SelectedRun {
  readonly wholeRun: CausedRun;
  /** The part of the run in the responses that match the filter. */
  readonly selectedPart: ResponseRun;
  /** Null for the first selected run of a config, which gets no `change` row. */
  readonly previousRun: ResponseRun | null;
}

/** By the first packet of the selected part. */
type RunsByStart = Map<PacketPosition, SelectedRun[]>;

/**
 * The `value` and `change` rows, grouped by the packet that first showed them, in order of time. The rows are generated on demand, because
 * 50,000 topics have 1.6 million of them.
 */
export function* brokerRows(
  { configs }: Model,
  options: TimelineOptions,
): Generator<{ readonly at: PacketPosition; readonly rows: Iterable<ValueRow | ChangeRow> }> {
  const { history } = configs;
  // The first pass finds and sorts the packets at which runs start. The second pass builds the rows of one packet at a time.
  const starts: { at: PacketPosition; view: View; cachedRuns: RunsByStart | null }[] = [];
  for (const resource of configs.resources()) {
    for (const view of viewsOf(resource, history, options)) {
      const runsByStart = selectRuns(view, history, options);
      const cachedRuns = runsByStart.size > MAX_UNCACHED_STARTS ? runsByStart : null;
      for (const at of runsByStart.keys()) starts.push({ at, view, cachedRuns });
    }
  }
  starts.sort((one, other) => compareTimes(one.at, other.at));

  for (const { at, view, cachedRuns } of starts) {
    const runsByStart = cachedRuns ?? selectRuns(view, history, options);
    const runs = runsByStart.get(at) ?? [];
    yield { at, rows: runs.flatMap((run) => rowsOf(view, run, history, options)) };
  }
}

function* viewsOf(resource: ConfigResource, history: ConfigHistory, { scope, onlyChanges }: TimelineOptions): Generator<View> {
  if (!scope.selectsResource(resource)) return;
  if (onlyChanges && changingKeys(resource).size === 0) return;

  // With `--key`, the configs in CreateTopics responses count too.
  const responses = scope.filter?.options.key === undefined ? resource.descriptions : allDescriptions(resource);
  for (const descriptions of groupByFields(responses, ({ server }) => history.servers.of(server).id))
    yield { kind: 'broker', resource, descriptions };
  for (const records of groupByFields(inLogOrder(resource.records), ({ log }) => log.clusterId)) yield { kind: 'log', resource, records };
}

function selectRuns(view: View, history: ConfigHistory, { scope, onlyChanges, onlySet }: TimelineOptions): RunsByStart {
  const { resource } = view;
  const allowedKeys = onlyChanges ? changingKeys(resource) : null;
  const isWanted = (key: string) => (allowedKeys === null || allowedKeys.has(key)) && scope.selectsKey(key);
  const runsByKey =
    view.kind === 'log' ? loggedRuns(resource, view.records, history) : describedRuns(resource, view.descriptions, history, isWanted);

  const runsByStart: RunsByStart = new Map();
  for (const [key, runs] of runsByKey) {
    if (!isWanted(key)) continue;

    const selectedRuns = runsMatchingFilter(runs, scope);
    if (onlyChanges && selectedRuns.length < 2) continue;
    if (onlySet && selectedRuns.every(({ wholeRun }) => isDefaultConfig(resource.type, wholeRun.entry))) continue;

    for (const run of selectedRuns) getOrCreate(runsByStart, run.selectedPart.first, () => []).push(run);
  }
  return runsByStart;
}

function runsMatchingFilter(runs: readonly CausedRun[], scope: Scope): SelectedRun[] {
  const selectedRuns: SelectedRun[] = [];
  let previousRun: ResponseRun | null = null;
  for (const wholeRun of runs) {
    const selectedPart = partMatchingFilter(wholeRun, scope);
    if (selectedPart !== null) selectedRuns.push({ wholeRun, selectedPart, previousRun });
    // The first selected run has no predecessor. A later one is compared with the run right before it, even if the filter omits that run.
    if (selectedRuns.length > 0) previousRun = wholeRun;
  }
  return selectedRuns;
}

/** Null if no matching response had the value. */
function partMatchingFilter(run: ResponseRun, scope: Scope): ResponseRun | null {
  if (scope.exchangeFilter === null) return run;
  // A run without responses comes from a request or from the metadata log, and is matched by its time.
  if (run.observations.length === 0) return scope.isBeforeWindowEnd(run.first) ? run : null;

  const observations = run.observations.filter(({ at }) => scope.selectsPacket(at));
  const first = observations[0];
  const last = observations.at(-1);
  return first && last ? { entry: run.entry, first: first.at, last: last.at, observations } : null;
}

/** The `value` row of a run, after the `change` row that leads to it. */
function rowsOf(view: View, run: SelectedRun, history: ConfigHistory, options: ConfigOptions): (ValueRow | ChangeRow)[] {
  const { resource } = view;
  const { wholeRun, previousRun } = run;
  const { entry } = wholeRun;
  const value = valueRow(view, run, history, options);
  if (previousRun === null) return [value];

  const { server } = view.kind === 'log' ? view.records[0].log : view.descriptions[0];
  const notBefore = previousRun.last;
  const notAfter = view.kind === 'log' ? endOfMillisecond(wholeRun.first) : wholeRun.first;

  // `by` lists the requests that caused the change. A run from the metadata log already has it; for other runs the history is searched.
  const causes = wholeRun.by
    ? { by: wholeRun.by, inherited: [] }
    : history.causesOf(resource, entry.key, { server, to: reported(resource, entry.value, entry.source), notBefore, notAfter });
  const requests = causeMembers(causes, entry.isSensitive, options);

  const change: ChangeRow = {
    type: 'change',
    ...identityMembers(view, entry.key, history),
    from: valueMembers(resource, previousRun, options),
    to: valueMembers(resource, wholeRun, options),
    notBefore: isoTime(notBefore),
    notAfter: isoTime(notAfter),
    ...requests,
    ...authorOf(requests),
  };
  return [change, value];
}

function valueRow(view: View, { selectedPart: run, previousRun }: SelectedRun, history: ConfigHistory, options: ConfigOptions): ValueRow {
  // A run that a log record began is dated to the end of the record's millisecond. That applies to every run from the metadata log, except
  // a first run without a value, which is a placeholder for the time before the first record.
  const beginsWithLogRecord = view.kind === 'log' && (previousRun !== null || run.entry.value !== null);
  const first = beginsWithLogRecord ? endOfMillisecond(run.first) : run.first;
  // If the run is a single instant, its end moves with its start, so that it doesn't end before it begins.
  const last = run.last === run.first ? first : run.last;
  const firstCapture = options.packets.captureOf(first);
  const lastCapture = options.packets.captureOf(last);
  const responseCounts = countResponsesByClient(run);

  return {
    type: 'value',
    ...identityMembers(view, run.entry.key, history),
    ...valueMembers(view.resource, run, options),
    isSensitive: isSecretEntry(run.entry),
    firstSeen: isoTime(first),
    firstPacket: first.number,
    lastSeen: isoTime(last),
    lastPacket: last.number,
    observations: view.kind === 'log' ? 1 : sumOf(responseCounts, ([, count]) => count),
    clients: Object.fromEntries(responseCounts),
    ...(firstCapture === null || lastCapture === null ? {} : { firstCapture, lastCapture }),
  };
}

/** The latest time at which a record of the metadata log can have been written, since its timestamp is in whole milliseconds. */
function endOfMillisecond(at: PacketPosition): PacketPosition {
  return { ...at, nanos: at.nanos + REST_OF_MILLISECOND_NANOS };
}

function identityMembers(view: View, key: string, { servers }: ConfigHistory) {
  const { name, clusterId } =
    view.kind === 'log' ? { name: METADATA_LOG, clusterId: view.records[0].log.clusterId } : servers.of(view.descriptions[0].server);
  return { broker: name, ...resourceMembers(view.resource), key, ...(clusterId === null ? {} : { clusterId }) };
}

function valueMembers(resource: ConfigResource, { entry }: ResponseRun, { showSecrets }: ConfigOptions): SourcedValue {
  const isHidden = isSecretEntry(entry) && !showSecrets;
  return sourcedValue(resource.type, entry, isHidden) as SourcedValue;
}

/**
 * How many responses of a run each client got.
 *
 * Equal responses are stored as one description, which has the `count` of its first client and the counts of the `otherClients`. Only its
 * first and last responses have a time, and each of the two is an observation. They fall into different runs if another listener of the
 * broker reported a different value in between, so the count is divided: of 10 responses, the last observation stands for 1, and the first
 * observation for the other 9.
 */
function countResponsesByClient({ observations }: ResponseRun): [clientId: string, count: number][] {
  const counts = new Map<string, number>();
  const add = (clientId: string | null, count: number) => {
    const name = clientId ?? '(null)';
    counts.set(name, (counts.get(name) ?? 0) + count);
  };

  for (const { description, isLast } of observations) {
    const { clientId, count, otherClients, first, last } = description;
    if (isLast) {
      add(clientId, 1);
      continue;
    }
    const isLastCountedApart = first !== last;
    add(clientId, isLastCountedApart ? count - 1 : count);
    for (const [otherId, otherCount] of otherClients ?? []) add(otherId, otherCount);
  }
  return [...counts].filter(([, count]) => count > 0);
}
