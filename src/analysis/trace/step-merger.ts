import { getOrCreate } from '../../base/collections.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import { elapsed, isAfter } from '../../request/instants.ts';
import { BreakLevel, type TraceEntry, type TraceStep } from './step.ts';
import { addToStep, emptyStep } from './step-totals.ts';

// Merges the entries of one client into steps. An entry is one exchange or connection event, and a step is one line of `trace`. Entries
// with the same key continue the same step, until an event ends it. An event is an entry that isn't routine, such as a JoinGroup.
//
//   Fetch, Fetch, JoinGroup, Fetch    →    Fetch ×2, JoinGroup, Fetch
//
// A client in a loop would produce such steps without end. So once it only repeats events that it has had before, and a few rounds have
// been shown, each further entry is merged into the latest step with its key, which is then marked as recurring.
//
// Which entries end which steps is decided in two ways:
// - By level: an entry ends each step whose `mergeRule.endedBy` is at most the entry's `mergeRule.ends`.
// - By API: events and routine requests of the same API end each other's steps.
// The ended steps are not visited. Instead, the time is appended to lists of interruptions: one list for each level, and two for each API
// (events and routine). When a step's next entry arrives, the step checks its two lists for an interruption since it began.

/** In a loop, this many rounds get steps of their own. */
const SHOWN_ROUNDS = 3;
/**
 * A repeated event counts as new again after an absence of more than this, if that is also over `QUIET_FACTOR` times its longest absence so
 * far. So an error that came every 30 s is new again after 90 s. Both numbers are heuristics.
 */
const QUIET_MILLIS = 60_000;
const QUIET_FACTOR = 3;

/** The estimated memory use of an empty step, without its key, which takes a byte for each character. */
const STEP_BYTES = 1500;

/**
 * A node in a linked list of the times at which steps were ended, oldest first. The times are needed because exchanges arrive in order of
 * completion, so a long poll may arrive after an event that it preceded.
 */
interface Interruption {
  /** Null in the empty node with which a list begins. */
  readonly at: PacketPosition | null;
  next: Interruption | null;
}

/** The latest step with a given key, and the state that decides whether the next entry continues it. */
interface OpenStep {
  readonly step: TraceStep;
  /** Cursors into the two lists that can end the step: that of its `endedBy` level, and that of its API. Only later nodes count. */
  levelCursor: Interruption;
  apiCursor: Interruption;
  /**
   * The number of this step among those with its key: 1, 2, 3 and so on. After a new event, all earlier steps together count as round 1, so
   * the next step is round 2.
   */
  readonly round: number;
  /** The merger's count of new events when the step began. */
  readonly newEventCount: number;
  /** The longest time between two entries with this key, in this step or earlier ones. */
  longestGapMillis: number;
}

/**
 * The caller's reason why an entry should not continue its step.
 *
 * - A number: the client paused for so many milliseconds, which is much longer than usual.
 * - `changed`: the response differs from the previous one.
 * - `jump`: the offsets jumped, or the connection is new. The entry may still be merged as a round of a loop.
 * - Null: the caller knows no such reason.
 */
export type BreakReason = number | 'changed' | 'jump' | null;

export class StepMerger {
  readonly steps: TraceStep[] = [];
  readonly #openSteps = new Map<TraceEntry['apiKey'], Map<string, OpenStep>>();
  /** The tail of each list of interruptions, by the name of the list. */
  readonly #lastInterruptions = new Map<string, Interruption>();
  /**
   * The number of new events so far. An event is new if its key appears for the first time, or after a long absence. While this number
   * stays the same, the client only repeats itself.
   */
  #newEventCount = 0;

  latestStepFor({ apiKey, key }: TraceEntry): TraceStep | undefined {
    return this.#openSteps.get(apiKey)?.get(key)?.step;
  }

  /** Adds an entry to its step, or begins a new step. Returns an estimate of the additional memory used, in bytes. */
  add(entry: TraceEntry, reason: BreakReason = null): number {
    const openStep = this.#openSteps.get(entry.apiKey)?.get(entry.key);
    if (openStep !== undefined) skipEarlierInterruptions(openStep);

    const hasStepEnded = openStep === undefined || reason === 'jump' || isInterrupted(openStep, entry.first);
    const pauseMillis = pauseToShow(entry, reason, hasStepEnded);
    if (openStep === undefined) return this.#beginAsNew(entry, pauseMillis);

    const { step } = openStep;
    const gapMillis = elapsed(step.last, entry.first);
    const isNewAgain = recursAfterQuiet(entry, gapMillis, openStep);
    if (gapMillis > openStep.longestGapMillis) openStep.longestGapMillis = gapMillis;
    if (isNewAgain) return this.#beginAsNew(entry, pauseMillis, openStep);

    // A step that has ended continues only as a loop. Any other continues unless there was a pause.
    const canContinue = hasStepEnded ? this.#isInLoop(entry, openStep) : pauseMillis === null;
    if (!canContinue || reason === 'changed') return this.#beginStep(entry, pauseMillis, openStep);

    if (hasStepEnded) step.isRecurring = true;
    if (gapMillis > step.longestGapMillis) step.longestGapMillis = gapMillis;
    return addToStep(step, entry);
  }

