import { groupBy } from '../../../base/collections.ts';
import { isOnlyDescribed } from '../../../configs/levels/change.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { DESCRIBE_CONFIGS } from '../../../protocol/schema/api-keys.ts';
import { TOPIC } from '../../../protocol/schema/enums.ts';
import { compareTimes, elapsed, isAfter, isBefore, isKnownBefore, type Span } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { PROPAGATION_MILLIS } from '../../../request/timings.ts';
import { isOneCluster } from '../../entities/brokers/brokers.ts';
import type { AdminOperation } from '../../entities/operations.ts';
import { topicOfConfig } from '../../entities/resources.ts';
import { idChangesOf, type Topic, topicAt } from '../../entities/topics/topics.ts';
import { type Model, memoized } from '../../model/model.ts';
import type { IdChange } from '../../model/topics/topic-ids.ts';
import { adjacentOperations, isTemporaryTopic } from '../admin/operations.ts';

/** A topic was deleted, and then created again in the same cluster. Both happened within the span. */
export interface Replacement extends Span {
  readonly topic: Topic;
  /** Absent if the capture lacks the request. */
  readonly deletion: AdminOperation | undefined;
  readonly creation: AdminOperation | undefined;
  /** What shows the replacement if the capture lacks one of the two requests. */
  readonly idChange?: Pick<IdChange, 'from' | 'to'>;
  /** The API of the response that shows the new topic, if neither a request nor a change of id does. */
  readonly shownByApi?: number;
  /** The client that deleted the old topic had created it, and no other host had used it, as in a test. */
  readonly wasTemporary: boolean;
}

/** The requests that created and deleted each topic, in order of time. */
export const creationsAndDeletions = memoized((model) =>
  groupBy(
    [...adjacentOperations(model).keys()].filter((each) => 'topic' in each),
    ({ topic }) => topic,
  ),
);

export const replacements = memoized((model): Replacement[] => {
  const shownByRequests = [...adjacentOperations(model)].flatMap(([deletion, adjacent]) => {
    const creation = adjacent.next;
    if (deletion.kind !== 'topic-deleted' || creation?.kind !== 'topic-created') return [];
    const first = deletion.request.sentAt;
    const last = creation.request.answeredAt;
    return { topic: deletion.topic, deletion, creation, first, last, wasTemporary: isTemporaryTopic(model, deletion) };
  });
  const shownByIds = idChangesOf(model).flatMap((change) => replacementShownById(model, change.topic, change) ?? []);

  const explained = new Set([...shownByRequests, ...shownByIds].map(({ deletion }) => deletion));
  const otherDeletions = [...adjacentOperations(model).keys()].filter((each) => !explained.has(each));
  return [...shownByRequests, ...shownByIds, ...otherDeletions.flatMap((each) => replacementShownByResponse(model, each) ?? [])];
});

const reappearancesByTopic = memoized((model) =>
  groupBy(model.topics.reappearances.values(), ({ topic, sighting }) => topicAt(model, topic, sighting.server)),
);

/** A broker may create a deleted topic again for a client that asks for it. Only later responses about the topic show that. */
function replacementShownByResponse(model: Model, deletion: AdminOperation): Replacement | null {
  if (deletion.kind !== 'topic-deleted') return null;

  const { topic, request } = deletion;
  const listings = (reappearancesByTopic(model).get(topic) ?? []).map(({ sighting }) => ({
    apiKey: sighting.apiKey,
    at: sighting.answeredAt,
  }));
  const descriptions = timesOfNewConfigs(model, topic, request).map((at) => ({ apiKey: DESCRIBE_CONFIGS, at }));

  const nextOperationAt = adjacentOperations(model).get(deletion)?.next?.request.sentAt;
  const [proof] = [...listings, ...descriptions]
    .filter(({ at }) => isAfter(at, request.answeredAt) && (nextOperationAt === undefined || isBefore(at, nextOperationAt)))
    .sort((one, other) => compareTimes(one.at, other.at));
  if (proof === undefined) return null;

  const wasTemporary = isTemporaryTopic(model, deletion);
  return { topic, deletion, creation: undefined, shownByApi: proof.apiKey, first: request.sentAt, last: proof.at, wasTemporary };
}

/** The changes that turned the configs of a deleted topic into those of a new one, and that may have had an effect. */
export const changesAtCreationByTopic = memoized((model) =>
  groupBy(
    model.configs.changes().filter(({ op, effect }) => op === 'CREATE' && effect !== 'none'),
    (change) => topicOfConfig(model, change),
  ),
);

/** When responses had configs that can't be those of the deleted topic: they differ, or every broker must have learned of the deletion. */
function timesOfNewConfigs(model: Model, topic: Topic, deletion: RequestInfo): PacketPosition[] {
  const { configs } = model;
  const descriptions = configs.get(TOPIC, topic.name, deletion.server)?.descriptions ?? [];
  const lateTimes = descriptions
    .filter(({ server }) => isOneCluster(model, server, deletion.server))
    .flatMap(({ first, last }) => [first, last])
    .filter((at) => elapsed(deletion.answeredAt, at) > PROPAGATION_MILLIS);

  const changes = changesAtCreationByTopic(model).get(topic) ?? [];
  return [...lateTimes, ...changes.filter(isOnlyDescribed).map(({ at }) => at)];
}

const byTopic = memoized((model) => groupBy(replacements(model), ({ topic }) => topic));

export function replacementsOf(model: Model, topic: Topic): readonly Replacement[] {
  return byTopic(model).get(topic) ?? [];
}

export function lastReplacementOf(model: Model, topic: Topic): Replacement | undefined {
  return byTopic(model)
    .get(topic)
    ?.reduce((one, other) => (isAfter(other.last, one.last) ? other : one));
}

/** The replacement of a topic that was under way at a time. */
export function replacementAt(model: Model, topic: Topic, at: PacketPosition): Replacement | undefined {
  return byTopic(model)
    .get(topic)
    ?.findLast(({ first, last }) => !isBefore(at, first) && !isAfter(at, last));
}

/**
 * A topic that is created again gets a new id, so a change of id shows a replacement. Null if the capture has both the deletion and the
 * creation, because {@link replacements} already lists that pair.
 */
function replacementShownById(model: Model, topic: Topic, idChange: Pick<IdChange, 'from' | 'to'>): Replacement | null {
  const oldIdSeenAt = idChange.from.answeredAt;
  const newIdSeenAt = idChange.to.answeredAt;
  const operations = creationsAndDeletions(model).get(topic) ?? [];

  const deletion = operations.findLast(({ kind, request }) => {
    // A broker goes on listing the old id until it learns of the deletion.
    const isTooEarly = elapsed(request.answeredAt, oldIdSeenAt) > PROPAGATION_MILLIS;
    const isTooLate = isKnownBefore(newIdSeenAt, request.sentAt);
    return kind === 'topic-deleted' && !isTooEarly && !isTooLate;
  });
  const hasBothRequests = deletion !== undefined && adjacentOperations(model).get(deletion)?.next?.kind === 'topic-created';
  if (hasBothRequests) return null;

  const creation = operations.findLast(({ kind, request }) => {
    const overlapsIdChange = isAfter(request.answeredAt, oldIdSeenAt) && !isAfter(request.sentAt, newIdSeenAt);
    return kind === 'topic-created' && overlapsIdChange;
  });
  const first = deletion?.request.sentAt ?? oldIdSeenAt;
  const wasTemporary = deletion !== undefined && isTemporaryTopic(model, deletion);
  return { topic, deletion, creation, idChange, first, last: newIdSeenAt, wasTemporary };
}
