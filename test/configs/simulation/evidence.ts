import { entryOf, NO_VALUE, type SourcedValue, valueAfter, valueAt, writtenConfigs } from './cluster.ts';
import { type BrokerId, CONFIGS, type Config, type Level, levelsOf, ownLevel, Source } from './keys.ts';
import { DELAY_SECONDS, LAG_SECONDS, range, type Truth } from './truth.ts';

/** What a reader of the capture can believe about one level in one state. */
interface Belief {
  /** The true value, and those that gaps in the capture make just as credible. Null is a level that is not set. */
  readonly values: readonly (string | null)[];
  /** The capture has shown the value, and gives no reason to doubt it. */
  readonly isShown: boolean;
  /** The items of a list that captured requests wrote. Any other may be stored with spaces, so that SUBTRACT doesn't match it. */
  readonly writtenItems?: readonly string[];
}

const itemsOf = (list: string | null): string[] => (list ? list.split(',') : []);

/**
 * What the capture of a series shows. This decides where "unknown" is a fair answer, and which wrong values a missing write excuses.
 * If the capture has every write, only the true values are credible.
 */
export class Evidence {
  readonly #truth: Truth;
  /** The ids of the levels that each step's response shows. */
  readonly #shownLevels: readonly ReadonlySet<string>[];
  readonly #beliefs = new Map<string, Belief[]>();

