import { getOrCreate } from '../../base/collections.ts';
import { type ExchangePhrases, phraseText } from '../../phrases/description.ts';
import { addTransfer } from '../../phrases/transfer.ts';
import { hasRecords } from '../../phrases/transfer-text.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import { elapsed, isAfter } from '../../request/instants.ts';
import { addAborts } from './aborts.ts';
import { BreakLevel, type ConnectionEvent, type TraceEntry, type TraceStep } from './step.ts';
import { StepTiming } from './step-timing.ts';

// Merges the entries of one client into steps. An entry is one exchange or connection event, and a step is one line of `trace`. Entries
// with the same key continue the same step, until an event ends it. An event is an entry that isn't routine, such as a JoinGroup.
//
//   Fetch, Fetch, JoinGroup, Fetch    →    Fetch ×2, JoinGroup, Fetch
//
// A client in a loop would produce such steps without end. So once it only repeats events that it has had before, and a few rounds have
// been shown, each further entry is merged into the latest step with its key, which is then marked as recurring.

/** In a loop, this many rounds get steps of their own. */
const SHOWN_ROUNDS = 3;
/** An event counts as new again after an absence of this long, if that is also `QUIET_FACTOR` times its longest absence so far. */
const QUIET_MILLIS = 60_000;
const QUIET_FACTOR = 3;

/** Estimates of memory use. An item is one member of a step's collections, such as a server or a partition. */
const STEP_BYTES = 1500;
const ITEM_BYTES = 150;
const DESCRIPTION_BYTES = 3 * ITEM_BYTES;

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
  /** How many steps this key has had since the client's last new event. All steps before that event together count as one. */
  readonly round: number;
  /** The merger's count of new events when the step began. */
  readonly newEventCount: number;
  /** The longest time between two entries with this key, in this step or earlier ones. */
  longestGapMillis: number;
}

/**
 * The caller's reason why an entry should not continue its step.
 *
 * - A number: a pause of so many milliseconds.
 * - `changed`: the response differs from the previous one.
 * - `jump`: the offsets jumped, or the connection is new. The entry may still be merged as a round of a loop.
 */
export type BreakReason = number | 'changed' | 'jump' | null;

export class StepMerger {
  readonly steps: TraceStep[] = [];
  readonly #openSteps = new Map<TraceEntry['apiKey'], Map<string, OpenStep>>();
  /** The tail of each list of interruptions, by the name of the list. */
  readonly #lastInterruptions = new Map<string, Interruption>();
  /** The number of new events so far. While it stays the same, the client only repeats itself. */
  #newEventCount = 0;

  latestStepFor({ apiKey, key }: TraceEntry): TraceStep | undefined {
    return this.#openSteps.get(apiKey)?.get(key)?.step;
  }

  /** Adds an entry to its step, or begins a new step. Returns an estimate of the additional memory used, in bytes. */
  add(entry: TraceEntry, reason: BreakReason = null): number {
    const openStep = this.#openSteps.get(entry.apiKey)?.get(entry.key);
    const hasStepEnded = openStep === undefined || reason === 'jump' || isInterrupted(openStep, entry.first);
    const pauseMillis = pauseToShow(entry, reason, hasStepEnded);
    if (openStep === undefined) return this.#beginAsNew(entry, undefined, pauseMillis);

    const { step } = openStep;
    const gapMillis = elapsed(step.last, entry.first);
    const isNewAgain = recursAfterQuiet(entry, gapMillis, openStep);
    if (gapMillis > openStep.longestGapMillis) openStep.longestGapMillis = gapMillis;
    if (isNewAgain) return this.#beginAsNew(entry, openStep, pauseMillis);

    // A step that has ended continues only as a loop. Any other continues unless there was a pause.
    const canContinue = hasStepEnded ? this.#isInLoop(entry, openStep) : pauseMillis === null;
    if (!canContinue || reason === 'changed') return this.#beginStep(entry, openStep, pauseMillis);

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
  #beginAsNew(entry: TraceEntry, previous: OpenStep | undefined, pauseMillis: number | null): number {
    if (isEvent(entry)) this.#newEventCount++;
    return this.#beginStep(entry, previous, pauseMillis);
  }

