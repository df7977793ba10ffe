import type { ChangeRow, HistoryRow, ResourceMembers } from '../../../src/contract/rows.ts';
import { EMPTY_CLUSTER, effectiveValue, entryOf, exists, NO_VALUE, type SourcedValue, valueAt, writtenConfigs } from './cluster.ts';
import { Evidence } from './evidence.ts';
import {
  ALL_BROKERS,
  BROKERS,
  type BrokerId,
  brokersOf,
  CONFIGS,
  type Config,
  keysOf,
  levelsOf,
  ownLevel,
  RESOURCES,
  RETENTION_HOURS,
  RETENTION_MS,
  Source,
  settingOf,
} from './keys.ts';
import type { ListEntry, Output } from './output.ts';
import { range, type Truth, valueText } from './truth.ts';
import { FIRST_SECOND } from './wire.ts';

export interface Fault {
  readonly kind: string;
  readonly details: string;
}

/** A value as a row gives it. Null members are unknown. */
interface Claim {
  readonly value?: string | null;
  readonly source: number | null;
  readonly isSet?: boolean | null;
}

/** Two successive captured responses of one broker that differ in a config. */
interface ShownChange {
  readonly config: Config;
  readonly broker: BrokerId;
  readonly earlier: number;
  readonly later: number;
  readonly from: SourcedValue;
  readonly to: SourcedValue;
}

/** Compares the output with what really happened. Where the two brokers differ and a row names none, either one's value is right. */
export function faultsOf(truth: Truth, output: Output): Fault[] {
  return new Checker(truth, output).faults();
}

/** Whether the output only says less than the capture shows. */
export const isOmission = ({ kind }: Fault): boolean => /missed|is known|no author/.test(kind);

class Checker {
  readonly #truth: Truth;
  readonly #evidence: Evidence;
  readonly #output: Output;

  constructor(truth: Truth, output: Output) {
    this.#truth = truth;
    this.#evidence = new Evidence(truth);
    this.#output = output;
  }

