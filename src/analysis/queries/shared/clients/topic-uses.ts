import { groupBy, sumOf } from '../../../../base/collections.ts';
import { committedOffsetsOf } from '../../../entities/consumers/offsets.ts';
import { type FetchPosition, positionsByClient } from '../../../entities/consumers/positions.ts';
import { shareDeliveriesIn, totalDeliveries } from '../../../entities/consumers/shares.ts';
import { abortedRecordsRead } from '../../../entities/producers/producers.ts';
import type { ClientTopicTraffic, Topic } from '../../../entities/topics/topics.ts';
import { hasDroppedAtLimit, wouldShowCommitsOf } from '../../../inference/capture/blind-spots.ts';
import { soleGroupOfTraffic } from '../../../inference/consumers/consumer-groups.ts';
import { countRereadRecords } from '../../../inference/consumers/reread-records.ts';
import type { Commits, Profile } from '../../../model/clients/profile.ts';
import type { DeliveryCounts } from '../../../model/consumers/share-groups/shares.ts';
import type { Member } from '../../../model/groups/members.ts';
import { type Model, memoized } from '../../../model/model.ts';

/** How many of a client's largest topics are listed individually, for writes and for reads. Further topics count only in the sums. */
export const LISTED_TOPICS = 1000;

/** What a client wrote to one topic, or read from it. */
export interface TopicUse {
  /** Whether the topic is among the {@link LISTED_TOPICS} largest. */
  readonly isListed: boolean;
  /** The client's counts of records, batches and bytes in the topic. */
  readonly clientTraffic: ClientTopicTraffic;
}

export interface TopicRead extends TopicUse {
  readonly group: string | null;
  /** How many records the client received more than once. It is counted only for listed topics, and is 0 for the others. */
  readonly recordsAgain: number;
  readonly recordsAborted: number;
  /** Null unless the client reads the topic in a share group. */
  readonly deliveries: DeliveryCounts | null;
  /** Null if the client sent no commit, but the capture might have missed one. */
  readonly commits: Pick<Commits, 'sent' | 'refused'> | null;
}

const deliveriesByClient = memoized((model) => groupBy(shareDeliveriesIn(model), ({ client }) => client));

export function usesInRole(trafficLargestFirst: readonly ClientTopicTraffic[], role: ClientTopicTraffic['role']): TopicUse[] {
  return trafficLargestFirst
    .filter((each) => each.role === role)
    .map((clientTraffic, index) => ({ clientTraffic, isListed: index < LISTED_TOPICS }));
}

export function readsOf(model: Model, profile: Profile, members: readonly Member[], uses: readonly TopicUse[]): TopicRead[] {
  const positionsByTopic = groupBy(positionsByClient(model).get(profile.client) ?? [], ({ topic }) => topic);
  const deliveriesByTopic = groupBy(deliveriesByClient(model).get(profile.client) ?? [], ({ topic }) => topic);

  return uses.map(({ clientTraffic, isListed }) => {
    const positions = positionsByTopic.get(clientTraffic.topic) ?? [];
    const sentCommits = commitsIn(profile, clientTraffic.topic);
    const group = soleGroupOfTraffic(model, clientTraffic)?.id ?? null;
    const deliveries = clientTraffic.shareGroup === null ? null : totalDeliveries(deliveriesByTopic.get(clientTraffic.topic) ?? []);
    const recordsAborted = countAbortedRecords(model, clientTraffic, positions);

    // The fields are repeated below because a spread takes several times the memory, and a client may have many topics.
    if (!isListed) return { clientTraffic, isListed, group, deliveries, recordsAborted, recordsAgain: 0, commits: sentCommits[0] ?? null };

    const areCommitsKnown = sentCommits.length > 0 || wouldShowCommit(model, profile, members, clientTraffic, group);
    const commits = areCommitsKnown ? totalCommits(sentCommits) : null;
    const recordsAgain = countRereadRecords(model, [clientTraffic])?.minRecords ?? 0;
    return { clientTraffic, isListed, group, deliveries, recordsAborted, recordsAgain, commits };
  });
}

/** A commit request identifies a topic by its name or by its id, and the profile counts the two separately. */
function commitsIn({ commits }: Profile, { name, id }: Topic): Commits[] {
  const keys = id === null || id === name ? [name] : [name, id];
  return keys.flatMap((key) => commits?.get(key) ?? []);
}

function totalCommits(commits: readonly Commits[]): TopicRead['commits'] {
  return { sent: sumOf(commits, ({ sent }) => sent), refused: sumOf(commits, ({ refused }) => refused) };
}

/** A broker lists aborted transactions only for read_committed. Otherwise the count is inferred from the producers' EndTxn requests. */
function countAbortedRecords(model: Model, clientTraffic: ClientTopicTraffic, positions: readonly FetchPosition[]): number {
  if (clientTraffic.recordsAborted !== null) return clientTraffic.recordsAborted;

  const inferredCount = sumOf(positions, (position) => abortedRecordsRead(model, position));
  return Math.min(clientTraffic.records, inferredCount);
}

/** Whether the capture would show a commit by this client, so that the lack of one proves that there was none. */
function wouldShowCommit(
  model: Model,
  profile: Profile,
  members: readonly Member[],
  clientTraffic: ClientTopicTraffic,
  group: string | null,
): boolean {
  const groupMembers = members.filter(({ groupId }) => groupId === group);
  if (groupMembers.length === 0 || profile.isPartial || hasDroppedAtLimit(model, 'commits')) return false;

  // A member of a share group acknowledges records instead of committing (KIP-932).
  if (clientTraffic.shareGroup !== null) return false;

  // In a transaction the producer commits for the consumer. It runs on the same host, but its client id may differ.
  const hasCommitFromSameHost = commitKeys(model).has(commitKey(profile.client.host, clientTraffic.topic, group));
  if (hasCommitFromSameHost) return false;

  // A member commits on its connection to the coordinator, so that connection must be in the capture.
  return groupMembers.every((member) => wouldShowCommitsOf(model, member));
}

/** Which hosts committed offsets for which topic and group, as a set of {@link commitKey}s. */
const commitKeys = memoized((model) => {
  const keys = new Set<string>();
  for (const { lastCommit, group, topic } of committedOffsetsOf(model)) {
    if (lastCommit) keys.add(commitKey(lastCommit.client.host, topic, group.id));
  }
  return keys;
});

function commitKey(host: string, topic: Topic, groupId: string | null): string {
  return `${host} ${topic.serial} ${groupId}`;
}
