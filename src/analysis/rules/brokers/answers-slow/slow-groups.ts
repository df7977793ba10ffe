// Groups slow responses by their cause. A "wait" is a client's wait for one slow or missing response.

import { isNonEmpty, type NonEmpty } from '../../../../base/collections.ts';
import { apiKeysOf } from '../../../../protocol/schema/api-keys.ts';
import { Server } from '../../../../request/server.ts';
import type { Broker } from '../../../entities/brokers/brokers.ts';
import type { Outage } from '../../../inference/brokers/outages/outage.ts';
import { waitsByCause } from '../../../inference/brokers/outages/outage-waits.ts';
import { slowEpisodes } from '../../../inference/brokers/slow-episodes.ts';
import { type ResponseWait, waitsByFault } from '../../../inference/brokers/waits.ts';
import type { PathFault } from '../../../inference/network/path-faults.ts';
import { waitsByFollower } from '../../../inference/replication/follower-waits.ts';
import type { Model } from '../../../model/model.ts';

/** A healthy broker responds to these APIs within milliseconds. Admin operations may legitimately take longer. */
const promptApis = apiKeysOf(
  'Produce',
  'Fetch',
  'Metadata',
  'ListOffsets',
  'OffsetFetch',
  'OffsetCommit',
  'Heartbeat',
  'ApiVersions',
  'DescribeConfigs',
);

/** The slow responses of one finding, and what is known of their cause. */
export type SlowGroup = { readonly waits: NonEmpty<ResponseWait> } & (
  | { readonly kind: 'network'; readonly fault: PathFault }
  | { readonly kind: 'follower-outage'; readonly outage: Outage }
  | { readonly kind: 'shutdown'; readonly shutdown: Outage }
  | { readonly kind: 'server'; readonly server: Server; readonly slowFollower: Broker | null }
);

export function* slowGroups(model: Model): Generator<SlowGroup> {
  for (const [fault, waitsOfFault] of waitsByFault(model)) {
    const waits = waitsOfFault.filter(wasAnswered);
    if (isNonEmpty(waits)) yield { kind: 'network', fault, waits };
  }

  for (const [cause, waitsOfCause] of waitsByCause(model)) {
    // Waits that no outage explains are listed under their server.
    if (cause instanceof Server) yield* groupsAtServer(model, cause, waitsOfCause);
    else yield* groupsAtOtherBrokers(cause, waitsOfCause);
  }
}

function* groupsAtServer(model: Model, server: Server, waitsAtServer: readonly ResponseWait[]): Generator<SlowGroup> {
  const slowWaits = waitsAtServer.filter((wait) => wasAnswered(wait) && promptApis.has(wait.request.apiKey));
  // Each slow follower gets groups of its own. `slowFollower` is null for the waits that no follower explains.
  for (const [slowFollower, waitsOfFollower] of waitsByFollower(model, slowWaits)) {
    for (const { waits, shutdown } of slowEpisodes(model, waitsOfFollower)) {
      if (shutdown !== null && slowFollower === null) yield { kind: 'shutdown', shutdown, waits };
      else yield { kind: 'server', server, slowFollower, waits };
    }
  }
}

/** Other brokers wait for the failed broker as their follower. Its own slow responses are reported in the finding about its outage. */
function* groupsAtOtherBrokers(outage: Outage, waitsOfOutage: readonly ResponseWait[]): Generator<SlowGroup> {
  const waits = waitsOfOutage.filter((wait) => wasAnswered(wait) && !outage.servers.includes(wait.request.server));
  if (isNonEmpty(waits)) yield { kind: 'follower-outage', outage, waits };
}

/** Whether the response did arrive in the end. Waits with another outcome belong to the rules given-up and answer-overdue. */
const wasAnswered = ({ outcome }: ResponseWait) => outcome === 'late';
