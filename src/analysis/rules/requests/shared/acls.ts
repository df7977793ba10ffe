import { type Message, message, plain } from '../../../../printed/message.ts';
import { UNKNOWN_TOPIC } from '../../../../schema/error-codes.ts';
import { requiredAcl } from '../../../../schema/required-acls.ts';
import * as say from '../../../findings/say.ts';
import { type Cluster, derived } from '../../../model/cluster.ts';
import type { Failure } from '../../../model/errors.ts';
import type { Acl } from '../../../model/operations.ts';

/** An ALLOW of these operations also allows the key (`StandardAuthorizerData`). */
const impliedBy: Readonly<Record<string, readonly string[]>> = {
  DESCRIBE: ['READ', 'WRITE', 'DELETE', 'ALTER'],
  DESCRIBE_CONFIGS: ['ALTER_CONFIGS'],
};

export interface MissingAcl {
  readonly operation: string;
  readonly typeName: string;
  /** Null where neither request nor response names the resource. */
  readonly name: string | null;
}

/** Topics that a principal may describe, since it was told that they don't exist. */
const knownMissing = derived(
  ({ errors }) =>
    new Set(
      errors
        .all()
        .filter(({ code }) => code === UNKNOWN_TOPIC)
        .map(({ origin, resource }) => `${origin.principal ?? origin.client.serial} ${resource?.name}`),
    ),
);

/** The ACL for want of which a request failed; null for other errors. */
export function missingAcl(cluster: Cluster, { origin, code, resource, details }: Failure): MissingAcl | null {
  const wouldCreate = details.mayCreate && knownMissing(cluster).has(`${origin.principal ?? origin.client.serial} ${resource?.name}`);
  // `TransactionMarkerChannelManager` has this client id.
  const isBroker = origin.client.nodeId !== null || origin.client.id?.endsWith('-txn-marker-sender');
  const required = requiredAcl(origin.apiKey, code, wouldCreate ? 'auto-create' : isBroker ? 'follower' : 'operator');
  if (required === null) return null;
  const { operation, resourceType: typeName } = required;
  const ofRequest = { CLUSTER: 'kafka-cluster', GROUP: details.group, TRANSACTIONAL_ID: details.transactionalId, TOPIC: null, USER: null };
  return { operation, typeName, name: resource?.typeName === typeName ? cluster.topics.name(resource.name) : ofRequest[typeName] };
}

export function coversResource(acl: Acl, { typeName, name }: MissingAcl): boolean {
  return acl.typeName === typeName && name !== null && (acl.isPrefixed ? name.startsWith(acl.name) : acl.name === '*' || acl.name === name);
}

export function coversOperation({ operation, permission }: Acl, needed: MissingAcl): boolean {
  return (
    operation === 'ALL' ||
    operation === needed.operation ||
    (permission === 'ALLOW' && impliedBy[needed.operation]?.includes(operation) === true)
  );
}

/** `WRITE on topic "orders"` */
export function aclMessage({ operation, typeName, name }: MissingAcl): Message {
  const type = plain(typeName.toLowerCase().replace('_', ' '));
  const where = typeName === 'CLUSTER' ? 'the cluster' : name === null ? message`its ${type}` : say.resource(typeName, name);
  return message`${plain(operation)} on ${where}`;
}
