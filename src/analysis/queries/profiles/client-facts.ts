import { groupBy, sumOf } from '../../../base/collections.ts';
import type { Stage } from '../../../contract/profile-row.ts';
import { METADATA, SYNC_GROUP } from '../../../protocol/schema/api-keys.ts';
import { isProtocolStep } from '../../../protocol/schema/error-table.ts';
import { type Failure, failuresOf } from '../../entities/failures.ts';
import { committedOffsetsOf } from '../../entities/offsets.ts';
import { type FetchPosition, positionsByClient } from '../../entities/positions.ts';
import { abortedRecordsRead } from '../../entities/producers.ts';
import { shareDeliveriesIn, totalDeliveries } from '../../entities/shares.ts';
import { type Flow, flowsByClient, type Topic } from '../../entities/topics.ts';
import { hasDroppedAtLimit, wouldShowCommitsOf } from '../../inference/blind-spots.ts';
import { type Departure, departuresWithoutLeaving } from '../../inference/connections/departures.ts';
import { THROTTLED } from '../../model/errors.ts';
import { type Member, NO_GENERATION } from '../../model/members.ts';
import { type Model, memoized } from '../../model/model.ts';
import type { Commits, Profile } from '../../model/profiles.ts';
import type { DeliveryCounts } from '../../model/shares.ts';

/** How many of a client's largest topics are examined individually, for writes and for reads. Further topics count only in the sums. */
export const LISTED_TOPICS = 1000;

/** What a client wrote to one topic, or read from it. */
export interface TopicUse {
  /** The same as `flow.topic`, but null if the topic is not among the {@link LISTED_TOPICS} largest, and so is not examined. */
  readonly topic: Topic | null;
  /** The client's counts of records, batches and bytes in the topic. */
  readonly flow: Flow;
}

export interface TopicRead extends TopicUse {
  readonly group: string | null;
  /** How many records the client received more than once. */
  readonly recordsAgain: number;
  readonly recordsAborted: number;
  /** Null unless the client reads the topic in a share group. */
  readonly deliveries: DeliveryCounts | null;
  /** Null if the client sent no commit, but the capture might have missed one. */
  readonly commits: Pick<Commits, 'sent' | 'refused'> | null;
}

/** A client's profile, joined with the client's traffic, group memberships and errors from the other parts of the model. */
export interface ClientFacts {
  readonly profile: Profile;
  /** These three lists have the largest topic first. */
  readonly writes: readonly TopicUse[];
  readonly reads: readonly TopicRead[];
  readonly replicates: readonly TopicUse[];
  /** The periods in which this client was a member of a consumer group. */
  readonly members: readonly Member[];
  /** The times when it went away without leaving its group. */
  readonly departures: readonly Departure[];
  /** The client's errors, without throttling and without errors that are a normal step of the protocol. */
  readonly failures: readonly Failure[];
  /** The steps that the client was seen to complete, from connecting to leaving its group. */
  readonly stages: readonly Stage[];
}

const membersByClient = memoized(({ groups }) => groupBy(groups.members(), ({ lastRequest }) => lastRequest.client));
const departuresByClient = memoized((model) => groupBy(departuresWithoutLeaving(model), ({ member }) => member.lastRequest.client));
const failuresByClient = memoized((model) => groupBy(failuresOf(model), ({ request }) => request.client));
const deliveriesByClient = memoized((model) => groupBy(shareDeliveriesIn(model), ({ client }) => client));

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

export function factsOf(model: Model, profile: Profile): ClientFacts {
  const { client } = profile;
  const flows = (flowsByClient(model).get(client) ?? []).toSorted((one, other) => other.bytes - one.bytes);
  // A member without a generation never completed a join.
  const members = (membersByClient(model).get(client) ?? []).filter(({ generation }) => generation > NO_GENERATION);
  const failures = failuresByClient(model).get(client) ?? [];
  const writes = usesInRole(flows, 'producer');
  const reads = readsOf(model, profile, members, usesInRole(flows, 'consumer'));

  return {
    profile,
    writes,
    reads,
    replicates: usesInRole(flows, 'follower'),
    members,
    departures: departuresByClient(model).get(client) ?? [],
    failures: failures.filter(({ code, request }) => code !== THROTTLED && !isProtocolStep(request.apiKey, code)),
    stages: stagesOf(profile, members, writes, reads),
  };
}

function usesInRole(flows: readonly Flow[], role: Flow['role']): TopicUse[] {
  return flows.filter((flow) => flow.role === role).map((flow, index) => ({ flow, topic: index < LISTED_TOPICS ? flow.topic : null }));
}

