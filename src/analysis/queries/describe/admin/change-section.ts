// The section "Changes" of a page of `describe`. The subjects of a page are the clients, brokers, topics or groups that it is about.
// `indexedLookup(itemsOf, keysOf)` returns a function that finds the items by any of their keys.

import { timeOf, topicEventsOf } from '../../../../configs/messages/updates.ts';
import { TOPIC } from '../../../../protocol/schema/enums.ts';
import type { Section } from '../../../../wording/description.ts';
import { literal, message } from '../../../../wording/message.ts';
import { topicAt } from '../../../entities/topics/topics.ts';
import { unrequestedIncreases } from '../../../inference/topics/partition-increases.ts';
import * as say from '../../../names/say.ts';
import { increaseMessage, increaseSourceSentences } from '../../../wording/topics/partition-increases.ts';
import { indexedLookup } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { type Subjects, soleClient } from '../../shared/subjects.ts';
import { type Actor, CHANGE_WEIGHTS, configChangeEvents, configWriteEvents } from '../configs/config-events.ts';
import { configChangesAbout, otherWritesAbout } from '../configs/relevant-config-changes.ts';
import { eventSection, type PageEvent } from '../events.ts';
import { movedKeySentences } from '../topics/key-section.ts';
import { operationEvents, operationsAbout } from './operation-events.ts';

/** The config changes and admin operations that concern the subjects, or that they made. Refused config changes are included. */
export function changeSection(facts: ScopeFacts, subjects: Subjects): Section {
  const actor: Actor = (request) => (request.client === soleClient(subjects) ? literal('the client') : say.actor(request));
  const events = [
    ...configChangeEvents(facts, configChangesAbout(facts, subjects), actor),
    ...configWriteEvents(facts, otherWritesAbout(facts, subjects), actor),
    ...operationEvents(facts, operationsAbout(facts, subjects), actor),
    ...increaseEvents(facts, subjects),
    ...loggedTopicEvents(facts, subjects),
  ];

  if (events.length === 0) return { title: 'Changes', absent: subjects.brokers.length > 0 ? 'config changes' : 'admin changes' };
  return eventSection(facts, 'Changes', events);
}

const increasesOfTopics = indexedLookup(
  ({ model }) => unrequestedIncreases(model),
  ({ topic }) => [topic],
);

/**
 * The increases of a partition count whose requests are not in the capture. Each happened between the last response with the old count
 * and the first one with the new count.
 */
function increaseEvents(facts: ScopeFacts, { topics }: Subjects): PageEvent[] {
  return increasesOfTopics(facts, topics)
    .filter(({ from, to }) => facts.scope.overlapsWindow(from.request.answeredAt, to.request.answeredAt))
    .map((increase) => ({
      first: increase.from.request.answeredAt,
      last: increase.to.request.answeredAt,
      weight: CHANGE_WEIGHTS.major,
      text: () => [
        increaseMessage([increase]),
        ...movedKeySentences(facts, increase.topic, increase.from.request.answeredAt),
        ...increaseSourceSentences([increase]),
      ],
    }));
}

const configsOfTopics = indexedLookup(
  ({ model }) => [...model.configs.inEachCluster(TOPIC)],
  ({ resource, server }, { model }) => [topicAt(model, resource.name, server)],
);

/** The deletions and new creations of topics whose requests are not in the capture. */
function loggedTopicEvents(facts: ScopeFacts, { topics }: Subjects): PageEvent[] {
  const { model, scope } = facts;
  return configsOfTopics(facts, topics).flatMap(({ resource, server }) =>
    topicEventsOf(resource).flatMap((event) => {
      const at = timeOf(event);
      const topic = topicAt(model, resource.name, server);
      const isRequestCaptured = event.write !== null;
      if (isRequestCaptured || !scope.isInWindow(at)) return [];

      const verb = event.kind === 'deletion' ? 'deleted' : 'created again';
      return {
        first: at,
        last: at,
        weight: CHANGE_WEIGHTS.major,
        text: () => [message`the metadata log shows that ${say.topic(topic)} was ${verb}`],
      };
    }),
  );
}
