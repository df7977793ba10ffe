// The clauses on a group's commits and lag, for the group's line under a topic in `summary`. The lag is a number of offsets. The time lag
// is how long the oldest uncommitted record has waited.

import type { ProgressState } from '../../../../contract/traffic-rows.ts';
import { TIME_LAG, timeLagText } from '../../../../wording/lag.ts';
import { literal, message } from '../../../../wording/message.ts';
import { isTrouble, isUpToDate } from '../../../../wording/progress.ts';
import type { Clause } from '../../../../wording/table-rows/block-rows.ts';
import type { Group } from '../../../entities/groups/groups.ts';
import type { ClientTopicTraffic, Topic } from '../../../entities/topics/topics.ts';
import { blindSpotOf } from '../../../inference/capture/blind-spots.ts';
import { isWithoutCommit } from '../../../inference/consumers/group-partitions.ts';
import type { Obstacle } from '../../../inference/consumers/progress/obstacles.ts';
import { NORMAL_WAIT_SECONDS } from '../../../inference/consumers/progress/partitions.ts';
import { isUnsubscribed } from '../../../inference/consumers/subscribers.ts';
import * as say from '../../../names/say.ts';
import { type Lag, lagOver } from '../../shared/consumers/group-lag.ts';
import { isCommittedOffset, type Offset } from '../../shared/consumers/offset-lag.ts';
import { progressText, ratesText } from '../../shared/consumers/progress-text.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { partitionsText } from '../../shared/tables/figures.ts';
import { offsetCountBeforeResumption } from '../../traffic/lag-rows.ts';
import { type Clauses, clause, unusualClause } from './clauses.ts';
import { lagText } from './lag-text.ts';

/** What the capture shows of a group in a topic. */
export interface GroupUse {
  readonly group: Group;
  readonly topic: Topic;
  readonly offsets: readonly Offset[];
  /** What each of the group's clients fetched from the topic. */
  readonly traffic: readonly ClientTopicTraffic[];
}

/** With these obstacles, something looks wrong although no lag shows it. */
const MAY_HIDE_LAG: ReadonlySet<Obstacle> = new Set(['writes-without-offsets', 'throttled', 'stale-commits', 'other-leader']);

/** The state of a group, the rates that show it, and its lag in one topic. `hasFinding` says whether a finding is about the group. */
export function commitClauses(facts: ScopeFacts, use: GroupUse, hasFinding: boolean): Clauses {
  const { topic, offsets } = use;
  if (offsets.length === 0) return clausesWithoutOffsets(facts, use);

  const topicLag = lagOver(facts, offsets, [topic]);
  if (isUnsubscribed(facts.model, offsets.filter(isCommittedOffset), facts.end)) return unsubscribedClauses(facts, use, topicLag);

  return [...progressClauses(facts, use, topicLag, hasFinding), resumedAtLogEndClause(facts, use)];
}

function clausesWithoutOffsets(facts: ScopeFacts, use: GroupUse): Clauses {
  const progress = facts.lag.progressOf(use.group);
  const stateClause = clause(progressText(progress), isTrouble(progress.state));
  if (progress.state === 'idle') return [stateClause];
  return [stateClause, noCommitClause(facts, use)];
}

/** Null for a share group, which doesn't commit, and if the capture could have missed a commit. */
function noCommitClause({ model }: ScopeFacts, { group, topic, traffic }: GroupUse): Clause | null {
  const isShareGroup = traffic.some(({ shareGroup }) => shareGroup !== null);
  if (isShareGroup || blindSpotOf(model, 'commits', { topics: [topic], group }) !== null) return null;

  // An OffsetCommit names a topic by its name or by its id, depending on the version.
  const topicKeys = [topic.name, topic.id].filter((key) => key !== null);
  const hasSentCommit = traffic.some(({ request }) => {
    const commitsByTopic = model.profiles.of(request.client)?.commits;
    return topicKeys.some((key) => commitsByTopic?.has(key));
  });
  return clause(literal(hasSentCommit ? 'no successful commit seen' : 'no commit seen'));
}

