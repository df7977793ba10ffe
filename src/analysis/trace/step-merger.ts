import { type Description, phraseText } from '../../phrases/description.ts';
import { addTransfer } from '../../phrases/transfer.ts';
import { hasRecords } from '../../phrases/transfer-text.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import { elapsed, isAfter } from '../instants.ts';
import { addAborts } from './aborts.ts';
import { Pace } from './pace.ts';
import { type Entry, Reach, type Step } from './step.ts';

/** Rounds of a loop that get steps of their own. The last of them takes all further rounds. */
const SHOWN_ROUNDS = 3;
/** An event that comes back after this long, and after three times its longest interval, is news again. */
const QUIET_MILLIS = 60_000;
const STEP_BYTES = 1500;
const ITEM_BYTES = 150;

/** The times of events, linked forwards. Exchanges arrive when they complete, so a long poll may arrive after an event that it preceded. */
interface Cut {
  readonly at: PacketPosition | null;
  next: Cut | null;
}

/** The latest step of a key. */
interface Track {
  readonly step: Step;
  /** The last cuts before it, of the client and of its API. */
  readonly cuts: Cut[];
  /** Its steps since the client last did something new, and the one before that. */
  readonly round: number;
  readonly era: number;
  longestGapMillis: number;
}

/** Why an entry doesn't continue its run: a number is a pause in milliseconds. After a `jump`, of offsets or to a new connection, it may still be a round of a loop. */
export type Break = number | 'changed' | 'jump' | null;

/** Folds what one client does into steps. */
export class StepMerger {
  readonly steps: Step[] = [];
  readonly #tracks = new Map<Entry['apiKey'], Map<string, Track>>();
  readonly #lastCuts = new Map<string, Cut>();
  /** Counts the events that were new. */
  #era = 0;

  latest({ apiKey, key }: Entry): Step | undefined {
    return this.#tracks.get(apiKey)?.get(key)?.step;
  }

  /** Returns an estimate of the memory that it took. */
  add(entry: Entry, reason: Break = null): number {
    const track = this.#tracks.get(entry.apiKey)?.get(entry.key);
    const { kind, ends, isHabit } = entry.folding;
    const isEvent = ends !== Reach.none;
    const isEnded = track === undefined || reason === 'jump' || isCut(track, entry.first);
    // Where an event ended the run, the pause has its cause; before an error it may be the cause.
    const pauseMillis = typeof reason === 'number' && (!isEnded || kind === 'error') ? reason : 0;
    const gap = (track && elapsed(track.step.last, entry.first)) || 0;
    const isBack = track && !isHabit && (isEvent || kind === 'error') && gap > Math.max(QUIET_MILLIS, 3 * track.longestGapMillis);
    if (track !== undefined && gap > track.longestGapMillis) track.longestGapMillis = gap;
    if (track === undefined || isBack) {
      if (isEvent) this.#era++;
      return this.#open(entry, track, pauseMillis);
    }
    const isLoop = track.era === this.#era && (isHabit || track.round >= SHOWN_ROUNDS);
    if (reason === 'changed' || (isEnded ? !isLoop : pauseMillis > 0)) return this.#open(entry, track, pauseMillis);
    track.step.isRecurring ||= isEnded;
    if (gap > track.step.longestGapMillis) track.step.longestGapMillis = gap;
    return fold(track.step, entry);
  }

  #open(entry: Entry, before: Track | undefined, pauseMillis: number): number {
    const { key, folding, first, last, apiKey } = entry;
    const isEvent = folding.ends !== Reach.none;
    for (let reach = Reach.lookups; reach <= folding.ends; reach++) this.#cut(`reach ${reach}`, first);
    // Within an API, an event ends the routine, and the routine's return ends the event.
    if (folding.kind !== 'setup') this.#cut(`${apiKey} ${isEvent}`, first);
    const step: Step = {
      entry,
      first,
      last,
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
      pace: null,
      members: null,
    };
    this.steps.push(step);
    if (!this.#tracks.has(apiKey)) this.#tracks.set(apiKey, new Map());
    this.#tracks.get(apiKey)?.set(key, {
      step,
      cuts: [this.#lastCut(`reach ${folding.endedBy}`), this.#lastCut(`${apiKey} ${!isEvent}`)],
      round: before === undefined ? 1 : before.era === this.#era ? before.round + 1 : 2,
      era: this.#era,
      longestGapMillis: before?.longestGapMillis ?? 0,
    });
    return STEP_BYTES + key.length + fold(step, entry);
  }

  #lastCut(name: string): Cut {
    const cut = this.#lastCuts.get(name) ?? { at: null, next: null };
    this.#lastCuts.set(name, cut);
    return cut;
  }

  #cut(name: string, at: PacketPosition): void {
    const cut = { at, next: null };
    this.#lastCut(name).next = cut;
    this.#lastCuts.set(name, cut);
  }
}

/** Whether an event lies between the start of a step and `now`. */
function isCut({ step, cuts }: Track, now: PacketPosition): boolean {
  for (let index = 0; index < cuts.length; index++) {
    let { next } = cuts[index] as Cut;
    for (; next?.at && isAfter(step.entry.first, next.at); next = next.next) cuts[index] = next;
    if (next?.at && !isAfter(next.at, now)) return true;
  }
  return false;
}

function fold(step: Step, entry: Entry): number {
  const { last, latencyMillis, transfer, description, happening } = entry;
  const before = step.count++ === 0 ? 0 : itemsOf(step);
  if (isAfter(step.first, entry.first)) step.first = entry.first;
  if (isAfter(last, step.last)) step.last = last;
  if (latencyMillis !== null) step.maxLatencyMillis = Math.max(step.maxLatencyMillis ?? latencyMillis, latencyMillis);
  step.servers.add(entry.server);
  if (entry.aborts) step.aborts = addAborts(step.aborts, entry.aborts);
  if (happening !== null) for (const note of happening.notes) step.notes.add(note);
  if (happening?.member) step.members = (step.members ?? new Map()).set(happening.member, last);
  if (happening === null && entry !== step.entry) {
    step.pace ??= new Pace(step.entry.first, step.entry.latencyMillis);
    step.pace.add(entry.first, latencyMillis);
  }
  if (transfer !== null && step.entry.transfer !== null) {
    if (entry !== step.entry) addTransfer(step.entry.transfer, transfer);
    if (transfer.partitions.all.some(hasRecords)) step.lastRecords = last;
  }
  return (itemsOf(step) - before) * ITEM_BYTES + (transfer === null && description !== null ? keep(step, description) : 0);
}

function keep(step: Step, description: Description): number {
  const { request, response } = description;
  const earlier = step.descriptions.get(request.text);
  step.descriptions.set(request.text, description);
  step.hasVaried ||= earlier !== undefined && earlier.response.text !== response.text;
  return earlier === undefined ? 3 * ITEM_BYTES + phraseText(request).length + phraseText(response).length : 0;
}

function itemsOf({ entry, servers, notes, members, pace }: Step): number {
  const buckets = pace === null ? 0 : pace.intervals.buckets.size + pace.latencies.buckets.size;
  return servers.size + notes.size + (members?.size ?? 0) + buckets + (entry.transfer?.partitions.all.length ?? 0);
}