function readsOf(model: Model, profile: Profile, members: readonly Member[], uses: readonly TopicUse[]): TopicRead[] {
  const positionsByTopic = groupBy(positionsByClient(model).get(profile.client) ?? [], ({ topic }) => topic);
  const deliveriesByTopic = groupBy(deliveriesByClient(model).get(profile.client) ?? [], ({ topic }) => topic);

  return uses.map(({ flow, topic }) => {
    const positions = positionsByTopic.get(flow.topic) ?? [];
    const sentCommits = commitsIn(profile, flow.topic);
    const group = flow.group?.id ?? sentCommits[0]?.group ?? null;
    const deliveries = flow.shareGroup === null ? null : totalDeliveries(deliveriesByTopic.get(flow.topic) ?? []);
    const recordsAborted = countAbortedRecords(model, flow, positions);

    // The two results below share no spread object, because that takes several times the memory for each of a client's many topics.
    const isExamined = topic !== null;
    if (!isExamined) return { flow, topic, group, deliveries, recordsAborted, recordsAgain: 0, commits: sentCommits[0] ?? null };

    const areCommitsKnown = sentCommits.length > 0 || wouldShowCommit(model, profile, members, flow, group);
    const commits = areCommitsKnown ? totalCommits(sentCommits) : null;
    return { flow, topic, group, deliveries, recordsAborted, recordsAgain: countRereadRecords(flow, positions), commits };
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
function countAbortedRecords(model: Model, flow: Flow, positions: readonly FetchPosition[]): number {
  if (flow.recordsAborted !== null) return flow.recordsAborted;

  const inferredCount = sumOf(positions, (position) => abortedRecordsRead(model, position));
  return Math.min(flow.records, inferredCount);
}

/** Whether the capture would show a commit by this client, so that the lack of one proves that there was none. */
function wouldShowCommit(model: Model, profile: Profile, members: readonly Member[], flow: Flow, group: string | null): boolean {
  const groupMembers = members.filter(({ groupId }) => groupId === group);
  if (groupMembers.length === 0 || profile.isPartial || hasDroppedAtLimit(model, 'commits')) return false;

  // A member of a share group acknowledges records instead of committing (KIP-932).
  if (flow.shareGroup !== null) return false;

  // In a transaction the producer commits for the consumer. It runs on the same host, but its client id may differ.
  if (commitKeys(model).has(commitKey(profile.client.host, flow.topic, group))) return false;

  // A member commits on its connection to the coordinator, so that connection must be in the capture.
  return groupMembers.every((member) => wouldShowCommitsOf(model, member));
}

/**
 * How many records the client received more than once: the records received, minus the distinct offsets received. This is a lower bound,
 * since compaction and transaction markers leave offsets without records.
 */
function countRereadRecords({ records }: Flow, positions: readonly FetchPosition[]): number {
  // A position has the range of offsets that one connection received from one partition; `deliveredFrom` is -1 if it received nothing.
  // `redeliveredOffsets` counts the repeats within that range.
  const ranges = positions.filter(({ deliveredFrom }) => deliveredFrom >= 0);
  let repeatedOffsets = sumOf(ranges, ({ redeliveredOffsets }) => redeliveredOffsets);
  let distinctOffsets = 0;

  // Ranges may also overlap each other: [0, 10) and [6, 15) have 4 repeated offsets, and 15 distinct ones.
  for (const partitionRanges of groupBy(ranges, ({ partition }) => partition).values()) {
    partitionRanges.sort((one, other) => one.deliveredFrom - other.deliveredFrom);
    let coveredUpTo = 0;
    for (const { deliveredFrom: start, furthestOffset: end } of partitionRanges) {
      repeatedOffsets += Math.max(0, Math.min(coveredUpTo, end) - start);
      distinctOffsets += Math.max(0, end - Math.max(coveredUpTo, start));
      coveredUpTo = Math.max(coveredUpTo, end);
    }
  }

  // Either number alone may be too high, so the smaller one is used. A repeated offset may have no record. And `records` includes those
  // that precede the fetch offset in the same batch, which the client drops: a Fetch at offset 6 of the batch [0, 10) gives 10 records for
  // 4 distinct offsets, although nothing was read twice.
  return Math.max(0, Math.min(repeatedOffsets, records - distinctOffsets));
}

function stagesOf(profile: Profile, members: readonly Member[], writes: readonly TopicUse[], reads: readonly TopicRead[]): Stage[] {
  // For each server, `served` maps the key of each API that got a response without an error to its version.
  const successfulApis = new Set([...(profile.served?.values() ?? [])].flatMap((versions) => versions.keys()));
  const reached: Record<Stage, boolean> = {
    connect: true,
    login: profile.hasLoggedIn,
    metadata: successfulApis.has(METADATA),
    join: members.length > 0,
    sync: successfulApis.has(SYNC_GROUP) || members.some(({ assignment }) => assignment !== null),
    read: reads.some(({ flow }) => flow.records > 0),
    write: writes.some(({ flow }) => flow.records > 0),
    commit: [...(profile.commits?.values() ?? [])].some(({ sent, refused }) => sent > refused),
    leave: members.some(({ end }) => end?.how === 'left'),
  };
  return (Object.keys(reached) as Stage[]).filter((stage) => reached[stage]);
}
