import { groupByFields, type NonEmpty } from '../../../base/collections.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import type { Access } from '../../../protocol/schema/acls.ts';
import { apiKeysOf } from '../../../protocol/schema/api-keys.ts';
import { isAuthorizationError } from '../../../protocol/schema/error-codes.ts';
import { compareTimes, isAfter } from '../../../request/instants.ts';
import { principalOf } from '../../entities/access/access.ts';
import { type Failure, failuresOf, groupEpisodesByError } from '../../entities/failures.ts';
import { type Model, memoized } from '../../model/model.ts';
import { type MissingAcl, missingAcl, needsAnyTopic, senderOf } from './acl-decisions.ts';
import { type NeededOperation, operationAfterLookup, topicsOfProducer } from './client-purposes.ts';

// What refused clients still lack at the end of the capture. A `Failure` is one episode of an error: the same error code, repeated to one
// client by one API for one resource.

/** Requests that need only DESCRIBE on a resource, but that an application sends in order to read or write it. */
const lookupApis = apiKeysOf('Metadata', 'FindCoordinator', 'ConsumerGroupHeartbeat', 'ShareGroupHeartbeat');

/** An operation on a resource that a principal needs, and that it was refused at its last attempt. */
export interface NeededRight extends MissingAcl, NeededOperation, Pick<Access, 'principal' | 'host' | 'appliesRanges'> {
  /** The failures that show the need, the latest first. */
  readonly failures: Readonly<NonEmpty<Failure>>;
}

const allRefusals = memoized((model) => failuresOf(model).filter(({ code }) => isAuthorizationError(code)));

/** For each authorization failure that recurred, the last episode of its error. That may be in another finding. */
const lastEpisodes = memoized((model) => {
  const recurring = groupEpisodesByError(allRefusals(model)).filter((episodes) => episodes.length > 1);
  const pairs = recurring.flatMap((episodesOfClient) =>
    groupByFields(episodesOfClient, (each) => accessKey(model, each)).flatMap((episodes) =>
      episodes.map((each) => [each, episodes.at(-1) ?? each] as const),
    ),
  );
  return new Map(pairs);
});

/** The latest recovery of each access, by whichever API. */
const latestRecoveries = memoized((model) => {
  const recoveries = new Map<string, PacketPosition>();
  for (const failure of allRefusals(model)) {
    // A producer id may have been granted for another topic, and an unnamed resource may be another one each time.
    if (failure.recoveredAt === null || needsAnyTopic(failure) || !missingAcl(model, failure)?.name) continue;

    const key = accessKey(model, failure);
    const known = recoveries.get(key);
    if (known === undefined || isAfter(failure.recoveredAt, known)) recoveries.set(key, failure.recoveredAt);
  }
  return recoveries;
});

function accessKey(model: Model, failure: Failure): string {
  const { request, broker } = failure;
  return JSON.stringify([request.client.serial, principalOf(model, request), broker.clusterId, missingAcl(model, failure)]);
}

/** Whether the client later succeeded with the refused request, or with another that needs the same ACL. */
export function wasAllowedLater(model: Model, failure: Failure): boolean {
  if (failure.recoveredAt !== null || lastEpisodeOf(model, failure).recoveredAt !== null) return true;

  const recoveries = latestRecoveries(model);
  if (recoveries.size === 0) return false;

  const recovery = recoveries.get(accessKey(model, failure));
  return recovery !== undefined && isAfter(recovery, failure.last);
}

function lastEpisodeOf(model: Model, failure: Failure): Failure {
  return lastEpisodes(model).get(failure) ?? failure;
}

/** Those of the failures that no success followed. */
export function lastingRefusals(model: Model, failures: readonly Failure[]): Failure[] {
  return failures.filter((failure) => !wasAllowedLater(model, failure));
}

/** One for each principal, host, resource and operation. DESCRIBE is left out beside READ or WRITE, which imply it. */
export function neededRights(model: Model, failures: readonly Failure[]): NeededRight[] {
  const refusals = new Set(lastingRefusals(model, failures).map((failure) => lastEpisodeOf(model, failure)));
  const rights = [...refusals].flatMap((failure) => rightsFor(model, failure));

  const byResource = groupByFields(withoutUnnamedDuplicates(rights), ({ principal, host, typeName, name }) => [
    principal,
    host,
    typeName,
    name,
  ]);
  return byResource.flatMap(mergedRights);
}

/** An error for a whole request, such as a heartbeat, names no topic. It is taken to be for those that the client was refused by name. */
function withoutUnnamedDuplicates(rights: readonly NeededRight[]): NeededRight[] {
  return groupByFields(rights, ({ failures: [{ request }], typeName, operation }) => [request.client.serial, typeName, operation]).flatMap(
    (similarRights) => {
      const named = similarRights.filter(({ name }) => name !== null);
      return named.length > 0 ? named : similarRights;
    },
  );
}

function rightsFor(model: Model, failure: Failure): NeededRight[] {
  const acl = missingAcl(model, failure);
  if (acl === null) return [];

  const { request } = failure;
  const right: NeededRight = { possibleOperations: [], failures: [failure], ...senderOf(model, request), ...acl };

  const isLookup = acl.operation === 'DESCRIBE' && lookupApis.has(request.apiKey);
  if (isLookup) return [{ ...right, ...operationAfterLookup(model, request.client, acl.typeName) }];

  const topics = needsAnyTopic(failure) && acl.name === null ? topicsOfProducer(model, request) : [];
  return topics.length > 0 ? topics.map((name) => ({ ...right, name })) : [right];
}

function mergedRights(rightsOnResource: NonEmpty<NeededRight>): NeededRight[] {
  if (rightsOnResource.length === 1) return rightsOnResource;

  const implying = rightsOnResource.find(({ operation }) => operation === 'READ' || operation === 'WRITE');
  const operationOf = ({ operation }: NeededRight) => (operation === 'DESCRIBE' && implying ? implying.operation : operation);

  return groupByFields(rightsOnResource, operationOf).map((rights) => {
    const [first] = rights;
    const operation = operationOf(first);
    const choice = operation === 'DESCRIBE' ? rights.find(({ possibleOperations }) => possibleOperations.length > 0) : undefined;
    const failures = rights.flatMap((each) => each.failures).sort((one, other) => compareTimes(other.last, one.last));
    return { ...first, operation, possibleOperations: choice?.possibleOperations ?? [], failures: failures as NonEmpty<Failure> };
  });
}
