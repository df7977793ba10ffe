import { elapsed, inOrder, isAfter, isBefore, type Span, spanOf } from '../../../request/instants.ts';
import { connectionOf } from '../../entities/connections/connections.ts';
import type { FetchPosition } from '../../entities/consumers/positions.ts';
import { type Group, groupAt } from '../../entities/groups/groups.ts';
import { isMemberOf } from '../../entities/groups/memberships.ts';
import { type Partition, topicAt } from '../../entities/topics/topics.ts';
import type { RewindRun } from '../../model/consumers/commit-rewinds.ts';
import type { Model } from '../../model/model.ts';
import { secondsOf } from '../../model/statistics/series.ts';
import type { Timed } from '../statistics/episodes.ts';
import { replacementsOf } from '../topics/replacements.ts';
import { positionsOfGroup } from './partition-consumers.ts';
import { rewindsAmong } from './stalls/offset-changes.ts';

/** The commits of a group that went back in one partition. */
export interface Rewinds extends Span, Timed {
  readonly run: RewindRun;
  readonly group: Group;
  readonly partition: Partition;
}

/** The committed offsets that went back again and again without a reason that the capture shows, in order of time. */
export function repeatedRewindsOf(model: Model): Rewinds[] {
  const allRewinds = model.offsets.rewinds.runs.all().map((run) => rewindsOf(model, run));
  return inOrder(allRewinds.filter((rewinds) => !isExplainedByStartingOver(model, rewinds)));
}

/** Whether a consumer that assigns its own partitions overwrote the commit of another one that was still connected. */
export function hasTwoCommitters(model: Model, { run, group }: Rewinds): boolean {
  const { request, previousCommit } = run.latest;
  if (request.endpoint === previousCommit.endpoint || isMemberOf(model, request.client, group)) return false;

  const disconnectedAt = connectionOf(model, previousCommit)?.ended ?? null;
  return disconnectedAt === null || isAfter(disconnectedAt, request.answeredAt);
}

/**
 * Whether the application may seek back on purpose, to retry or replay records. In commits, that looks the same as a fault. It is ruled out
 * by a second committer, or by a connection that fetched the partition throughout the latest rewind while no fetch went back.
 */
export function maySeekOnPurpose(model: Model, rewinds: Rewinds): boolean {
  if (hasTwoCommitters(model, rewinds)) return false;

  const { run, group, partition, first, millis } = rewinds;
  const { request, previousCommit, from } = run.latest;
  const positions = positionsOfGroup(model, { group, partition, lastCommit: request });
  if (positions.some(({ latestReread }) => latestReread !== null && isAfter(latestReread.last, first))) return true;

  // A connection that kept reading during the rewinds rules out seeks. It need not outlast the latest one, since the capture may end there,
  // or a restart may go back to the stale offset. That half of their time is enough is a heuristic.
  const hasReadOn = (position: FetchPosition) =>
    isBefore(position.request.sentAt, first) && elapsed(first, position.lastConfirmation()) > millis / 2;
  if (positions.some(hasReadOn)) return false;

  // To seek, franz-go cancels its pending Fetch by closing the connection. So the records come again on a new one.
  const isOlder = (position: FetchPosition) => isBefore(position.request.sentAt, previousCommit.sentAt);
  if (positions.some((position) => !isOlder(position) && position.deliveredFrom >= 0 && position.deliveredFrom < from)) return true;

  return !positions.filter(isOlder).some((position) => elapsed(request.sentAt, position.lastConfirmation()) > 0);
}

function rewindsOf(model: Model, run: RewindRun): Rewinds {
  const { groupId, nameOrId, index, server } = run.offset;
  const span = spanOf([run.request, run.latest.request]);
  const partition = topicAt(model, nameOrId, server).partition(index);
  return { ...span, millis: elapsed(span.first, span.last), run, group: groupAt(model, groupId, server), partition };
}

/** Whether the log was replaced or truncated, or the consumer sought its beginning, at least half as often as the commits went back. */
function isExplainedByStartingOver(model: Model, { run, partition, first, last }: Rewinds): boolean {
  const { log, topic, index } = partition;
  const replacements = replacementsOf(model, topic).filter((each) => isAfter(each.last, first) && isBefore(each.first, last));
  const truncations = rewindsAmong(log?.highWatermark.points() ?? []).filter(
    ({ time }) => secondsOf(first) < time && time < secondsOf(last),
  );
  const seekCount = model.fetchers.countLogStartLookups(run.latest.request.client, index, log?.logStartOffset ?? 0);
  return Math.max(replacements.length, truncations.length, seekCount) >= run.count / 2;
}
