import { memberships } from '../../entities/groups/memberships.ts';
import { MIN_STALL_SECONDS } from '../../model/consumers/group-offset.ts';
import type { Member } from '../../model/groups/members.ts';
import { type Model, memoized } from '../../model/model.ts';
import { secondsOf } from '../../model/statistics/series.ts';

// Divides the life of a group into runs: periods in which it had a member, or lacked one only during a restart.

export interface GroupRun {
  readonly firstMember: Member;
  /** Its first request and its last, in seconds since 1970. */
  readonly from: number;
  to: number;
  /** The capture has no earlier run of the group. */
  readonly isFirst: boolean;
  next: GroupRun | null;
}

export function runOf(model: Model, member: Member): GroupRun | undefined {
  return runsByMember(model).get(member);
}

const runsByMember = memoized((model) => {
  const runs = new Map<Member, GroupRun>();
  for (const { members } of memberships(model).values()) {
    let run: GroupRun | null = null;
    for (const [index, member] of members.entries()) {
      const from = secondsOf(member.request.sentAt);
      // A consumer that exceeds `max.poll.interval.ms` leaves, and later joins again on the same connection.
      const hasRejoined = members[index - 1]?.lastRequest.endpoint === member.request.endpoint;
      if (run === null || (from - run.to >= MIN_STALL_SECONDS && !hasRejoined)) {
        const next: GroupRun = { firstMember: member, from, to: from, isFirst: index === 0, next: null };
        if (run !== null) run.next = next;
        run = next;
      }

      run.to = Math.max(run.to, secondsOf(member.lastRequest.answeredAt));
      runs.set(member, run);
    }
  }
  return runs;
});