  faults(): Fault[] {
    const { history, changes, list } = this.#output;
    const shown = CONFIGS.flatMap((config) => brokersOf(config.resource).flatMap((broker) => this.#shownChanges(config, broker)));
    return [
      ...[...history, ...changes].flatMap((row) => fault(row.type, this.#rowProblem(row), this.#rowText(row))),
      ...range(0, this.#truth.end - 1).flatMap((step) => this.#missedWrites(step)),
      ...shown.flatMap((change) => this.#missedChange(change)),
      ...list.entries.flatMap((entry) => fault('closing list', this.#isTrueEntry(entry) ? null : 'invented change', entry.text)),
      ...CONFIGS.flatMap((config) => this.#lastValueFaults(config)),
    ];
  }

  #rowProblem(row: HistoryRow | ChangeRow): string | null {
    const config = configOf(row);
    if (!isSimulated(config) || config.key === RETENTION_HOURS) return 'invented change';
    const causes = [...row.by, ...row.inherited].map(({ clientId }) => this.#stepOfClient(clientId));
    if (causes.some((step) => step < 0 || this.#truth.appliedWrite(step) === null)) return 'wrong author';
    const [first, last] = this.#spanOf(row);
    const isWrite = row.type === 'history' && row.by.length > 0 && first === last;
    return isWrite ? this.#writeProblem(row, first) : this.#changeProblem(row);
  }

  /** Checks a row that tells the effect of one request on a config of its own resource. */
  #writeProblem(row: HistoryRow, step: number): string | null {
    const [truth, evidence, config] = [this.#truth, this.#evidence, configOf(row)];
    const level = ownLevel(config);
    if (row.clientId !== truth.step(step).clientId || !truth.writesLevel(step, level)) return 'wrong author';
    const brokers = brokersOfRow(row);
    const isCreation = truth.appliedWrite(step)?.api === 'CreateTopics';
    const [before, after] = [evidence.levelValues(step, level), evidence.levelValues(step + 1, level)];
    const mayRepeat = isCreation || before.some((old) => after.some((now) => sorted(old) === sorted(now)));
    const mayChange = isCreation || before.some((old) => after.some((now) => old !== now));
    if (row.effect === 'not-applied' && after.length === 1 && !evidence.isUndoneUnseen(step, level))
      return 'an applied write is called not applied';
    if (row.effect === 'none' && !mayRepeat) return 'a change is called no change';
    if (row.effect === 'changed' && !mayChange) return 'invented change';
    // A new topic has no old value. That of a deleted topic of this name is fair, and so is one that it would have inherited.
    const isOld = (broker: BrokerId) => (isCreation && row.from.isSet !== true) || this.#isCredible(row.from, step, config, broker);
    if (!brokers.some(isOld)) return 'wrong old value';
    if (!brokers.some((broker) => this.#isCredible(row.to, step + 1, config, broker))) return 'wrong new value';
    if (!isCreation && row.from.value === null && this.#isKnownEverywhere(step, config)) return 'the old value is known';
    if (row.to.value === null && this.#isKnownEverywhere(step + 1, config)) return 'the new value is known';
    const isEffectKnown = evidence.isLevelKnown(step, level) && evidence.isLevelKnown(step + 1, level);
    return !isCreation && row.effect === 'unknown' && isEffectKnown ? 'the effect is known' : null;
  }

  /** Checks a row about a change that responses show, or that a resource inherits. */
  #changeProblem(row: HistoryRow | ChangeRow): string | null {
    const [truth, evidence, config] = [this.#truth, this.#evidence, configOf(row)];
    const [first, last] = this.#spanOf(row);
    const [steps, states] = [range(first, last), range(first, last + 1)];
    const isInDoubt = (broker: BrokerId) =>
      steps.some((step) => truth.changesUnseen(step, config, broker)) ||
      states.some((state) => evidence.values(state, config, broker).length > 1);
    const changing = brokersOfRow(row).filter((broker) => isInDoubt(broker) || steps.some((step) => this.#changes(step, config, broker)));
    if (changing.length === 0) return 'invented change';
    const brokers = changing.filter((broker) => {
      const old = states.find((state) => this.#isCredible(row.from, state, config, broker));
      return old !== undefined && range(old + 1, last + 1).some((state) => this.#isCredible(row.to, state, config, broker));
    });
    if (brokers.length === 0) return 'wrong values';
    const causes = [...row.by, ...row.inherited];
    if (causes.length === 0) return brokers.some(isInDoubt) ? null : 'no author, though the capture has the write';
    const named = row.clientId === null ? causes : [row];
    // Missing writes may undo and repeat a write so soon that the read between them looks like that of a lagging broker.
    const seemsLate = (step: number) =>
      step ===
        range(0, first - 1).findLast((each) => truth.step(each).missing === 'nothing' && truth.writesLevel(each, ownLevel(config))) &&
      evidence.mayShowUnseenOldValue(first, ownLevel(config));
    const isAuthor = (step: number) =>
      (steps.includes(step) || seemsLate(step)) && brokers.some((broker) => this.#mayBeAuthor(step, row, broker));
    return named.some(({ clientId }) => isAuthor(this.#stepOfClient(clientId))) ? null : 'wrong author';
  }

  /** An author changes the value, or the level that gives the old or the new value even while that level is overridden. */
  #mayBeAuthor(step: number, row: HistoryRow | ChangeRow, broker: BrokerId): boolean {
    const [truth, config] = [this.#truth, configOf(row)];
    const levels = levelsOf(config, broker).filter(({ source }) => source === row.from.source || source === row.to.source);
    // If the capture doesn't show whether the deleted topic still had an override, the new topic's creator may have ended it.
    const mayEndOverride =
      truth.appliedWrite(step)?.api === 'CreateTopics' && this.#evidence.levelValues(step, ownLevel(config)).length > 1;
    return (
      this.#changes(step, config, broker) ||
      mayEndOverride ||
      levels.some((level) => {
        const written = valueAt(truth.state(step + 1), level);
        return truth.writesLevel(step, level) && this.#evidence.levelValues(step, level).some((old) => old !== written);
      })
    );
  }

  /** A captured write needs a row for each key that it changes. A key that it omits counts only if its old value is known. */
  #missedWrites(step: number): Fault[] {
    const truth = this.#truth;
    const [write, { missing, clientId }] = [truth.appliedWrite(step), truth.step(step)];
    if (write === null || missing !== 'nothing') return [];
    return writtenConfigs(write).flatMap((config) => {
      const level = ownLevel(config);
      const [old, now] = [step, step + 1].map((state) => sorted(valueAt(truth.state(state), level)));
      const isNamed = write.edits.some(({ key }) => key === config.key);
      const isNeeded = old !== now && (isNamed || (write.api === 'AlterConfigs' && this.#evidence.isLevelKnown(step, level)));
      const isReported = about(this.#output.history, config).some((row) => row.by.some((cause) => cause.clientId === clientId));
      return fault('history', isNeeded && !isReported ? 'missed write' : null, `${level.id}, step ${step}: ${old} → ${now}`);
    });
  }

  #shownChanges(config: Config, broker: BrokerId): ShownChange[] {
    const truth = this.#truth;
    // A half-applied response is of neither state.
    const isRead = (step: number) =>
      truth.step(step).broker === broker && !truth.step(step).isHalfApplied && truth.isReadInCapture(step, config);
    const reads = range(0, truth.end - 1).filter(isRead);
    return reads.slice(1).flatMap((later, index) => {
      const earlier = reads[index] as number;
      const [from, to] = [truth.value(truth.answeredFrom(earlier), config, broker), truth.value(truth.answeredFrom(later), config, broker)];
      return from.source === to.source && sorted(from.value) === sorted(to.value) ? [] : [{ config, broker, earlier, later, from, to }];
    });
  }

  #missedChange({ config, broker, earlier, later, from, to }: ShownChange): Fault[] {
    const [truth, { history, changes, list }] = [this.#truth, this.#output];
    const details = `${ownLevel(config).id} at broker ${broker}, steps ${earlier} to ${later}: ${valueText(from)} → ${valueText(to)}`;
    const overlaps = (row: HistoryRow | ChangeRow) => {
      const [first, last] = this.#spanOf(row);
      return first < later && last >= truth.answeredFrom(earlier) && last !== earlier;
    };
    // `change` rows compare two entries, so a key that only one response lists has none.
    const needsChangeRow = from.value !== null && to.value !== null;
    const hasChangeRow = about(changes, config).some((row) => row.broker === String(broker) && overlaps(row));
    // A row for both brokers may have the other one's value, which may change again before this broker is read.
    const statesOf = (row: HistoryRow) => {
      const [, last] = this.#spanOf(row);
      const isFinal =
        row.broker === null &&
        last < later &&
        !range(last, truth.answeredFrom(later) - 1).some((step) => this.#changes(step, config, broker));
      return [truth.answeredFrom(later), ...(isFinal ? [last] : [])];
    };
    const givesNewValue = (row: HistoryRow) =>
      brokersOfRow(row).some((each) => statesOf(row).some((state) => matches(row.to, truth.value(state, config, each), config))) ||
      (row.by.length > 0 && this.#evidence.values(this.#spanOf(row)[1] + 1, config, broker).length > 1);
    const hasHistoryRow = about(history, config).some((row) => overlaps(row) && givesNewValue(row));
    const mayBeLag = levelsOf(config, broker).some((level) => this.#evidence.looksStale(later, level));
    const described = entryOf(truth.state(truth.answeredFrom(later)), config, broker)?.value ?? null;
    const isListed = list.entries.some(
      (entry) =>
        entry.key === config.key &&
        entry.synonymSource === null &&
        (entry.hasMoreResources || entry.resources.includes(config.resource)) &&
        (entry.hasMoreChanges ||
          (from.value === to.value && entry.newSources.includes(to.source)) ||
          entry.values.slice(1).some((value) => value === described || value === to.value)),
    );
    return [
      ...fault('change', needsChangeRow && !hasChangeRow ? 'missed change' : null, details),
      ...fault('history', hasHistoryRow || mayBeLag ? null : 'missed change', details),
      ...fault('closing list', isListed || list.isCut ? null : 'missed change', details),
    ];
  }

  /** The values of an entry must be ones that a broker really had, in this order, with a change between each two. */
  #isTrueEntry({ resources, key, synonymSource, values, newSources }: ListEntry): boolean {
    const truth = this.#truth;
    const isTrueAt = (config: Config, broker: BrokerId) => {
      const level = levelsOf(config, broker).find(({ source }) => source === synonymSource);
      if (synonymSource !== null && level === undefined) return false;
      let matched = 0;
      let previous: string | undefined;
      for (const state of range(0, truth.end).map((index) => truth.state(index))) {
        const now = level ? { value: valueAt(state, level), source: level.source } : (entryOf(state, config, broker) ?? NO_VALUE);
        if (valueText(now) !== previous && now.value === values[matched]) matched++;
        previous = valueText(now);
      }
      return matched === values.length && newSources.every((source) => this.#getsSourceWithSameValue(config, broker, source));
    };
    const configs = resources.map((resource) => ({ resource, key }));
    const isTrue = (config: Config) => isSimulated(config) && brokersOf(config.resource).some((broker) => isTrueAt(config, broker));
    return key !== RETENTION_HOURS && configs.length > 0 && configs.every(isTrue);
  }

  /** Whether a broker has a value from this source that it had from another before. */
  #getsSourceWithSameValue(config: Config, broker: BrokerId, source: number): boolean {
    const entries = range(0, this.#truth.end).map((state) => entryOf(this.#truth.state(state), config, broker) ?? NO_VALUE);
    return entries.some(
      (later, index) =>
        later.source === source && entries.slice(0, index).some((earlier) => earlier.source !== source && earlier.value === later.value),
    );
  }

  #lastValueFaults(config: Config): Fault[] {
    const [truth, brokers] = [this.#truth, brokersOf(config.resource)];
    const rows = about(this.#output.lastValues, config);
    const actual = brokers.map((broker) => valueText(truth.value(truth.end, config, broker)));
    const details = `${ownLevel(config).id}: says ${rows.map(valueText).join(' and ') || 'nothing'}, true ${actual.join(' or ')}`;
    // A deleted topic needs no row. If it has one, that may be of any time from just before the deletion.
    const lastState = range(0, truth.end).findLast((state) => exists(truth.state(state), config.resource));
    if (lastState === undefined) return fault('lastValue', rows.length > 0 ? 'no such resource' : null, details);
    const given = rows.filter(({ value, isOutdated }) => value !== null && isOutdated !== true);
    const isCredible = (row: Claim) =>
      range(lastState, truth.end).some((state) => brokers.some((broker) => this.#isCredible(row, state, config, broker)));
    if (given.length > 0) return fault('lastValue', given.every(isCredible) ? null : 'stale or wrong value', details);
    if (rows.some((row) => this.#isLastDelayedRead(row, config))) return [];
    const isMentioned = truth.steps.some(({ missing }, step) => {
      const write = truth.appliedWrite(step);
      const isWritten = write?.resource === config.resource && write.edits.some(({ key }) => key === config.key);
      return (missing === 'nothing' && isWritten) || truth.isReadInCapture(step, config);
    });
    const mayBeDeleted = truth.steps.some(({ request }) => request.api === 'DeleteTopics' && request.resource === config.resource);
    // The key in hours has no level that a request can write. Without the response, the capture doesn't show that the broker refused it.
    const mayBeWritten = truth.steps.some(
      ({ request, missing }) =>
        missing === 'response' && 'edits' in request && request.edits.some(({ key }) => key === RETENTION_HOURS && key === config.key),
    );
    const isKnown = !mayBeWritten && brokers.some((broker) => this.#hasKnownValue(truth.end, config, broker));
    const isNeeded =
      isKnown && lastState === truth.end && !this.#seemsDeleted(config.resource) && (rows.length > 0 || (isMentioned && !mayBeDeleted));
    return fault('lastValue', isNeeded ? 'the value is known' : null, details);
  }

  /** Whether a row has the old value that a delayed broker gave in the last response. That looks the same as a write without effect. */
  #isLastDelayedRead(row: Claim, config: Config): boolean {
    const truth = this.#truth;
    const last = range(0, truth.end - 1).findLast((step) => truth.isReadInCapture(step, config));
    if (last === undefined) return false;
    const textAt = (state: number) => valueText(truth.value(state, config, truth.step(last).broker));
    const answered = textAt(truth.answeredFrom(last));
    return answered !== textAt(last) && valueText(row) === answered;
  }

  /** Whether the last that the capture shows of a topic is its deletion. A missing request may have created it again. */
  #seemsDeleted(resource: string): boolean {
    const truth = this.#truth;
    const isShown = (step: number) =>
      truth.step(step).missing === 'nothing' &&
      (truth.appliedWrite(step)?.resource === resource || keysOf(resource).some((key) => truth.readOf(step, { resource, key })));
    const last = range(0, truth.end - 1).findLast(isShown);
    return last !== undefined && truth.step(last).request.api === 'DeleteTopics';
  }

  #changes(step: number, config: Config, broker: BrokerId): boolean {
    return valueText(this.#truth.value(step, config, broker)) !== valueText(this.#truth.value(step + 1, config, broker));
  }

  #isCredible(claim: Claim, state: number, config: Config, broker: BrokerId): boolean {
    return this.#evidence.values(state, config, broker).some((value) => matches(claim, value, config));
  }

  /** Whether the capture shows the value, and the broker would describe one. */
  #hasKnownValue(state: number, config: Config, broker: BrokerId): boolean {
    return (entryOf(this.#truth.state(state), config, broker)?.value ?? null) !== null && this.#evidence.isKnown(state, config, broker);
  }

  /** Whether the capture shows that all brokers have the same value. */
  #isKnownEverywhere(state: number, config: Config): boolean {
    const brokers = brokersOf(config.resource);
    const values = new Set(brokers.map((broker) => valueText(this.#truth.value(state, config, broker))));
    return values.size === 1 && brokers.every((broker) => this.#hasKnownValue(state, config, broker));
  }

  #stepOfClient(clientId: string | null): number {
    return this.#truth.steps.findIndex((step) => step.clientId === clientId);
  }

  /** The first and the last step in which a row says that the change happened. A delayed response extends this into the past. */
  #spanOf({ notBefore, notAfter }: HistoryRow | ChangeRow): [first: number, last: number] {
    const stepAt = (time: string | null) =>
      this.#truth.steps.findLastIndex(({ at }) => (FIRST_SECOND + at) * 1000 <= Date.parse(time ?? ''));
    return [this.#truth.answeredFrom(stepAt(notBefore)), stepAt(notAfter)];
  }

  #rowText(row: HistoryRow | ChangeRow): string {
    const [config, [first, last]] = [configOf(row), this.#spanOf(row)];
    const actual = (state: number) =>
      isSimulated(config) ? brokersOfRow(row).map((broker) => valueText(this.#truth.value(state, config, broker))) : ['constant'];
    const authors = [...row.by, ...row.inherited].map(({ clientId }) => clientId).join(' and ') || 'nobody';
    const effect = row.type === 'history' ? `effect ${row.effect}, ` : '';
    return (
      `${ownLevel(config).id}, steps ${first} to ${last}: says ${valueText(row.from)} → ${valueText(row.to)}, ` +
      `${effect}broker ${row.broker}, by ${authors}; true ${actual(first).join(' or ')} → ${actual(last + 1).join(' or ')}`
    );
  }
}

function fault(output: string, problem: string | null, details: string): Fault[] {
  return problem === null ? [] : [{ kind: `${output}: ${problem}`, details }];
}

function configOf({ resourceTypeName, resourceName, key }: ResourceMembers & { readonly key: string }): Config {
  return { resource: `${resourceTypeName.toLowerCase()}:${resourceName}`, key };
}

function about<Row extends ResourceMembers & { readonly key: string }>(rows: readonly Row[], { resource, key }: Config): Row[] {
  return rows.filter((row) => row.key === key && configOf(row).resource === resource);
}

function isSimulated({ resource, key }: Config): boolean {
  return RESOURCES.includes(resource) && keysOf(resource).includes(key);
}

function brokersOfRow(row: HistoryRow | ChangeRow): readonly BrokerId[] {
  return brokersOf(configOf(row).resource).filter((broker) => row.broker === null || row.broker === String(broker));
}

/** The order of a list's items doesn't matter. */
function sorted(value: string | null): string | null {
  return value?.split(',').sort().join(',') ?? null;
}

/** Whether the known members of a claim agree with a value. */
function matches(claim: Claim, actual: SourcedValue, config: Config): boolean {
  const { value = null, source, isSet = null } = claim;
  // Where nothing is set for all brokers, the value that a broker then falls back to is fair too.
  if (config.resource === ALL_BROKERS && actual.value === null) {
    const fallbacks = BROKERS.map((broker) => effectiveValue(EMPTY_CLUSTER, { ...config, resource: `broker:${broker}` }, broker));
    if (fallbacks.some((fallback) => fallback.value !== null && matches(claim, fallback, config))) return true;
  }
  // DescribeConfigs calls a retention from the file's key in hours a default, and CreateTopics calls it static.
  const isAmbiguous = settingOf(config).brokerKey === RETENTION_MS && Math.min(source ?? 0, actual.source) >= Source.file;
  return (
    (value === null || sorted(value) === sorted(actual.value)) &&
    (source === null || source === actual.source || isAmbiguous) &&
    (isSet === null || isSet === (actual.source === ownLevel(config).source))
  );
}
