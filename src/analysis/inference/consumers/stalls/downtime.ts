import { maxBy } from '../../../../base/collections.ts';
import { lengthOf, type Period } from '../../../../base/period.ts';
import type { CommittedOffset } from '../../../entities/consumers/offsets.ts';
import { MIN_STALL_SECONDS } from '../../../model/consumers/group-offset.ts';
import type { Member } from '../../../model/groups/members.ts';
import type { Model } from '../../../model/model.ts';
import { absenceOf } from '../../groups/presence.ts';
import { type GroupRun, runOf } from '../../groups/runs.ts';
import { RESTART_SECONDS } from '../consumers.ts';
import { frameworkOf } from '../frameworks.ts';
import { historyOf } from '../group-partitions.ts';
import { isBetweenRuns, kindOfConsumer } from './batch-jobs.ts';
import type { Consumer } from './consumer.ts';
import type { Wait } from './waits.ts';

// Finds the "downtime" in a wait: a period in which all consumers of a service were gone. No commit interval explains such a period.
// Times are seconds since 1970.

/** The longest downtime in a wait, or null. One that is over counts only if it took longer than a restart. */
export function downtimeIn(model: Model, wait: Wait, consumer: Consumer): Period | null {
  const history = historyOf(wait.consumed);
  if (history === null || wait.state === 'stuck') return null;

  const member = wait.pause === null ? (history.advancingMember ?? history.member) : wait.pause.before.member;
  const firstRun = member && runOf(model, member);
  if (!firstRun || firstRun.to >= wait.to || !isService(model, history, member, firstRun)) return null;

  const downtimes: Period[] = [];
  for (let run: GroupRun | null = firstRun; run !== null && run.to < wait.to; run = run.next) {
    const downtime = { from: Math.max(run.to, wait.from), to: Math.min(run.next?.from ?? wait.to, wait.to) };
    const isOngoing = downtime.to === wait.to && hasExited(model, wait, consumer);
    // A member that did not join in the capture was there all the time.
    const hasEndedWithJoin = run.next?.firstMember.isNew ?? false;
    if (isOngoing ? lengthOf(downtime) >= MIN_STALL_SECONDS : hasEndedWithJoin && outlastsRestart(downtime)) downtimes.push(downtime);
  }
  return downtimes.length === 0 ? null : maxBy(downtimes, lengthOf);
}

export function outlastsRestart(downtime: Period | null): boolean {
  return downtime !== null && lengthOf(downtime) >= RESTART_SECONDS;
}

/** A consumer that was seen only briefly may be a script that exits without closing its consumer. */
function isService(model: Model, offset: CommittedOffset, member: Member, run: GroupRun): boolean {
  if (frameworkOf(member.lastRequest.client) !== null) return true;
  if (lengthOf(run) < RESTART_SECONDS || offset.pauses.some((pause) => isBetweenRuns(model, offset, pause))) return false;
  return kindOfConsumer(model, offset, { member, lastCommit: offset.lastCommit }) === 'service';
}

/** Silence within the session timeout proves nothing, since some libraries send no heartbeats while they process a batch. */
function hasExited(model: Model, { state, to }: Wait, { member }: Consumer): boolean {
  if (member === null || (state !== 'left' && state !== 'silent')) return false;

  const absence = absenceOf(model, member, to);
  return absence !== null && (absence.isGone || absence.kind === 'disconnected');
}