  #beginStep(entry: TraceEntry, previous: OpenStep | undefined, pauseMillis: number | null): number {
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

/** If an event ended the step, that event explains the pause, so it isn't shown. Before an error it is shown, as a possible cause. */
function pauseToShow({ mergeRule }: TraceEntry, reason: BreakReason, hasStepEnded: boolean): number | null {
  if (typeof reason !== 'number') return null;
  return hasStepEnded && mergeRule.kind !== 'error' ? null : reason;
}

function recursAfterQuiet(entry: TraceEntry, gapMillis: number, { longestGapMillis }: OpenStep): boolean {
  if (entry.mergeRule.repeatsRoutinely) return false;

  const isNotable = isEvent(entry) || entry.mergeRule.kind === 'error';
  return isNotable && gapMillis > Math.max(QUIET_MILLIS, QUIET_FACTOR * longestGapMillis);
}

/** Whether an interruption lies between the start of a step and `now`. It advances the cursors, so that no node is skipped twice. */
function isInterrupted(openStep: OpenStep, now: PacketPosition): boolean {
  const stepStart = openStep.step.entry.first;
  openStep.levelCursor = skipUpTo(openStep.levelCursor, stepStart);
  openStep.apiCursor = skipUpTo(openStep.apiCursor, stepStart);
  return hasHappenedBy(openStep.levelCursor.next, now) || hasHappenedBy(openStep.apiCursor.next, now);
}

/** Also skips an event in the step's own first packet: a restart is known only after the step for its connection has begun. */
function skipUpTo(cursor: Interruption, stepStart: PacketPosition): Interruption {
  let node = cursor;
  while (node.next?.at && (node.next.at === stepStart || isAfter(stepStart, node.next.at))) node = node.next;
  return node;
}

function hasHappenedBy(interruption: Interruption | null, now: PacketPosition): boolean {
  if (!interruption?.at) return false;
  return !isAfter(interruption.at, now);
}

function emptyStep(entry: TraceEntry, pauseMillis: number | null): TraceStep {
  return {
    entry,
    first: entry.first,
    last: entry.last,
    count: 0,
    maxLatencyMillis: null,
    servers: new Set(),
    descriptions: new Map(),
    notes: new Set(),
    hasVaried: false,
    isRecurring: false,
    pauseMillis,
    longestGapMillis: 0,
    lastRecords: null,
    aborts: null,
    timing: null,
    memberStreams: null,
    restarts: 0,
    wasAbandoned: false,
  };
}

/** Adds an entry to the totals of a step, and returns the additional bytes of memory. */
function addToStep(step: TraceStep, entry: TraceEntry): number {
  const { first, last, latencyMillis, transfer, description, connectionEvent } = entry;
  const isFirstEntry = entry === step.entry;
  const itemsBefore = isFirstEntry ? 0 : countItems(step);

  step.count++;
  step.servers.add(entry.server);
  if (isAfter(step.first, first)) step.first = first;
  if (isAfter(last, step.last)) step.last = last;
  if (latencyMillis !== null) step.maxLatencyMillis = Math.max(step.maxLatencyMillis ?? latencyMillis, latencyMillis);
  if (entry.aborts) step.aborts = addAborts(step.aborts, entry.aborts);

  if (connectionEvent !== null) {
    addConnectionEvent(step, connectionEvent);
  } else if (!isFirstEntry) {
    step.timing ??= new StepTiming(step.entry.first, step.entry.latencyMillis);
    step.timing.add(first, latencyMillis);
  }

  // The transfer of the first entry accumulates the records and offsets of the others.
  if (transfer !== null && step.entry.transfer !== null) {
    if (!isFirstEntry) addTransfer(step.entry.transfer, transfer);
    if (transfer.partitions.all.some(hasRecords)) step.lastRecords = last;
  }

  let bytes = (countItems(step) - itemsBefore) * ITEM_BYTES;
  if (transfer === null && description !== null) bytes += addDescription(step, description);
  return bytes;
}

function addConnectionEvent(step: TraceStep, { notes, memberStream }: ConnectionEvent): void {
  for (const note of notes) step.notes.add(note);
  if (memberStream === undefined) return;

  step.memberStreams ??= [];
  step.memberStreams.push(memberStream);
}

/** Returns the additional bytes of memory. */
function addDescription(step: TraceStep, description: ExchangePhrases): number {
  const { request, response } = description;
  const previous = step.descriptions.get(request.text);
  step.descriptions.set(request.text, description);
  if (previous === undefined) return DESCRIPTION_BYTES + phraseText(request).length + phraseText(response).length;

  if (previous.response.text !== response.text) step.hasVaried = true;
  return 0;
}

function countItems({ entry, servers, notes, memberStreams, timing }: TraceStep): number {
  const buckets = timing === null ? 0 : timing.intervals.bucketCount + timing.latencies.bucketCount;
  return servers.size + notes.size + (memberStreams?.length ?? 0) + buckets + (entry.transfer?.partitions.all.length ?? 0);
}
