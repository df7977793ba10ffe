import { clientModels } from './client-models.ts';
import type { Evidence } from './network.ts';
import { type Partition, sumOf } from './partition.ts';
import { type Story, TICK_SECONDS } from './story.ts';
import { type Period, showsConnection, showsHost, showsTime } from './view.ts';
import type { World } from './world.ts';

// These limits leave room on purpose: a property applies only where any reasonable threshold gives the same answer.

/** So few waiting records, or so small an error in a lag, prove nothing. */
export const MARGIN_RECORDS = 10;
/** Three automatic commits. An offset that stands still for less is not a stall by any measure. */
const MIN_STANDSTILL_SECONDS = 15;
/** After this long, a stall rules out a healthy state. */
const STALL_SECONDS = 60;
/** After this long, a stall must be reported. */
const LONG_STALL_SECONDS = 120;
/** A consumer that is seen for less before it exits may be a job. */
const LONG_RUNNING_SECONDS = 90;

/** The oracle: what was true at the end of a view, and how much of that the view proves. It uses no code of the product. */
export class Truth {
  readonly story: Story;
  /** The time of the last packet that is judged. */
  readonly end: number;
  readonly #partitions: readonly Partition[];
  readonly #evidence: readonly Evidence[];
  /** The start of the view, the end of its break, or the coordinator's return to it. Anything may have happened before. */
  readonly #watchedSince: number;

  constructor({ story, partitions, network }: World, end: number) {
    const { view, move } = story;
    this.story = story;
    this.end = end;
    this.#partitions = partitions;
    this.#evidence = network.evidence.filter((each) => each.at <= end && showsTime(view, each.at) && showsConnection(view, each));

    const resumedAt = view.break && view.break.to <= end ? view.break.to : view.from;
    const returnedAt = move && view.lacksSecondBroker ? Math.min(move.to, end) : view.from;
    this.#watchedSince = Math.max(resumedAt, returnedAt);
  }

  get showsGroupOffsets(): boolean {
    return this.#evidence.some(({ kind }) => kind === 'commit' || kind === 'assignment');
  }

  get isHealthyStream(): boolean {
    return this.story.workload.kind === 'stream' && this.story.events.length === 0;
  }

  get isHealthyWithLargeSteps(): boolean {
    const { workload, events } = this.story;
    return (workload.kind === 'transactions' || workload.kind === 'files') && events.length === 0;
  }

