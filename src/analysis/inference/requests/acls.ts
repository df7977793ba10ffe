import { UNKNOWN_TOPIC } from '../../../protocol/schema/error-codes.ts';
import { requiredAcl } from '../../../protocol/schema/required-acls.ts';
import { type Failure, failuresOf } from '../../entities/failures.ts';
import { type Cluster, derived } from '../../model/cluster.ts';

export interface MissingAcl {
  readonly operation: string;
  readonly typeName: string;
  /** Null where neither request nor response names the resource. */
  readonly name: string | null;
}

function requesterAndTopic({ origin: { principal, client }, topic }: Failure): string {
  return `${principal ?? client.serial} ${topic?.serial}`;
}

/** The pairs of requester and topic that got an unknown-topic error. That error proves that the requester may describe the topic. */
const knownMissing = derived(
  (cluster) =>
    new Set(
      failuresOf(cluster)
        .filter(({ code }) => code === UNKNOWN_TOPIC)
        .map(requesterAndTopic),
    ),
);

/** The ACL that a failed request needed; null for other errors. */
export function missingAcl(cluster: Cluster, failure: Failure): MissingAcl | null {
  const { origin, code, resource, details } = failure;
  const wouldCreate = details.mayCreate && knownMissing(cluster).has(requesterAndTopic(failure));
  // `TransactionMarkerChannelManager` has this client id.
  const isBroker = origin.client.nodeId !== null || origin.client.id?.endsWith('-txn-marker-sender');
  const required = requiredAcl(origin.apiKey, code, wouldCreate ? 'auto-create' : isBroker ? 'follower' : 'operator');
  if (required === null) return null;
  const { operation, resourceType: typeName } = required;
  const ofRequest = { CLUSTER: 'kafka-cluster', GROUP: details.group, TRANSACTIONAL_ID: details.transactionalId, TOPIC: null, USER: null };
  if (resource?.typeName !== typeName) return { operation, typeName, name: ofRequest[typeName] };
  return { operation, typeName, name: failure.topic?.name ?? resource.name };
}