/** For a topic to which no member subscribes. The group's state is left out, because it describes the group's other topics. */
function unsubscribedClauses(facts: ScopeFacts, use: GroupUse, topicLag: Lag): Clauses {
  const isLagNotable = hasOverdueRecords(topicLag);
  return [
    clause(lagText(facts, topicLag, use.topic, use.offsets), isLagNotable),
    isLagNotable && timeLagClause(topicLag),
    unusualClause(literal('no member subscribes to this topic, so nothing reduces that lag')),
  ];
}

function progressClauses(facts: ScopeFacts, use: GroupUse, topicLag: Lag, hasFinding: boolean): Clauses {
  const progress = facts.lag.progressOf(use.group);
  const rates = ratesText(facts, progress);
  const isLagNotable = isTrouble(progress.state) ? hasOverdueRecords(topicLag) : isOverdueDespiteCommits(use, topicLag, progress.state);
  const mayHideLag = progress.state === 'unknown' && MAY_HIDE_LAG.has(progress.obstacle);
  const isStateNotable = isTrouble(progress.state) || isLagNotable || mayHideLag;

  const showsLag = topicLag.lag !== null || progress.state !== 'idle';
  // The time lag is a fallback for a line without rates. A finding about the group already says how long the group has stalled.
  const showsTimeLag = isLagNotable && rates === null && !hasFinding;

  return [
    clause(progressText(progress), isStateNotable),
    rates && clause(rates, isStateNotable),
    showsLag && clause(lagText(facts, topicLag, use.topic, use.offsets), isLagNotable),
    showsTimeLag && timeLagClause(topicLag),
    withoutCommitClause(facts, use, isLagNotable),
  ];
}

/** A group without any commit may just commit rarely, or store its offsets outside Kafka, so its lag alone is not unusual. */
function isOverdueDespiteCommits({ offsets }: GroupUse, topicLag: Lag, state: ProgressState): boolean {
  return hasOverdueRecords(topicLag) && !isUpToDate(state) && !offsets.every(isWithoutCommit);
}

/** Says why the lag is only a lower bound. A group that makes no progress already names its stalled partitions. */
function withoutCommitClause(facts: ScopeFacts, use: GroupUse, isUnusual: boolean): Clause | null {
  const partitions = use.offsets.filter(isWithoutCommit);
  if (partitions.length === 0 || facts.lag.progressOf(use.group).state === 'no-progress') return null;
  if (partitions.length === use.offsets.length) return noCommitClause(facts, use);
  return clause(message`no commit seen in ${partitionsText(partitions.map(({ partition }) => partition.index))}`, isUnusual);
}

/** For a group that started during the capture, and read nothing because its earlier commits were at the log end of every partition. */
function resumedAtLogEndClause({ model }: ScopeFacts, { topic, offsets }: GroupUse): Clause | null {
  const committedCount = offsetCountBeforeResumption(model, topic, offsets);
  if (!committedCount) return null;

  const cause = message`had committed all ${say.number(committedCount)} offsets before it started`;
  return unusualClause(message`${cause}, so auto.offset.reset did not apply, and it had nothing to read`);
}

/** Whether the oldest uncommitted record has waited longer than is normal. */
function hasOverdueRecords({ lag, seconds }: Lag): boolean {
  if (!lag?.value || seconds === null) return false;
  return seconds.value >= NORMAL_WAIT_SECONDS;
}

/** How long the oldest uncommitted record has waited. */
function timeLagClause({ lag, seconds }: Lag): Clause | null {
  if (seconds === null) return null;

  // The two lags are shown together only if they describe the same time.
  const isLagFromEarlierTime = Boolean(lag?.asOf);
  if (isLagFromEarlierTime) return null;

  return unusualClause(literal(`${TIME_LAG} ${timeLagText(seconds.value, seconds.bound === 'lower')}`));
}
