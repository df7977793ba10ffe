import { getOrCreate } from '../../base/collections.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import { isAfter, isBefore } from '../../request/instants.ts';
import { Disruption, type TraceEntry } from './step.ts';

// An entry is one exchange or connection event, and a step is one line of `trace` for a client's similar entries. The start of one step can
// interrupt others: a JoinGroup interrupts a step of Fetches. Interruptions are logged with their times, because exchanges arrive in order
// of completion: a long poll may arrive after a JoinGroup that it preceded, and then still belongs to the old step.

/** A log is a linked list, so the part that no reader needs any more is garbage-collected. */
interface Link {
  next: Interruption | null;
}

interface Interruption extends Link {
  readonly at: PacketPosition;
}

/**
 * The interruptions of one client, in two kinds of logs. Each step watches one log of each kind:
 *
 * - One log for each level of `Disruption` (minor, major, total), with the entries of at least that level. A step watches the log of the
 *   weakest level that ends it (`endedBy`).
 * - Two logs for each API, with its disruptive and its routine entries, except those of the setup. A step watches the opposite log: a
 *   failed Fetch (disruptive) ends a step of normal Fetches (routine), and the reverse.
 */
export class Interruptions {
  readonly #tailsByLogName = new Map<string, Link>();

  /** Logs the first entry of a step as an interruption of other steps. */
  record(entry: TraceEntry): void {
    const { mergeRule, apiKey, first } = entry;
    for (let level = Disruption.minor; level <= mergeRule.disruption; level++) this.#append(`at least ${level}`, first);

    const category = isDisruptive(entry) ? 'disruptive' : 'routine';
    if (mergeRule.kind !== 'setup') this.#append(`${apiKey} ${category}`, first);
  }

  /** Watches for further interruptions of the step that begins with this entry. */
  watch(entry: TraceEntry): InterruptionWatch {
    const oppositeCategory = isDisruptive(entry) ? 'routine' : 'disruptive';
    const disruptionLog = this.#tailOf(`at least ${entry.mergeRule.endedBy}`);
    const apiLog = this.#tailOf(`${entry.apiKey} ${oppositeCategory}`);
    return new InterruptionWatch(entry.first, disruptionLog, apiLog);
  }

  #tailOf(logName: string): Link {
    return getOrCreate(this.#tailsByLogName, logName, () => ({ next: null }));
  }

  #append(logName: string, at: PacketPosition): void {
    const interruption = { at, next: null };
    this.#tailOf(logName).next = interruption;
    this.#tailsByLogName.set(logName, interruption);
  }
}

/** One step's positions in its two logs. */
export class InterruptionWatch {
  readonly #stepStart: PacketPosition;
  #disruptionCursor: Link;
  #apiCursor: Link;

  constructor(stepStart: PacketPosition, disruptionCursor: Link, apiCursor: Link) {
    this.#stepStart = stepStart;
    this.#disruptionCursor = disruptionCursor;
    this.#apiCursor = apiCursor;
  }

  /** Whether the step was interrupted between its start and `now`. */
  isInterruptedAt(now: PacketPosition): boolean {
    this.#disruptionCursor = this.#skipToStepStart(this.#disruptionCursor);
    this.#apiCursor = this.#skipToStepStart(this.#apiCursor);
    return hasHappenedBy(this.#disruptionCursor.next, now) || hasHappenedBy(this.#apiCursor.next, now);
  }

  #skipToStepStart(cursor: Link): Link {
    let link = cursor;
    while (link.next !== null && this.#precedesStep(link.next)) link = link.next;
    return link;
  }

  /** An interruption in the step's own first packet is skipped too. Otherwise a reconnect would end its own `connect` step. */
  #precedesStep({ at }: Interruption): boolean {
    return at === this.#stepStart || isBefore(at, this.#stepStart);
  }
}

function hasHappenedBy(interruption: Interruption | null, now: PacketPosition): boolean {
  return interruption !== null && !isAfter(interruption.at, now);
}

export function isDisruptive({ mergeRule }: TraceEntry): boolean {
  return mergeRule.disruption !== Disruption.none;
}
