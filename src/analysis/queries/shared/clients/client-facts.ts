import { groupBy } from '../../../../base/collections.ts';
import type { Stage } from '../../../../contract/profile-row.ts';
import { METADATA, SYNC_GROUP } from '../../../../protocol/schema/api-keys.ts';
import { type Failure, failuresByClient } from '../../../entities/failures.ts';
import { trafficByClient } from '../../../entities/topics/topics.ts';
import { type Departure, departuresWithoutLeaving } from '../../../inference/connections/departures.ts';
import type { Profile } from '../../../model/clients/profile.ts';
import { type Member, NO_GENERATION } from '../../../model/groups/members.ts';
import { type Model, memoized } from '../../../model/model.ts';
import { THROTTLED } from '../../../model/requests/errors.ts';
import { readsOf, type TopicRead, type TopicUse, usesInRole } from './topic-uses.ts';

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

export function factsOf(model: Model, profile: Profile): ClientFacts {
  const { client } = profile;
  const traffic = (trafficByClient(model).get(client) ?? []).toSorted((one, other) => other.bytes - one.bytes);
  // A member without a generation never completed a join.
  const members = (membersByClient(model).get(client) ?? []).filter(({ generation }) => generation > NO_GENERATION);
  const failures = failuresByClient(model).get(client) ?? [];
  const writes = usesInRole(traffic, 'producer');
  const reads = readsOf(model, profile, members, usesInRole(traffic, 'consumer'));

  return {
    profile,
    writes,
    reads,
    replicates: usesInRole(traffic, 'follower'),
    members,
    departures: departuresByClient(model).get(client) ?? [],
    failures: failures.filter(({ code }) => code !== THROTTLED),
    stages: stagesOf(profile, members, writes, reads),
  };
}

function stagesOf(profile: Profile, members: readonly Member[], writes: readonly TopicUse[], reads: readonly TopicRead[]): Stage[] {
  // An API counts as served if it got a response without an error.
  const servedApis = new Set([...(profile.served?.values() ?? [])].flatMap((versions) => versions.keys()));
  const reached: Record<Stage, boolean> = {
    connect: true,
    login: profile.hasLoggedIn,
    metadata: servedApis.has(METADATA),
    join: members.length > 0,
    sync: servedApis.has(SYNC_GROUP) || members.some(({ assignment }) => assignment !== null),
    read: reads.some(({ clientTraffic }) => clientTraffic.records > 0),
    write: writes.some(({ clientTraffic }) => clientTraffic.records > 0),
    commit: [...(profile.commits?.values() ?? [])].some(({ sent, refused }) => sent > refused),
    leave: members.some(({ end }) => end?.how === 'left'),
  };
  return (Object.keys(reached) as Stage[]).filter((stage) => reached[stage]);
}
