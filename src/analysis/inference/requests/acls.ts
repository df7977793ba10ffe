import { UNKNOWN_TOPIC } from '../../../protocol/schema/error-codes.ts';
import { requiredAcl } from '../../../protocol/schema/required-acls.ts';
import { topicOfFailure } from '../../entities/topics.ts';
import { type Cluster, derived } from '../../model/cluster.ts';
import type { Failure } from '../../model/errors.ts';

export interface MissingAcl {
  readonly operation: string;
  readonly typeName: string;
  /** Null where neither request nor response names the resource. */
  readonly name: string | null;
}

function requesterAndTopic(cluster: Cluster, failure: Failure): string {
  const { principal, client } = failure.origin;
  return `${principal ?? client.serial} ${topicOfFailure(cluster, failure)}`;
}

/** The pairs of requester and topic that got an unknown-topic error. That error proves that the requester may describe the topic. */
const knownMissing = derived(
  (cluster) =>
    new Set(
      cluster.errors
        .all()
        .filter(({ code }) => code === UNKNOWN_TOPIC)
        .map((failure) => requesterAndTopic(cluster, failure)),
    ),
);

/** The ACL that a failed request needed; null for other errors. */
export function missingAcl(cluster: Cluster, failure: Failure): MissingAcl | null {
  const { origin, code, resource, details } = failure;
  const wouldCreate = details.mayCreate && knownMissing(cluster).has(requesterAndTopic(cluster, failure));
  // `TransactionMarkerChannelManager` has this client id.
  const isBroker = origin.client.nodeId !== null || origin.client.id?.endsWith('-txn-marker-sender');
  const required = requiredAcl(origin.apiKey, code, wouldCreate ? 'auto-create' : isBroker ? 'follower' : 'operator');
  if (required === null) return null;
  const { operation, resourceType: typeName } = required;
  const ofRequest = { CLUSTER: 'kafka-cluster', GROUP: details.group, TRANSACTIONAL_ID: details.transactionalId, TOPIC: null, USER: null };
  if (resource?.typeName !== typeName) return { operation, typeName, name: ofRequest[typeName] };
  return { operation, typeName, name: topicOfFailure(cluster, failure)?.name ?? resource.name };
}
