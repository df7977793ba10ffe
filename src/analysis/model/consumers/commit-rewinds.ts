import { MAX_REWIND_RUNS } from '../../../limits.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { elapsed, isBefore } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { REPETITION_MILLIS } from '../../../request/timings.ts';
import { Store } from '../memory/bounded.ts';
import { NO_PAUSES, type Pauses, withPause } from '../statistics/pauses.ts';
import type { Commit, GroupOffset } from './group-offset.ts';

/** Fewer rewinds in one partition are forgotten: an operator or a seek may need a second and a third attempt. */
const MIN_REWINDS = 4;

/** An accepted commit that was lower than the committed offset before it. */
export interface Rewind {
  readonly request: RequestInfo;
  readonly from: number;
  readonly to: number;
  /** The commit before it. */
  readonly previousCommit: RequestInfo;
}

/** Rewinds in one partition, each within {@link REPETITION_MILLIS} of the one before. */
export interface RewindRun {
  readonly offset: GroupOffset;
  /** The first commit that went back. */
  readonly request: RequestInfo;
  latest: Rewind;
  count: number;
  /** How many of these commits have already been counted for another partition of the topic, which they also took back. */
  sharedCount: number;
  pauses: Pauses;
  /** The commits that have advanced the offset since the latest rewind. */
  advances: { readonly first: PacketPosition; readonly last: PacketPosition } | null;
}

/** Finds the committed offsets that go back again and again. */
export class CommitRewinds extends Store {
  readonly runs = this.list<RewindRun>('runs of commits that went back', MAX_REWIND_RUNS);
  readonly #latestRuns = this.map<GroupOffset, RewindRun>('committed offsets that went back', MAX_REWIND_RUNS);
  /** The run that got the latest rewind. A commit's partitions are recorded one after another. */
  #previousRun: RewindRun | null = null;

  /** Call it before the commit is stored in `offset`. `at` is when the commit took effect. */
  recordCommit(offset: GroupOffset, { request, offset: to }: Commit, at: PacketPosition): void {
    const { lastCommit: previousCommit } = offset;
    const from = offset.committed.value;
    if (from === null || previousCommit === null || to === from) return;

    if (to > from) this.#recordAdvance(offset, at);
    else if (isCertainlyAfter(request, previousCommit)) this.#recordRewind(offset, { request, from, to, previousCommit });
  }

  #recordAdvance(offset: GroupOffset, at: PacketPosition): void {
    const run = this.#latestRuns.get(offset);
    if (run !== undefined) run.advances = { first: run.advances?.first ?? at, last: at };
  }

  #recordRewind(offset: GroupOffset, rewind: Rewind): void {
    const { request } = rewind;
    const isShared = this.#previousRun?.latest.request === request && this.#previousRun.offset.nameOrId === offset.nameOrId;

    let run = this.#latestRuns.get(offset);
    const pauseMillis = elapsed(run?.latest.request.answeredAt ?? null, request.answeredAt);
    if (run === undefined || pauseMillis > REPETITION_MILLIS) {
      run = { offset, request, latest: rewind, count: 0, sharedCount: 0, pauses: NO_PAUSES, advances: null };
      this.#latestRuns.set(offset, run);
    } else {
      run.pauses = withPause(run.pauses, pauseMillis);
    }

    run.latest = rewind;
    run.count++;
    if (isShared) run.sharedCount++;
    run.advances = null;
    if (run.count === MIN_REWINDS) this.runs.push(run);
    this.#previousRun = run;
  }
}

/**
 * Whether the coordinator handled one commit after another. It keeps the order of one connection's requests. Those of two connections
 * have an order only if they don't overlap, by the clock of one capture.
 */
function isCertainlyAfter(commit: RequestInfo, previous: RequestInfo): boolean {
  if (commit.sentAt.capture !== previous.sentAt.capture) return false;
  if (commit.endpoint === previous.endpoint) return !isBefore(commit.sentAt, previous.sentAt);
  return isBefore(previous.answeredAt, commit.sentAt);
}
