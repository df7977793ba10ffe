import { maxOf } from '../../../base/collections.ts';
import type { Topic } from '../../entities/topics.ts';
import { isInDoubt } from '../../entities/traffic.ts';
import type { Model } from '../../model/model.ts';
import { lengthOf } from '../consumers/commit-rhythm.ts';
import { type GroupEvidence, hasStopped } from './evidence.ts';
import { isCapturedAtClient, showsAllFetches } from './fetch-activity.ts';
import { type Advance, showsWrites } from './rates.ts';
import { pollSecondsOf } from './stalls.ts';

/** If a lag shows no trend in this time, a longer capture is unlikely to help. */
const STEADY_SECONDS = 120;

/** Why a group's progress is unknown. */
export type Obstacle =
  | 'incomplete'
  | 'share-group'
  | 'never-commits'
  | 'no-members'
  | 'transactions-unseen'
  | 'no-offset'
  | 'coordinator-unseen'
  | 'captured-at-client'
  | 'leaders-unseen'
  | 'topic-unnamed'
  | 'may-be-long-batch'
  | 'steady-lag'
  | 'too-short';

/** The first reason that applies. `advance` has the group's commits and the writes over time, if those could be measured. */
export function obstacleOf(model: Model, evidence: GroupEvidence, advance: Advance | null): Obstacle {
  const { members, offsets, partitions, span } = evidence;
  const hasOffsets = offsets.length > 0;
  if (offsets.some(isInDoubt)) return 'transactions-unseen';
  if (hasOffsets && offsets.every(({ committed }) => committed.value === null)) return 'no-offset';
  if (hasStopped(model, evidence)) return 'no-members';
  if (lacksCoordinator(evidence)) return 'coordinator-unseen';

  const isWithinPollInterval = lengthOf(span) <= maxOf(members, pollSecondsOf);
  if (!hasOffsets && !isWithinPollInterval) return 'never-commits';

  const isBehind = partitions.some(({ status }) => status === 'behind');
  const hasAdvanced = partitions.some(({ consumer }) => consumer.advancedAt !== null);
  if (!hasAdvanced) {
    if (members.length === 0) return 'no-members';
    if (isBehind || !hasOffsets) return isWithinPollInterval ? 'may-be-long-batch' : 'too-short';
  }

  const lacksLogEnd = partitions.some(({ status, committed }) => committed !== null && status === 'unknown');
  const lacksWriteRate = advance !== null && !showsWrites(advance);
  if (lacksLogEnd || lacksWriteRate) return whyLogEndsAreMissing(model, evidence);

  const isMeasuredLongEnough = advance !== null && lengthOf(advance) >= STEADY_SECONDS;
  return isBehind && isMeasuredLongEnough ? 'steady-lag' : 'too-short';
}

function lacksCoordinator({ members, offsets, partitions }: GroupEvidence): boolean {
  if (offsets.length === 0) return members.every(({ hasLostCoordinator }) => hasLostCoordinator);

  // `partitions` has only those of the offsets whose latest commits the capture would show.
  return partitions.every(({ committed }) => committed === null);
}

function whyLogEndsAreMissing(model: Model, { partitions, topics }: GroupEvidence): Obstacle {
  if (partitions.some(({ partition, logEnd }) => logEnd === null && mayHaveOtherName(partition.topic, topics))) return 'topic-unnamed';
  if (isCapturedAtClient(model)) return 'captured-at-client';
  return showsAllFetches(model) ? 'too-short' : 'leaders-unseen';
}

/** Whether the log ends of a topic may be stored under its id while its commits have its name, or the reverse (KIP-516). */
function mayHaveOtherName(topic: Topic, groupTopics: readonly Topic[]): boolean {
  return topic.isUnnamed || (topic.id === null && groupTopics.some(({ isUnnamed }) => isUnnamed));
}
