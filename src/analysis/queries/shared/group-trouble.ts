import { isTrouble } from '../../../wording/progress.ts';
import type { Group } from '../../entities/groups.ts';
import type { Topic } from '../../entities/topics.ts';
import { isUnsubscribed } from '../../inference/consumers/subscribers.ts';
import { isCommittedOffset } from '../offset-lag.ts';
import { offsetsAbout } from './lookups.ts';
import type { ScopeFacts } from './scope-facts.ts';

/** Whether a group falls behind or makes no progress. With a `topic`, the group must also still subscribe to it. */
export function isInTrouble(facts: ScopeFacts, group: Group, topic?: Topic): boolean {
  if (!isTrouble(facts.lag.progressOf(group).state)) return false;

  const offsetsInTopic = offsetsAbout(facts, [group]).filter((offset) => offset.topic === topic);
  return !isUnsubscribed(facts.model, offsetsInTopic.filter(isCommittedOffset), facts.end);
}