  constructor(truth: Truth) {
    this.#truth = truth;
    this.#shownLevels = truth.steps.map(
      (_, index) => new Set(CONFIGS.flatMap((config) => shownLevels(truth, index, config)).map(({ id }) => id)),
    );
  }

  /** The credible values of a level in a state. A reader may also conclude them from the next response that shows the level. */
  levelValues(index: number, level: Level): (string | null)[] {
    const truth = this.#truth;
    const values = new Set(this.#belief(index, level).values);
    for (let step = index; step < truth.end && !this.#shows(step, level); step++) {
      if (truth.step(step).missing === 'nothing' && truth.writesLevel(step, level)) break;
      values.add(valueAt(truth.state(step + 1), level));
    }
    return [...values];
  }

  /** The credible values of a config at a broker. */
  values(index: number, config: Config, broker: BrokerId): SourcedValue[] {
    const found: SourcedValue[] = [];
    for (const level of levelsOf(config, broker)) {
      const values = this.levelValues(index, level);
      for (const value of values) if (value !== null) found.push({ value, source: level.source });
      if (!values.includes(null)) return found;
    }
    return [...found, NO_VALUE];
  }

  /** Whether a missing write undid this step before any response showed the level. A server that ignores writes gives the same capture. */
  isUndoneUnseen(index: number, level: Level): boolean {
    const truth = this.#truth;
    const undo = range(index + 1, truth.end - 1).find((step) => this.#shows(step, level) || truth.changesLevel(step, level));
    if (undo === undefined || truth.step(undo).missing === 'nothing') return false;
    return valueAt(truth.state(undo + 1), level) === valueAt(truth.state(index), level);
  }

  isLevelKnown(index: number, level: Level): boolean {
    return this.#belief(index, level).isShown && this.levelValues(index, level).length === 1;
  }

  /** Whether the capture has shown every level down to the one that gives the value. */
  isKnown(index: number, config: Config, broker: BrokerId): boolean {
    const { source } = this.#truth.value(index, config, broker);
    return levelsOf(config, broker).every((level) => level.source > source || this.isLevelKnown(index, level));
  }

  /** Whether a missing write has restored an earlier value of the level, so that this read looks like that of a lagging broker. */
  looksStale(index: number, level: Level): boolean {
    const truth = this.#truth;
    const value = valueAt(truth.state(index), level);
    const change = range(0, index - 1).findLast((step) => truth.changesLevel(step, level));
    if (change === undefined || truth.step(change).missing === 'nothing') return false;
    const isRecent = (step: number) => truth.step(index).at - truth.step(step).at <= LAG_SECONDS;
    const wasCredible = (state: number) => this.#belief(state, level).values.includes(value);
    const mayShowChange = (step: number) => truth.writesLevel(step, level) || this.#shows(step, level);
    return range(0, index - 1).some(
      (step) => step !== change && isRecent(step) && mayShowChange(step) && range(0, Math.min(step, change)).some(wasCredible),
    );
  }

  #belief(index: number, level: Level): Belief {
    const beliefs = this.#beliefs.get(level.id) ?? [{ values: [valueAt(this.#truth.state(0), level)], isShown: false }];
    this.#beliefs.set(level.id, beliefs);
    while (beliefs.length <= index) beliefs.push(this.#beliefAfter(beliefs.length - 1, level, beliefs.at(-1) as Belief));
    return beliefs[index] as Belief;
  }

  #beliefAfter(index: number, level: Level, before: Belief): Belief {
    const truth = this.#truth;
    const { request, missing } = truth.step(index);
    const value = valueAt(truth.state(index + 1), level);
    const adding = (more: string | null, isShown: boolean) => ({ values: [...new Set([...before.values, more])], isShown });
    if (request.api === 'DescribeConfigs') {
      const answeredFrom = truth.answeredFrom(index);
      const unapplied = range(answeredFrom, index - 1).filter((step) => truth.changesLevel(step, level));
      // An old value can be recognized as such only if the capture has the write that set it and those that replaced it.
      const isMisleading = (step: number) => truth.step(step).missing !== 'nothing' || this.#belief(step, level).values.length > 1;
      if (unapplied.some(isMisleading)) return adding(valueAt(truth.state(answeredFrom), level), false);
      if (!this.#shows(index, level)) return before;
      if (this.looksStale(index, level)) return before;
      const mayBeOld =
        this.mayShowUnseenOldValue(index, level) ||
        this.#mayLagBehindRefusedWrite(index, level) ||
        this.#mayBeStuck(index, level) ||
        this.#followsUnseenValue(index, level);
      const isAsExpected = before.values.every((each) => each === value);
      return { values: [value], isShown: !mayBeOld, writtenItems: isAsExpected ? (before.writtenItems ?? []) : [] };
    }
    if (!level.id.startsWith(`${request.resource} `)) return before;
    if (missing !== 'nothing') return adding(value, before.isShown && missing === 'connection');
    // A missing request may create the topic again, with any configs.
    if (truth.appliedWrite(index)?.api === 'DeleteTopics') return { ...before, isShown: false };
    if (!truth.writesLevel(index, level)) return before;
    const config = { resource: request.resource, key: level.id.slice(request.resource.length + 1) };
    const edit = request.edits.find(({ key }) => key === config.key);
    const values = [...new Set(before.values.map((old) => valueAfter(request, config, old)))];
    if (edit?.operation !== 'APPEND' && edit?.operation !== 'SUBTRACT') return { values, isShown: true, writtenItems: itemsOf(value) };
    if (!before.isShown) return { values, isShown: false };

    const describedItems = before.values.flatMap(itemsOf).filter((item) => !before.writtenItems?.includes(item));
    const mayNotMatch = edit.operation === 'SUBTRACT' && describedItems.includes(edit.value ?? '');
    return {
      values,
      isShown: !mayNotMatch,
      writtenItems: mayNotMatch ? [] : itemsOf(value).filter((item) => !describedItems.includes(item)),
    };
  }

  /**
   * Whether this read alone contradicts a recent write whose old value the capture lacks. A lagging broker with that old value would give
   * the same capture as the missing write does.
   */
  mayShowUnseenOldValue(index: number, level: Level): boolean {
    const truth = this.#truth;
    const { at, broker } = truth.step(index);
    const write = range(0, index - 1).findLast((step) => truth.step(step).missing === 'nothing' && truth.writesLevel(step, level));
    if (write === undefined || at - truth.step(write).at > LAG_SECONDS || this.#belief(write, level).isShown) return false;
    const value = valueAt(truth.state(index), level);
    const agrees = (step: number) =>
      this.#shows(step, level) && truth.step(step).broker !== broker && valueAt(truth.state(step), level) === value;
    return value !== valueAt(truth.state(write + 1), level) && !range(write, index - 1).some(agrees);
  }

  /**
   * Whether this read closely follows a refused write of another value, whose response the capture lacks. An accepted write and a lagging
   * broker would give the same capture.
   */
  #mayLagBehindRefusedWrite(index: number, level: Level): boolean {
    const truth = this.#truth;
    const value = valueAt(truth.state(index), level);
    for (let step = index - 1; step >= 0 && truth.step(index).at - truth.step(step).at < DELAY_SECONDS; step--) {
      const { request, missing } = truth.step(step);
      if (missing === 'nothing' && truth.writesLevel(step, level)) return false;
      if (missing !== 'response' || request.api === 'DescribeConfigs' || request.validateOnly || truth.appliedWrite(step)) continue;
      const config = writtenConfigs(request).find((each) => ownLevel(each).id === level.id);
      if (config !== undefined && valueAfter(request, config, value) !== value) return true;
    }
    return false;
  }

  /**
   * Whether a broker repeats its value after the other broker has shown a newer one. A broker that no longer gets metadata would give the
   * same capture as the missing write that restored the value.
   */
  #mayBeStuck(index: number, level: Level): boolean {
    const truth = this.#truth;
    const isOld = (step: number) => valueAt(truth.state(step), level) === valueAt(truth.state(index), level);
    const reads = range(0, index - 1).filter((step) => this.#shows(step, level));
    const own = reads.filter((step) => truth.step(step).broker === truth.step(index).broker);
    const other = reads.findLast((step) => !own.includes(step));
    if (other === undefined || isOld(other)) return false;
    const since = own.findLastIndex((step) => step < other);
    const isWritten = range(other, index - 1).some((step) => truth.step(step).missing === 'nothing' && truth.writesLevel(step, level));
    return since >= 0 && own.slice(since).every(isOld) && !isWritten;
  }

  /** Whether the delayed broker has just shown the replaced result of a missing write. Either broker may then be the one that lags. */
  #followsUnseenValue(index: number, level: Level): boolean {
    const truth = this.#truth;
    return range(0, index - 1).some((read) => {
      const state = truth.answeredFrom(read);
      const change = range(0, state - 1).findLast((step) => truth.changesLevel(step, level));
      return (
        truth.step(index).at - truth.step(read).at < DELAY_SECONDS &&
        truth.step(index).broker !== truth.step(read).broker &&
        range(state, read - 1).some((step) => truth.changesLevel(step, level)) &&
        change !== undefined &&
        truth.step(change).missing !== 'nothing'
      );
    });
  }

  #shows(index: number, level: Level): boolean {
    return this.#shownLevels[index]?.has(level.id) === true;
  }
}

/** The levels that a step's response shows of a config, if it is captured and current: down to its source, or with synonyms all. */
function shownLevels(truth: Truth, index: number, config: Config): Level[] {
  const [read, { broker }] = [truth.readOf(index, config), truth.step(index)];
  if (read === null || !truth.isReadInCapture(index, config)) return [];
  const levels = levelsOf(config, broker);
  if (range(truth.answeredFrom(index), index - 1).some((step) => levels.some((level) => truth.changesLevel(step, level)))) return [];
  const entry = entryOf(truth.state(index), config, broker);
  if (entry === null) return levels;
  const synonyms = read.includeSynonyms ? entry.synonyms : [];
  return levels.filter(({ source, fixed }) =>
    fixed === undefined
      ? read.includeSynonyms || source <= entry.source
      : (entry.source >= Source.file && entry.value === fixed) || synonyms.some((synonym) => synonym.source >= Source.file),
  );
}
