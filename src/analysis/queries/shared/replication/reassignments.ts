import { elapsed, isAfter, isKnownBefore } from '../../../../request/instants.ts';
import type { RequestInfo } from '../../../../request/request-info.ts';
import { inPartition, type Partition } from '../../../entities/topics/topics.ts';
import { lastReplacementOf } from '../../../inference/topics/replacements.ts';
import type { Reassignment, ReplicaDetails } from '../../../model/details/replicas.ts';
import type { Model } from '../../../model/model.ts';
import type { LeaderQuery } from './leaders.ts';

/** The reassignments of partitions at the end of a time window. */
export class ReassignmentQuery {
  /** Includes the reassignments that have ended. */
  readonly byPartition: ReadonlyMap<Partition, Reassignment>;
  readonly #model: Model;
  readonly #leaders: LeaderQuery;
  /** For each cluster, the latest exchange that listed all its running reassignments. */
  readonly #fullListings: ReplicaDetails['listings'];

  constructor(model: Model, details: ReplicaDetails, leaders: LeaderQuery) {
    this.byPartition = new Map(Array.from(details.reassignments.values(), (each) => [inPartition(model, each).partition, each]));
    this.#model = model;
    this.#leaders = leaders;
    this.#fullListings = details.listings;
  }

  /** The partition's reassignment, unless the capture shows that it has ended. */
  runningIn(partition: Partition): Reassignment | null {
    const reassignment = this.byPartition.get(partition);
    if (reassignment === undefined) return null;

    const { request: lastMention, target } = reassignment;
    const hasEnded = target === null;
    if (hasEnded || mayBeOfDeletedTopic(this.#model, partition, lastMention)) return null;

    // A listing that included this reassignment would itself be the last mention.
    const fullListing = this.#fullListings.get(lastMention.server, 'latest');
    const isMissingFromLaterListing = fullListing !== undefined && isAfter(fullListing.sentAt, lastMention.answeredAt);
    if (isMissingFromLaterListing) return null;

    return this.#hasReachedTarget(partition, reassignment, target) ? null : reassignment;
  }

  /** Whether the partition's last known replicas and ISR prove that the reassignment to the replicas `target` is complete. */
  #hasReachedTarget(partition: Partition, { request, adding, isRemoving }: Reassignment, target: readonly number[]): boolean {
    const { replicas, isr } = this.#leaders.stateMembers(partition);
    const hasTargetReplicas = replicas?.length === target.length && target.every((nodeId) => replicas.includes(nodeId));
    if (!hasTargetReplicas) return false;

    // Without a new replica there is no data to copy, so the reassignment takes effect at once.
    if (adding?.length === 0) return true;

    // If the request is newer than the known replicas and ISR, they say nothing about the reassignment's end.
    if (mayBeNewerThanState(request, partition, this.#leaders)) return false;

    // During a reassignment a partition has both its old and its new replicas, and the old ones are removed last (KIP-455). Only the target
    // replicas are left here, which proves the end, even if a new replica has dropped out of the ISR since.
    if (isRemoving) return true;

    // A reassignment that only adds replicas has the target list from its start. It ends when the new replicas are in sync.
    const possiblyNewReplicas = adding ?? target;
    return possiblyNewReplicas.every((nodeId) => isr?.includes(nodeId));
  }

  /** The replicas that a reassignment is adding. Empty if the partition is known to have no running reassignment; null if unknown. */
  addingReplicas(partition: Partition): readonly number[] | null {
    const runningReassignment = this.runningIn(partition);
    if (runningReassignment !== null) return runningReassignment.adding;
    if (this.byPartition.has(partition)) return [];

    // If a response listed all reassignments of the cluster, this partition was not among them.
    const fullListing = this.#fullListings.get(this.#leaders.stateOf(partition)?.server, 'latest');
    return fullListing ? [] : null;
  }
}

/** Whether a request was sent after the partition's replicas and ISR were last seen. Also true if either time is unknown. */
export function mayBeNewerThanState({ sentAt }: RequestInfo, partition: Partition, leaders: LeaderQuery): boolean {
  const stateAgeMillis = elapsed(leaders.stateSeenAt(partition), sentAt);
  return Number.isNaN(stateAgeMillis) || stateAgeMillis > 0;
}

/** Whether a request was answered before the partition's topic was last deleted and created again. */
export function mayBeOfDeletedTopic(model: Model, { topic }: Partition, { answeredAt }: RequestInfo): boolean {
  const replacement = lastReplacementOf(model, topic);
  return replacement !== undefined && isKnownBefore(answeredAt, replacement.last);
}
