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
import { hasDropped, wouldShowCommitsOf } from '../../inference/blind-spots.ts';
import { type Departure, departuresWithoutLeaving } from '../../inference/connections/departures.ts';
import { THROTTLED } from '../../model/errors.ts';
import type { Member } from '../../model/members.ts';
import { type Model, memoized } from '../../model/model.ts';
import type { Commits, Profile } from '../../model/profiles.ts';
import type { DeliveryCounts } from '../../model/shares.ts';

/** How many of a client's largest topics are examined individually, for writes and for reads. Further topics count only in the sums. */
export const LISTED_TOPICS = 1000;

/** What a client wrote to one topic, or read from it. */
export interface TopicUse {
  /** Null beyond {@link LISTED_TOPICS}. */
  readonly topic: Topic | null;
  readonly flow: Flow;
}

export interface TopicRead extends TopicUse {
  readonly group: string | null;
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
  readonly stages: readonly Stage[];
}

const membersByClient = memoized(({ groups }) => groupBy(groups.members(), ({ lastRequest }) => lastRequest.client));
const departuresByClient = memoized((model) => groupBy(departuresWithoutLeaving(model), ({ member }) => member.lastRequest.client));
const failuresByClient = memoized((model) => groupBy(failuresOf(model), ({ request }) => request.client));
const deliveriesByClient = memoized((model) => groupBy(shareDeliveriesIn(model), ({ client }) => client));
/** The host, topic and group of each commit. In a transaction the producer commits, and its client id may differ from the consumer's. */
const committingHosts = memoized(
  (model) =>
    new Set(
      committedOffsetsOf(model).flatMap(({ committer, group, topic }) =>
        committer ? `${committer.client.host} ${topic.serial} ${group.id}` : [],
      ),
    ),
);

export function factsOf(model: Model, profile: Profile): ClientFacts {
  const { client } = profile;
  const flows = (flowsByClient(model).get(client) ?? []).toSorted((one, other) => other.bytes - one.bytes);
  const usesAs = (role: Flow['role']) =>
    flows.filter((flow) => flow.role === role).map((flow, index) => ({ flow, topic: index < LISTED_TOPICS ? flow.topic : null }));
  const members = (membersByClient(model).get(client) ?? []).filter(({ generation }) => generation > 0);
  const writes = usesAs('producer');
  const reads = readsOf(model, profile, members, usesAs('consumer'));
  return {
    profile,
    writes,
    reads,
    replicates: usesAs('follower'),
    members,
    departures: departuresByClient(model).get(client) ?? [],
    failures: (failuresByClient(model).get(client) ?? []).filter(
      ({ code, request }) => code !== THROTTLED && !isProtocolStep(request.apiKey, code),
    ),
    stages: stagesOf(profile, members, writes, reads),
  };
}

function readsOf(model: Model, profile: Profile, members: readonly Member[], uses: readonly TopicUse[]): TopicRead[] {
  const positions = groupBy(positionsByClient(model).get(profile.client) ?? [], ({ topic }) => topic);
  const shares = groupBy(deliveriesByClient(model).get(profile.client) ?? [], ({ topic }) => topic);
  return uses.map(({ flow, topic }) => {
    const own = [...new Set([flow.topic.name, flow.topic.id ?? flow.topic.name])].flatMap((key) => profile.commits?.get(key) ?? []);
    const group = flow.group?.id ?? own[0]?.group ?? null;
    const deliveries = flow.shareGroup === null ? null : totalDeliveries(shares.get(flow.topic) ?? []);
    const inTopic = positions.get(flow.topic) ?? [];
    // A broker lists aborted transactions only for read_committed. Otherwise the producer's EndTxn shows them.
    const recordsAborted =
      flow.recordsAborted ??
      Math.min(
        flow.records,
        sumOf(inTopic, (each) => abortedRecordsRead(model, each)),
      );
    // Both objects are written out, because a spread takes several times the memory for each of a client's many topics.
    if (topic === null) return { flow, topic, group, deliveries, recordsAborted, recordsAgain: 0, commits: own[0] ?? null };
    const counts = { sent: sumOf(own, ({ sent }) => sent), refused: sumOf(own, ({ refused }) => refused) };
    const isKnown = own.length > 0 || wouldShowCommit(model, profile, members, flow, group);
    return { flow, topic, group, deliveries, recordsAborted, recordsAgain: recordsAgain(flow, inTopic), commits: isKnown ? counts : null };
  });
}

/**
 * Whether the capture would show a commit by this client. A member commits on its connection to the coordinator. A member of a share group
 * acknowledges records instead (KIP-932).
 */
function wouldShowCommit(model: Model, profile: Profile, members: readonly Member[], flow: Flow, group: string | null): boolean {
  const own = members.filter(({ groupId }) => groupId === group);
  if (own.length === 0 || profile.isPartial || flow.shareGroup !== null || hasDropped(model, 'commits')) return false;
  if (committingHosts(model).has(`${profile.client.host} ${flow.topic.serial} ${group}`)) return false;
  return own.every((member) => wouldShowCommitsOf(model, member));
}

/**
 * How many records the client received more than once: the records received, minus the distinct offsets received. This is a lower bound,
 * since compaction and transaction markers leave offsets without records.
 */
function recordsAgain({ records }: Flow, positions: readonly FetchPosition[]): number {
  const given = positions.filter(({ deliveredFrom }) => deliveredFrom >= 0);
  let different = 0;
  let overlap = sumOf(given, ({ offsetsAgain }) => offsetsAgain);
  for (const ranges of groupBy(given, ({ partition }) => partition).values()) {
    let end = 0;
    for (const { deliveredFrom, furthest } of ranges.sort((one, other) => one.deliveredFrom - other.deliveredFrom)) {
      overlap += Math.max(0, Math.min(end, furthest) - deliveredFrom);
      different += Math.max(0, furthest - Math.max(end, deliveredFrom));
      end = Math.max(end, furthest);
    }
  }
  // A Fetch also returns the records before the fetch offset that are in the same batch. The client drops them.
  return Math.max(0, Math.min(overlap, records - different));
}

function stagesOf(profile: Profile, members: readonly Member[], writes: readonly TopicUse[], reads: readonly TopicRead[]): Stage[] {
  const served = new Set([...(profile.served?.values() ?? [])].flatMap((versions) => versions.keys()));
  const reached: Record<Stage, boolean> = {
    connect: true,
    login: profile.hasLoggedIn,
    metadata: served.has(METADATA),
    join: members.length > 0,
    sync: served.has(SYNC_GROUP) || members.some(({ assignment }) => assignment !== null),
    read: reads.some(({ flow }) => flow.records > 0),
    write: writes.some(({ flow }) => flow.records > 0),
    commit: [...(profile.commits?.values() ?? [])].some(({ sent, refused }) => sent > refused),
    leave: members.some(({ end }) => end?.how === 'left'),
  };
  return (Object.keys(reached) as Stage[]).filter((stage) => reached[stage]);
}
