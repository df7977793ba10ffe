import { groupBy, sumOf } from '../../../base/collections.ts';
import type { Clause, TopicUser } from '../../../contract/block-rows.ts';
import { METADATA } from '../../../protocol/schema/api-keys.ts';
import { TOPIC } from '../../../protocol/schema/enums.ts';
import { message } from '../../../wording/message.ts';
import { type Topic, topicAt } from '../../entities/topics.ts';
import { capturedBroker, wouldShowAllBrokers } from '../../inference/capture-point.ts';
import type { Model } from '../../model/model.ts';
import type { Profile } from '../../model/profiles.ts';
import * as say from '../../wording/say.ts';
import { byService, serviceCell } from '../../wording/services.ts';
import { hasOnlyPrepared } from '../profiles/progress-lines.ts';
import { oncePerCapture } from '../shared/lookups.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { clause, statement } from './clauses.ts';

// The clients that connected during the capture, and then neither wrote nor read. No flow shows them.

const idleProfiles = oncePerCapture(({ model, scope }) =>
  [...model.profiles.all()].filter(
    (profile) => hasOnlyPrepared(model, profile) && (scope.filter === null || scope.matches.clients.has(profile.client)),
  ),
);

function askedTopics(model: Model, { askedTopics: names, lifeCycle }: Profile): Topic[] {
  return names.map((name) => topicAt(model, name, lifeCycle.firstRequest.server));
}

const idleProfilesByTopic = oncePerCapture((facts) => {
  const asked = idleProfiles(facts).flatMap((profile) => askedTopics(facts.model, profile).map((topic) => ({ topic, profile })));
  return groupBy(asked, ({ topic }) => topic);
});

export function topicsOfIdleClients(facts: ScopeFacts): Topic[] {
  return [...idleProfilesByTopic(facts).keys()].filter(({ name }) => facts.scope.hasResource({ type: TOPIC, name }));
}

/** The services that asked for a topic's metadata and went no further. */
export function idleClientsOf(facts: ScopeFacts, topic: Topic): TopicUser[] {
  const { model } = facts;
  const hasAllBrokers = wouldShowAllBrokers(model);
  const asked = idleProfilesByTopic(facts).get(topic) ?? [];
  return byService(model, asked, ({ profile }) => profile.client).map((service) => {
    const profiles = service.items.map(({ profile }) => profile);
    const requests = sumOf(profiles, (profile) => profile.requests.get(METADATA) ?? 0);
    const hasDisconnected = profiles.every(({ lifeCycle }) => lifeCycle.end?.by === 'client');
    const disconnects = sumOf(profiles, ({ lifeCycle }) => lifeCycle.reconnects + 1);
    const clauses = [
      clause(message`asked for the topic (${say.pluralize(requests, 'Metadata request')})`),
      clause(message`sent no Produce or Fetch${hasAllBrokers ? '' : elsewhereText(model)}`, hasAllBrokers),
      hasDisconnected &&
        clause(message`then closed its connections${disconnects > profiles.length ? message` (${say.times(disconnects)})` : ''}`),
    ];
    return statement(serviceCell(model, service), clauses, { kind: 'client', members: [] } as const);
  });
}

/** Names those that asked for no particular topic. Where the capture has all brokers, their profiles say the same. */
export function idleClientsRemark(facts: ScopeFacts): Clause | null {
  const { model } = facts;
  const clients = idleProfiles(facts).flatMap(({ client, askedTopics: names }) => (names.length === 0 ? client : []));
  if (clients.length === 0 || wouldShowAllBrokers(model)) return null;
  return clause(message`Connected, but sent no Produce or Fetch${elsewhereText(model)}: ${say.clients(clients)}.`);
}

function elsewhereText(model: Model) {
  const broker = capturedBroker(model);
  return message` to ${broker ? say.broker(broker) : 'the captured brokers'}, but may have to others`;
}
