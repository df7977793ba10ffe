import { grouped, indexed, type NonEmpty, sumOf } from '../../../printed/grouped.ts';
import { type Message, message } from '../../../printed/message.ts';
import { groupAt } from '../../entities/groups.ts';
import { topicAt } from '../../entities/topics.ts';
import { knownSince, logOf } from '../../entities/traffic.ts';
import { wouldShow } from '../../findings/coverage.ts';
import { type Finding, latestRequest, type Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { byResource, lines } from '../../findings/see.ts';
import type { Origin } from '../../model/clients.ts';
import type { Cluster } from '../../model/cluster.ts';
import { POLL_INTERVAL_MILLIS } from '../../model/groups.ts';
import type { Member } from '../../model/members.ts';
import { MIN_STALL_SECONDS } from '../../model/offsets.ts';
import { instantAt, secondsAt } from '../../model/series.ts';
import { networkCauses } from '../network/shared/path-faults.ts';
import { lengthOf } from './shared/commit-rhythm.ts';
import { type CommitStall, stallsOf } from './shared/commit-stalls.ts';
import { lagsByGroup, memberName, partitionsIn, RESTART_SECONDS } from './shared/consumers.ts';
import { positionsOfGroup } from './shared/readers.ts';

/** A consumer that keeps fetching may just commit rarely: Connect every 60 s, Streams every 30 s. */
const RARE_COMMIT_SECONDS = 150;

export const consumerStopped: Rule = {
  code: 'consumer-stopped',
  docs: {
    what:
      "A group's committed offset in a partition did not advance for much longer than usual, although records were waiting. " +
      'The finding is only a notice if the capture is too short to tell a hang from a slow poll, a deployment or a scheduled job.',
    routineWhen: 'The application was stopped or paused on purpose.',
    action:
      'If the group has no members, start the application. If the member still sends heartbeats, take a thread dump. ' +
      "If the member's other partitions advance, look for a pause() without a resume().",
  },
  causedBy: [
    'consumer-stuck',
    'transaction-open',
    'group-unsettled',
    'assignment-mismatch',
    'rebalance-slow',
    'clients-fenced',
    'change-broke-requests',
    'throttled',
    'right-missing',
    'broker-stopped',
    'broker-unresponsive',
    ...networkCauses,
  ],
  *find(cluster) {
    const stalls = [...stallsOf(cluster)]
      .filter((stall) => stall.usualSeconds !== null || !stall.isFetching || lengthOf(stall) >= RARE_COMMIT_SECONDS)
      .sort((one, other) => lengthOf(other) - lengthOf(one));
    for (const same of grouped(stalls, (stall) => [stall.lag.group, stall.state, doubtOf(cluster, stall)])) yield findingOf(cluster, same);
  },
};

/** Why the capture can't tell that something is wrong; null if it can. */
function doubtOf(cluster: Cluster, stall: CommitStall): Message | null {
  const { state, usualSeconds: usual, owner, isFetching, lag } = stall;
  if (state === 'resumed')
    return isBetweenRuns(cluster, stall) ? message`the capture is too short to tell whether it is a scheduled job` : null;
  if (stall.isUnconfirmed) return message`a consumer outside the capture may have taken over`;
  const isGone = state === 'left' || state === 'silent';
  if (isGone && mayBeJob(cluster, stall, owner, lag.committer))
    return message`the capture is too short to tell whether it is a job that will run again`;
  if (usual === null && isFetching) return message`the capture is too short to tell whether it just commits rarely`;
  const patience = usual === null ? (owner?.pollIntervalMillis ?? POLL_INTERVAL_MILLIS) / 1000 : 0;
  if (lengthOf(stall) >= Math.max(patience, RESTART_SECONDS)) return null;
  return message`the capture is too short to tell this from ${isGone ? 'a restart' : 'a slow poll or a pause'}`;
}

/** The consumer before a pause left, or was no member and came back on another connection. */
function isBetweenRuns(cluster: Cluster, stall: CommitStall): boolean {
  if (stall.lag.pause === null) return false;
  const { before, endedBy } = stall.lag.pause;
  const hasGone = before.member === null ? before.committer?.endpoint !== endedBy.endpoint : before.member.end?.how === 'left';
  return hasGone && mayBeJob(cluster, stall, before.member, before.committer);
}

/** A job goes once it has read what there is. A service stays on, and one that hangs goes long after its last commit. */
function mayBeJob(cluster: Cluster, { lag, from }: CommitStall, owner: Member | null, committer: Origin | null): boolean {
  const goneAt = secondsAt((owner?.latest ?? committer)?.last);
  const since = Math.max(knownSince(cluster, lag) ?? 0, secondsAt(owner?.origin.first));
  const drainedAt = Math.max(since, lag.committed.passed((logOf(cluster, lag)?.highWatermark.at(since) ?? 0) - 1) ?? 0);
  const isService = owner?.group.isNew !== true && goneAt - drainedAt >= Math.max(RESTART_SECONDS, drainedAt - since);
  return !isService && goneAt - from < RESTART_SECONDS;
}

function consumerState(cluster: Cluster, stalls: NonEmpty<CommitStall>): Message | null {
  const [{ state, owner, lag, isFetching }] = stalls;
  if (state === 'resumed') return message`then it resumed`;
  const names = stalls.flatMap((each) => (each.owner ? [memberName(cluster, each.owner)] : []));
  const who = owner ? say.listed(names) : lag.committer && say.sender(lag.committer);
  if (state === 'overtaken') return message`${who ?? 'the group'} went on with other partitions`;
  if (who === null) return idleMembers(cluster, lag.group);
  if (state === 'silent') return message`${who} fell silent${owner ? ' without leaving the group' : ''}`;
  if (state === 'left') return message`${who} left the group${owner?.end?.reason ? message` (${say.quoted(owner.end.reason)})` : ''}`;
  return owner ? message`${who} stayed in the group${isFetching ? ' and kept fetching' : ''}` : message`the last commit came from ${who}`;
}

/** Those that may have a partition which was assigned before the capture began. */
function idleMembers(cluster: Cluster, group: string): Message | null {
  const committers = new Set(
    lagsByGroup(cluster)
      .get(group)
      ?.map(({ member }) => member),
  );
  const names = cluster.groups
    .membersOf(group)
    .filter(
      (member) => member.assignment === null && !committers.has(member) && wouldShow(cluster, member.latest, member.origin.last, null),
    )
    .map((member) => memberName(cluster, member));
  return names.length === 0 ? null : message`${say.listed(names)} sent heartbeats but no commit`;
}

function findingOf(cluster: Cluster, stalls: NonEmpty<CommitStall>): Finding {
  const [stall] = stalls;
  const { from, to, offset, usualSeconds: usual, lag } = stall;
  const lags = stalls.flatMap((each) => each.lags);
  const origins = stalls.flatMap((each) => each.lag.committer ?? each.owner?.latest ?? []);
  const count = sumOf(stalls, ({ records }) => records);
  const where = say.listed(
    Array.from(
      indexed(lags, ({ topic }) => topic),
      ([topic, same]) => partitionsIn(topic, same),
    ),
  );
  const millis = lengthOf(stall) * 1000;
  const place = lags.length === 1 ? message`at offset ${offset} of ${where}` : message`in ${where}`;
  const effect = message`group ${say.groupName(lag.group)} did not advance ${place} for ${say.duration(millis)}`;
  const rhythm = usual === null ? '' : message` (usually ${say.duration(Math.max(1, Math.ceil(usual)) * 1000)} at most)`;
  // Whether an open transaction is a problem is for its own finding to say.
  const isHeldBack = positionsOfGroup(cluster, lag)
    .flatMap(({ wait, longestWait }) => [wait, longestWait])
    .some((wait) => wait && Math.min(to, secondsAt(wait.until.last)) - Math.max(from, secondsAt(wait.first)) > lengthOf(stall) / 2);
  const doubt = doubtOf(cluster, stall);
  const isHarmful = doubt === null && !isHeldBack && lengthOf(stall) >= RESTART_SECONDS;
  return {
    message: say.joined(
      '; ',
      message`${effect}${rhythm}, and its lag there reached ${say.counted(count, 'record')}`,
      consumerState(cluster, stalls),
    ),
    doubt,
    count,
    first: instantAt(from),
    beganBy: instantAt(from + MIN_STALL_SECONDS / 2),
    last: instantAt(to),
    proof: stall.state === 'resumed' ? (lag.pause?.endedBy.first ?? null) : (latestRequest(origins) ?? lag.committed.seen),
    resourceTypeName: 'GROUP',
    resourceName: lag.group,
    see: lines('OffsetCommit,TxnOffsetCommit,OffsetFetch,LeaveGroup', byResource('GROUP', lag.group)),
    harm: isHarmful ? { kind: 'blocked', clients: new Set(stalls.map(({ owner }) => owner)).size, millis, effect } : null,
    subjects: [
      groupAt(cluster, lag.group, lag.server),
      ...origins.map(({ client }) => client),
      ...lags.map(({ topic }) => topicAt(cluster, topic, lag.server)),
    ],
  };
}