  /** The group's highest total lag at one time in the view. A commit follows the writes of its tick, so those count too. */
  get peakLag(): number {
    let peak = 0;
    for (let time = this.story.view.from; time <= this.end; time += TICK_SECONDS) {
      const lagBeforeCommit = (partition: Partition) => {
        const { committed, lag } = partition.sampleAt(time);
        return committed + lag - partition.sampleAt(time - TICK_SECONDS).committed;
      };
      peak = Math.max(peak, sumOf(this.#partitions, lagBeforeCommit));
    }
    return peak;
  }

  /** A long batch looks like a hang, unless the view shows earlier ones. Three commits enclose two of them. */
  get showsHealthyBatches(): boolean {
    const { workload, events, view } = this.story;
    if (workload.kind !== 'batches' || events.length > 0) return false;

    const visible = this.#partitions.filter((partition) => showsHost(view, partition.sampleAt(this.end).host));
    return visible.length > 0 && visible.every((partition) => this.#distinctCommitCount(partition) >= 3);
  }

  /** The view shows a job's run from its join to its leave. It has no end of a run without the start, which would look like an exit. */
  get showsFinishedJob(): boolean {
    const { workload, view } = this.story;
    if (workload.kind !== 'job') return false;

    const edges = view.break ? [view.from, view.break.from, view.break.to] : [view.from];
    if (edges.some((at) => this.#hasOwnerAt(at) || this.#hasOwnerAt(at - TICK_SECONDS))) return false;

    const firstStart = Math.ceil(this.#watchedSince / workload.everySeconds) * workload.everySeconds;
    return this.#partitions.some((partition) => {
      const runCount = this.#watched(partition, 'assignment').filter(({ at }) => at >= firstStart).length;
      return runCount > (this.#hasOwnerAt(this.end) ? 1 : 0);
    });
  }

  /** A partition is stalled at the end, whether or not the view proves it. */
  get isStalled(): boolean {
    return this.#partitions.some((partition) => this.#isStalledFor(partition, STALL_SECONDS));
  }

  get showsStall(): boolean {
    return this.#partitions.some((partition) => this.#showsStallFor(partition, STALL_SECONDS));
  }

  get showsLongStall(): boolean {
    return this.#longStalls().length > 0;
  }

  /** A partition in a long stall had an earlier one within the view, and recovered from it. */
  get showsSecondStall(): boolean {
    if (this.story.workload.kind !== 'stream') return false;
    return this.#longStalls().some((partition) => this.#pastStandstills(partition).some(({ from, to }) => to - from >= STALL_SECONDS));
  }

  /** The first time, well before the end, at which a partition has been blocked for long enough to be reported; null if there is none. */
  get earlierStallTime(): number | null {
    const { view, workload } = this.story;
    if (workload.kind !== 'stream') return null;

    const seconds = STALL_SECONDS + MIN_STANDSTILL_SECONDS;
    for (let time = view.from + seconds; time < this.end - MIN_STANDSTILL_SECONDS; time += MIN_STANDSTILL_SECONDS) {
      const hasWaited = (partition: Partition) =>
        partition.samplesBetween(time - seconds, time).every(({ isBlocked, lag }) => isBlocked && lag > 0);
      if (this.#partitions.some(hasWaited)) return time;
    }
    return null;
  }

  /** A stopped consumer's successor joined at a coordinator outside the view. Its commits show that the stall ended, but not when. */
  get hidesSuccessor(): boolean {
    const { events, move, view } = this.story;
    if (move === null || !view.lacksSecondBroker || move.to > this.end) return false;

    const hasStopped = events.some(({ at, kind }) => (kind === 'exits' || kind === 'is killed') && at < move.from);
    return hasStopped && events.some(({ at, kind }) => kind === 'restarts' && at >= move.from && at < move.to);
  }

  /** Whether any committed offset stood still in a period, apart from its first and last second. */
  hasUnchangedOffset({ from, to }: Period): boolean {
    return this.#partitions.some((partition) => partition.sampleAt(from + 1).committed === partition.sampleAt(to - 1).committed);
  }

  /** All consumers have exited or were killed, and records have waited long since. */
  get showsAbandonedGroup(): boolean {
    return this.#haveAllStopped() && this.showsLongStall;
  }

  /** At the broker, the lag fell clearly in each of the last three half minutes, and no member was stuck or too slow. */
  get showsShrinkingLag(): boolean {
    const { workload } = this.story;
    const since = this.end - 90;
    if (!this.#showsAllWrittenOffsets || workload.kind !== 'stream' || since <= this.#watchedSince) return false;

    const samples = this.#partitions.flatMap((partition) => partition.samplesBetween(since, this.end));
    if (samples.some(({ isBlocked, isMemberSlow }) => isBlocked || isMemberSlow)) return false;

    const lagAt = (time: number) => sumOf(this.#partitions, (partition) => partition.sampleAt(time).lag);
    return [60, 30, 0].every((ago) => lagAt(this.end - ago) < lagAt(this.end - ago - 30) - 2 * MARGIN_RECORDS);
  }

  /** Whether a stall that was last seen at this time must be one that still lasts. */
  isAfterPastStalls(time: number): boolean {
    const ends = this.#partitions.flatMap((partition) => this.#pastStandstills(partition)).map(({ to }) => to);
    return time > Math.max(this.#watchedSince, ...ends) + MIN_STANDSTILL_SECONDS;
  }

  /** Whether a long stall had begun by this time. The commit that ended an earlier stall is not part of it. */
  isInLongStall(time: number): boolean {
    const justBefore = Math.min(time, this.end) - TICK_SECONDS;
    return this.#longStalls().some((partition) => partition.sampleAt(justBefore).committed === partition.sampleAt(this.end).committed);
  }

  /** An upper bound for a topic's lag from shortly before this time to the end. */
  maxLagSince(topicName: string | null, time: number): number {
    const from = Math.min(time, this.end) - MIN_STANDSTILL_SECONDS;
    const partitions = this.#partitions.filter(({ topic }) => topic.name === topicName);
    return sumOf(partitions, (partition) => Math.max(...partition.samplesBetween(from, this.end).map(({ lag }) => lag)));
  }

  /** A lower bound for a topic's lag, whenever it is measured shortly before the end. A log end may be half a minute old on a member's host. */
  minLagAtEnd(topicName: string | null): number {
    const from = this.end - (this.story.view.host === null ? 1 : 3) * MIN_STANDSTILL_SECONDS;
    const partitions = this.#partitions.filter(({ topic }) => topic.name === topicName);
    return sumOf(partitions, (partition) => Math.min(...partition.samplesBetween(from, this.end).map(({ lag }) => lag)));
  }

  /** Otherwise a log end is seen only when its consumer fetches. */
  get #showsAllWrittenOffsets(): boolean {
    const { view, writing } = this.story;
    return view.host === null && (writing.acks !== 0 || writing.showsReplication);
  }

  /** In a fetch session that is older than the view, a paused partition looks like one whose followers lack the writes with acks=1. */
  #mayBeUnreplicated(partition: Partition): boolean {
    const { client, writing } = this.story;
    if (writing.acks !== 1 || writing.showsReplication || !clientModels[client].hasFetchSession) return false;

    const isFetched = this.#evidence.some((each) => each.kind === 'fetch' && each.partition === partition);
    return !isFetched && this.#evidence.some(({ kind }) => kind === 'fetch');
  }

  /** The partitions whose long stall is seen at the broker, after five commits that show how often the group usually commits. */
  #longStalls(): Partition[] {
    if (this.story.view.host !== null || this.#mayLookLikeJob()) return [];
    return this.#partitions.filter((each) => this.#showsStallFor(each, LONG_STALL_SECONDS) && this.#distinctCommitCount(each) >= 5);
  }

  #isStalledFor(partition: Partition, seconds: number): boolean {
    // A job is not expected to read between its runs.
    if (this.story.workload.kind === 'job') return false;

    const isKnownTopic = this.#evidence.some((each) => each.kind !== 'produce' && each.partition.topic === partition.topic);
    const since = this.#latestStartOfStall(seconds);
    if (!isKnownTopic || partition.sampleAt(since).lag <= MARGIN_RECORDS) return false;

    // While its member works off a backlog elsewhere, a paused partition looks like one that awaits its turn.
    const samples = partition.samplesBetween(since, this.end);
    if (samples.filter(({ isMemberBusy }) => isMemberBusy).length > samples.length / 4) return false;

    const { committed } = partition.sampleAt(this.end);
    return since > this.#watchedSince && samples.every((sample) => sample.isBlocked && sample.committed === committed);
  }

  #showsStallFor(partition: Partition, seconds: number): boolean {
    if (!this.#isStalledFor(partition, seconds) || this.#mayBeUnreplicated(partition)) return false;

    const wouldShowCommits = partition.samplesBetween(this.#watchedSince, this.end).every(({ host }) => showsHost(this.story.view, host));
    const logEnds = this.#watched(partition, 'produce', 'fetch').filter(({ at }) => at <= this.#latestStartOfStall(seconds));
    const logEnd = logEnds.at(-1);
    // Without a commit, the committed offset is at most the first log end that was seen.
    const committed = this.#watched(partition, 'commit', 'assignment').at(-1) ?? logEnds[0];
    if (!wouldShowCommits || !logEnd || !committed) return false;

    return logEnd.offset - committed.offset > MARGIN_RECORDS;
  }

  /** A group that works in batches gets the time of three further batches. */
  #latestStartOfStall(seconds: number): number {
    const { workload } = this.story;
    return this.end - seconds - (workload.kind === 'batches' ? 3 * workload.batchSeconds : 0);
  }

  /** The periods in the view in which records waited for a commit, and which a commit ended. */
  #pastStandstills(partition: Partition): Period[] {
    const periods: Period[] = [];
    let start = partition.sampleAt(this.story.view.from);
    for (const sample of partition.samplesBetween(start.at, this.end)) {
      const hasAdvanced = sample.committed > start.committed;
      if (hasAdvanced && sample.at - start.at >= MIN_STANDSTILL_SECONDS) periods.push({ from: start.at, to: sample.at });
      if (hasAdvanced || sample.lag === 0) start = sample;
    }
    return periods;
  }

  /** The last consumer exited cleanly, and the view shows either its start or too little of its run. */
  #mayLookLikeJob(): boolean {
    const events = this.story.events.filter(({ at }) => at <= this.end);
    const last = events.at(-1);
    if (last?.kind !== 'exits' || !this.#haveAllStopped()) return false;

    const showsStart = events.some(({ at, host, kind }) => kind === 'restarts' && host === last.host && at >= this.story.view.from);
    return showsStart || last.at - this.#watchedSince < LONG_RUNNING_SECONDS;
  }

  #haveAllStopped(): boolean {
    const lastEventByHost = new Map(this.story.events.filter(({ at }) => at <= this.end).map(({ host, kind }) => [host, kind]));
    return [...lastEventByHost.values()].filter((kind) => kind === 'exits' || kind === 'is killed').length === this.story.hostCount;
  }

  #hasOwnerAt(time: number): boolean {
    return this.#partitions.some((partition) => partition.sampleAt(time).host !== null);
  }

  #distinctCommitCount(partition: Partition): number {
    return new Set(this.#watched(partition, 'commit').map(({ offset }) => offset)).size;
  }

  /** The evidence of these kinds since the last break. */
  #watched(partition: Partition, ...kinds: readonly Evidence['kind'][]): Evidence[] {
    return this.#evidence.filter((each) => each.partition === partition && each.at >= this.#watchedSince && kinds.includes(each.kind));
  }
}
