import { groupBy, sumOf } from '../../../../base/collections.ts';
import { METADATA } from '../../../../protocol/schema/api-keys.ts';
import { TOPIC } from '../../../../protocol/schema/enums.ts';
import { type Message, message } from '../../../../wording/message.ts';
import type { Clause, TopicUser } from '../../../../wording/table-rows/block-rows.ts';
import { type Topic, topicAt } from '../../../entities/topics/topics.ts';
import { showsAllBrokers } from '../../../inference/capture/capture-point.ts';
import { capturedBroker } from '../../../inference/capture/captured-broker.ts';
import type { Profile } from '../../../model/clients/profile.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { byService, serviceCell } from '../../../names/services.ts';
import { hasOnlyPrepared } from '../../shared/clients/progress-lines.ts';
import { oncePerCapture } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { clause, statement, unusualClause } from './clauses.ts';

// Idle clients connected during the capture, but neither wrote nor read. They appear in no topic's traffic, only in the client profiles.

const idleProfiles = oncePerCapture(({ model, scope }) =>
  [...model.profiles.all()].filter(
    (profile) => hasOnlyPrepared(model, profile) && (scope.filter === null || scope.matches.clients.has(profile.client)),
  ),
);

function askedTopics(model: Model, { askedTopics: names, lifeCycle }: Profile): Topic[] {
  return names.map((name) => topicAt(model, name, lifeCycle.firstRequest.server));
}

const idleProfilesByTopic = oncePerCapture((facts) => {
  const pairs = idleProfiles(facts).flatMap((profile) => askedTopics(facts.model, profile).map((topic) => ({ topic, profile })));
  return groupBy(pairs, ({ topic }) => topic);
});

export function topicsOfIdleClients(facts: ScopeFacts): Topic[] {
  return [...idleProfilesByTopic(facts).keys()].filter(({ name }) => facts.scope.selectsResource({ type: TOPIC, name }));
}

/** A line for each service (the instances of one application) that asked for a topic's metadata and went no further. */
export function idleClientsOf(facts: ScopeFacts, topic: Topic): TopicUser[] {
  const { model } = facts;
  const profiles =
    idleProfilesByTopic(facts)
      .get(topic)
      ?.map(({ profile }) => profile) ?? [];

  return byService(model, profiles, ({ client }) => client).map((service) => {
    const requestCount = sumOf(service.items, (profile) => profile.requests.get(METADATA) ?? 0);
    const clauses = [
      clause(message`asked for the topic (${say.pluralize(requestCount, 'Metadata request')})`),
      noTrafficClause(model),
      disconnectClause(service.items),
    ];
    return statement(serviceCell(model, service), clauses, { kind: 'client', members: [] } as const);
  });
}

/** The lack of traffic is highlighted only if it is certain, which requires a capture that would show the requests to every broker. */
function noTrafficClause(model: Model): Clause {
  if (showsAllBrokers(model)) return unusualClause(message`sent no Produce or Fetch`);
  return clause(message`sent no Produce or Fetch${capturedBrokersCaveat(model)}`);
}

function disconnectClause(profiles: readonly Profile[]): Clause | null {
  if (!profiles.every(({ lifeCycle }) => lifeCycle.end?.by === 'client')) return null;

  const reconnectCount = sumOf(profiles, ({ lifeCycle }) => lifeCycle.reconnects);
  if (reconnectCount === 0) return clause(message`then closed its connections`);

  // Each client disconnected once before each reconnect, and once more at the end.
  const disconnectCount = reconnectCount + profiles.length;
  return clause(message`then closed its connections (${say.times(disconnectCount)})`);
}

/**
 * Names the idle clients that asked for no particular topic. Null if the capture would show the requests to every broker, because each
 * client's profile then already says that the client was idle.
 */
export function idleClientsRemark(facts: ScopeFacts): Clause | null {
  const { model } = facts;
  const clients = idleProfiles(facts)
    .filter((profile) => profile.askedTopics.length === 0)
    .map(({ client }) => client);
  if (clients.length === 0 || showsAllBrokers(model)) return null;

  return clause(message`Connected, but sent no Produce or Fetch${capturedBrokersCaveat(model)}: ${say.clients(clients)}.`);
}

/** The end of a sentence such as "sent no Produce or Fetch to broker 1, but may have to others", beginning at " to broker 1". */
function capturedBrokersCaveat(model: Model): Message {
  const broker = capturedBroker(model);
  return message` to ${broker ? say.broker(broker) : 'the captured brokers'}, but may have to others`;
}