  #isInLoop({ mergeRule }: TraceEntry, openStep: OpenStep): boolean {
    if (this.#hasNewEventSince(openStep)) return false;
    return mergeRule.repeatsRoutinely === true || openStep.round >= SHOWN_ROUNDS;
  }

  #hasNewEventSince({ newEventCount }: OpenStep): boolean {
    return this.#newEventCount > newEventCount;
  }

  /** Begins a step for an entry that is no repetition. If it is an event, that ends any loop. */
  #beginAsNew(entry: TraceEntry, pauseMillis: number | null, previous?: OpenStep): number {
    if (isEvent(entry)) this.#newEventCount++;
    return this.#beginStep(entry, pauseMillis, previous);
  }

  #beginStep(entry: TraceEntry, pauseMillis: number | null, previous?: OpenStep): number {
    const { key, mergeRule, first, apiKey } = entry;
    for (let level = BreakLevel.lookups; level <= mergeRule.ends; level++) this.#appendInterruption(`level ${level}`, first);

    // Within one API, events and routine requests end each other's steps: a failed Fetch ends the run of normal Fetches, and the reverse.
    const category = isEvent(entry) ? 'events' : 'routine';
    const oppositeCategory = isEvent(entry) ? 'routine' : 'events';
    if (mergeRule.kind !== 'setup') this.#appendInterruption(`${apiKey} ${category}`, first);

    const step = emptyStep(entry, pauseMillis);
    this.steps.push(step);
    getOrCreate(this.#openSteps, apiKey, () => new Map()).set(key, {
      step,
      levelCursor: this.#lastInterruption(`level ${mergeRule.endedBy}`),
      apiCursor: this.#lastInterruption(`${apiKey} ${oppositeCategory}`),
      round: this.#roundAfter(previous),
      newEventCount: this.#newEventCount,
      longestGapMillis: previous?.longestGapMillis ?? 0,
    });
    return STEP_BYTES + key.length + addToStep(step, entry);
  }

  #roundAfter(previous: OpenStep | undefined): number {
    if (previous === undefined) return 1;
    const earlierRounds = this.#hasNewEventSince(previous) ? 1 : previous.round;
    return earlierRounds + 1;
  }

  #lastInterruption(listName: string): Interruption {
    return getOrCreate(this.#lastInterruptions, listName, () => ({ at: null, next: null }));
  }

  #appendInterruption(listName: string, at: PacketPosition): void {
    const interruption = { at, next: null };
    this.#lastInterruption(listName).next = interruption;
    this.#lastInterruptions.set(listName, interruption);
  }
}

function isEvent({ mergeRule }: TraceEntry): boolean {
  return mergeRule.ends !== BreakLevel.none;
}

/**
 * The pause to mention in the entry's step, or null. If the previous step has ended anyway, for example by a JoinGroup, that explains the
 * pause, which is then left out. But a pause before an error is always mentioned, because it may have caused the error.
 */
function pauseToShow({ mergeRule }: TraceEntry, reason: BreakReason, hasStepEnded: boolean): number | null {
  if (typeof reason !== 'number') return null;
  return hasStepEnded && mergeRule.kind !== 'error' ? null : reason;
}

function recursAfterQuiet(entry: TraceEntry, gapMillis: number, { longestGapMillis }: OpenStep): boolean {
  if (entry.mergeRule.repeatsRoutinely) return false;

  const isNotable = isEvent(entry) || entry.mergeRule.kind === 'error';
  return isNotable && gapMillis > Math.max(QUIET_MILLIS, QUIET_FACTOR * longestGapMillis);
}

/** Moves the cursors past interruptions that were recorded after the step began, but had happened before. Those can't end the step. */
function skipEarlierInterruptions(openStep: OpenStep): void {
  const stepStart = openStep.step.entry.first;
  openStep.levelCursor = skipUpTo(openStep.levelCursor, stepStart);
  openStep.apiCursor = skipUpTo(openStep.apiCursor, stepStart);
}

/** Whether the next interruption in either list of a step has happened by `now`. */
function isInterrupted(openStep: OpenStep, now: PacketPosition): boolean {
  return hasHappenedBy(openStep.levelCursor.next, now) || hasHappenedBy(openStep.apiCursor.next, now);
}

/**
 * Skips the interruptions before `stepStart`, and any in that very packet. A restart is recognized late and dated back to the packet that
 * opened the client's connection, and it must not end the step for opening that same connection.
 */
function skipUpTo(cursor: Interruption, stepStart: PacketPosition): Interruption {
  let node = cursor;
  while (node.next?.at && (node.next.at === stepStart || isAfter(stepStart, node.next.at))) node = node.next;
  return node;
}

function hasHappenedBy(interruption: Interruption | null, now: PacketPosition): boolean {
  if (!interruption?.at) return false;
  return !isAfter(interruption.at, now);
}
