import { maxBy, type NonEmpty, sumOf } from '../../../../base/collections.ts';
import { commitApis } from '../../../../protocol/schema/api-keys.ts';
import { elapsed } from '../../../../request/instants.ts';
import { literal, message } from '../../../../wording/message.ts';
import * as say from '../../../names/say.ts';
import type { ClientFacts } from './client-facts.ts';
import { line, type ProfileSentence } from './line.ts';
import type { TopicRead } from './topic-uses.ts';
import { ifAny } from './volume-clauses.ts';

/** Longer than the default commit interval of any library; that of Kafka Streams, 30 s, is the longest. */
const COMMIT_DUE_MILLIS = 45_000;

/** How often a client committed what it read in one group. There is one read per topic. The tag `no-commit` marks a client as unusual. */
export function commitClause(facts: ClientFacts, reads: NonEmpty<TopicRead>): ProfileSentence | null {
  return commitCountClause(facts, reads) ?? noCommitClause(facts, reads);
}

/** `12 commits, 2 of them refused`; null if the client sent none for these topics. */
function commitCountClause({ profile }: ClientFacts, reads: readonly TopicRead[]): ProfileSentence | null {
  // Commits are counted for each topic, and one request may name several topics. So the counts can't be added, and the highest is used.
  const topicCounts = reads.flatMap(({ commits }) => commits ?? []).filter(({ sent }) => sent > 0);
  if (topicCounts.length === 0) return null;
  const { sent, refused } = maxBy(topicCounts, (counts) => counts.sent);

  // With 8 commits for one topic and 5 for another, there were 8 to 13 requests. The 8 is exact if the client sent no more in total.
  const requestCount = sumOf([...commitApis], (apiKey) => profile.requests.get(apiKey) ?? 0);
  const isLowerBound = reads.length > 1 && requestCount > sent;
  return line(say.joined(', ', say.atLeastIf(isLowerBound, say.pluralize(sent, 'commit')), ifAny(refused, 'of them refused')));
}

/** For topics without any captured commit: says that the client got records and did not commit them, if the capture proves that. */
function noCommitClause({ profile, members }: ClientFacts, reads: NonEmpty<TopicRead>): ProfileSentence | null {
  const [{ group }] = reads;
  const { firstDelivery, lifeCycle } = profile;
  // `commits` is null if the capture may have missed a commit. Otherwise its counts are 0 here.
  const hasUncommittedRecords = reads.some(({ clientTraffic, commits }) => clientTraffic.records > 0 && commits !== null);
  if (firstDelivery === null || !hasUncommittedRecords) return null;

  // A client that commits other topics in this group does commit. It may fetch those topics from brokers outside the capture.
  const commitsOtherTopics = [...(profile.commits?.values() ?? [])].some((commits) => commits.group === group);
  if (commitsOtherTopics) return null;

  // "Never" requires a whole membership in the capture, from the join to the end. A second start implies that the first run has ended.
  const groupMembers = members.filter(({ groupId }) => groupId === group);
  const hasJoinedInCapture = groupMembers.every(({ isNew }) => isNew);
  const hasEnded = lifeCycle.end !== null || lifeCycle.starts > 1 || groupMembers.some(({ end }) => end?.how === 'left');
  if (hasJoinedInCapture && hasEnded) return line(literal('never committed'), 'no-commit');

  const lastMember = groupMembers.at(-1);
  if (lastMember === undefined) return null;

  return uncommittedTimeClause(elapsed(firstDelivery.answeredAt, lastMember.lastRequest.answeredAt));
}

function uncommittedTimeClause(millis: number): ProfileSentence | null {
  if (Number.isNaN(millis) || millis <= 0) return null;

  const isOverdue = millis > COMMIT_DUE_MILLIS;
  return line(message`no commit in the ${say.duration(millis)} after the first records`, isOverdue && 'no-commit');
}
