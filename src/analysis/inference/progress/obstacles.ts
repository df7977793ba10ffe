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

export function obstacleOf(model: Model, evidence: GroupEvidence, advance: Advance | null): Obstacle {
  const { members, offsets, partitions, topics, span } = evidence;
  if (offsets.some(isInDoubt)) return 'transactions-unseen';
  if (offsets.length > 0 && offsets.every(({ committed }) => committed.value === null)) return 'no-offset';
  if (hasStopped(model, evidence)) return 'no-members';

  const lacksCommits =
    offsets.length > 0
      ? partitions.every(({ committed }) => committed === null)
      : members.every(({ hasLostCoordinator }) => hasLostCoordinator);
  if (lacksCommits) return 'coordinator-unseen';

  const isWithinPollInterval = lengthOf(span) <= maxOf(members, pollSecondsOf);
  if (offsets.length === 0 && !isWithinPollInterval) return 'never-commits';

  const isBehind = partitions.some(({ status }) => status === 'behind');
  const hasAdvanced = partitions.some(({ consumer }) => consumer.advancedAt !== null);
  if (!hasAdvanced && members.length === 0) return 'no-members';
  if (!hasAdvanced && (isBehind || offsets.length === 0)) return isWithinPollInterval ? 'may-be-long-batch' : 'too-short';

  const lacksLogEnds =
    partitions.some(({ status, committed }) => committed !== null && status === 'unknown') || (advance !== null && !showsWrites(advance));
  if (!lacksLogEnds) return isBehind && advance !== null && lengthOf(advance) >= STEADY_SECONDS ? 'steady-lag' : 'too-short';
  if (partitions.some(({ partition, logEnd }) => logEnd === null && mayHaveOtherName(partition.topic, topics))) return 'topic-unnamed';
  if (isCapturedAtClient(model)) return 'captured-at-client';
  return showsAllFetches(model) ? 'too-short' : 'leaders-unseen';
}

/** Whether the log ends of a topic may be stored under its id while its commits have its name, or the reverse (KIP-516). */
function mayHaveOtherName(topic: Topic, groupTopics: readonly Topic[]): boolean {
  return topic.isUnnamed || (topic.id === null && groupTopics.some(({ isUnnamed }) => isUnnamed));
}
