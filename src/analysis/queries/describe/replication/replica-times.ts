// The columns of times in the tables of followers.

import type { NonEmpty } from '../../../../base/collections.ts';
import type { ReplicaRow } from '../../../../contract/broker-rows.ts';
import { literal, type Message } from '../../../../wording/message.ts';
import { pathKey, paths } from '../../../inference/network/paths.ts';
import * as say from '../../../names/say.ts';
import type { Replica } from '../../shared/replication/replicas.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { millisCell } from '../../shared/tables/cells.ts';
import { type Column, prefixedWith } from '../../shared/tables/table-column.ts';

const DELAY_NOTE = literal(`"delay" runs from a Fetch response to the follower's next Fetch`);

const REPLICATION_TIME_NOTE = literal('"replicated in" runs from a Produce to that Fetch, and acks=all waits for it');

/** The replicas that share one line of a table. They have the same follower and the same leader. */
export type ReplicaGroup = NonEmpty<Replica>;

type ReplicationTime = ReplicaRow['delayMs'];

/** For the column "replicated in": the time from the Produce of a batch to the follower's first Fetch beyond that batch. */
export function replicationTimeOf({ row }: Replica): ReplicationTime {
  return row.delayMs;
}

/** For the column "delay": the time from a Fetch response to the follower's next Fetch. Unknown if a time window is selected. */
export function followerDelayOf({ model, scope }: ScopeFacts, replicas: readonly Replica[]): number | null {
  if (scope.filter?.window) return null;

  const replica = replicas.find(({ fetch }) => fetch !== null);
  return replica?.fetch ? model.confirmations.delayMillisOf(replica.row.broker, replica.fetch) : null;
}

function roundTripOf({ model }: ScopeFacts, replicas: ReplicaGroup) {
  const fetch = replicas.find((replica) => replica.fetch !== null)?.fetch;
  if (!fetch) return undefined;
  return paths(model).get(pathKey({ client: fetch.endpoint, server: fetch.server }))?.rttMillis;
}

export function timeColumns(facts: ScopeFacts, replicatedIn: (replicas: ReplicaGroup) => ReplicationTime): Column<ReplicaGroup>[] {
  return [
    { heading: 'delay', of: (replicas) => millisCell(followerDelayOf(facts, replicas)), isNumber: true },
    {
      heading: 'TCP round trip',
      of: (replicas) => millisCell(roundTripOf(facts, replicas)),
      isNumber: true,
      omitIfNarrow: true,
      titleNoteIfAllEqual: prefixedWith('TCP round trip'),
    },
    { heading: 'replicated in', of: (replicas) => millisCell(replicatedIn(replicas)?.p50), isNumber: true },
    { heading: 'slowest', of: (replicas) => millisCell(replicatedIn(replicas)?.max), isNumber: true, omitIfNarrow: true },
  ];
}

export function timesNote(facts: ScopeFacts, rows: readonly ReplicaGroup[]): Message | undefined {
  const hasDelay = rows.some((replicas) => followerDelayOf(facts, replicas) !== null);
  const hasReplicationTime = rows.flat().some(replicationTimeOf);
  if (!hasDelay && !hasReplicationTime) return undefined;
  return say.joined('; ', literal('times are medians'), hasDelay && DELAY_NOTE, hasReplicationTime && REPLICATION_TIME_NOTE);
}
