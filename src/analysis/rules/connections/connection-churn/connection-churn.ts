import { maxOf, type NonEmpty, unique } from '../../../../base/collections.ts';
import { elapsed, spanOf } from '../../../../request/instants.ts';
import type { Client } from '../../../../request/request-info.ts';
import { type Message, message } from '../../../../wording/message.ts';
import { countConnections } from '../../../entities/connections/connection-counts.ts';
import type { CapturedConnection } from '../../../entities/connections/connections.ts';
import { aboutServers, type PartialFinding, type Rule } from '../../../findings/rule.ts';
import { clientsOf } from '../../../inference/network/paths.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { theClient } from '../../../wording/connections/connection-advice.ts';
import { type ConnectionWords, perServer } from '../../../wording/connections/per-server.ts';
import { type ChurnUsage, churningConnections, perWriteProducers, usageOf } from './churn.ts';
import { clientOf } from './connection-use.ts';
import { writesOf } from './per-write-clients.ts';

export const connectionChurn: Rule = {
  code: 'connection-churn',
  docs: {
    title: 'Connection churn',
    what:
      'A client opens a new connection for each write, or a host opens many connections that it closes within seconds or leaves open ' +
      'after a single Produce. Every connection costs handshakes, a login and a Metadata request, and an open one holds a file ' +
      'descriptor of the broker.',
    causes: ['The application creates a new client for each record or request.', "The client's connections.max.idle.ms is very low."],
    routineWhen: 'The host runs many short jobs or command-line tools.',
    action:
      'Reuse clients. One producer or admin client can serve a whole process. A Java consumer is not thread-safe, so keep one for ' +
      'each thread.',
  },
  find(model) {
    // A capture without timestamps shows no rate.
    if (Number.isNaN(elapsed(model.capture.start, model.capture.end))) return [];

    return perServer(model, churningConnections(model), (words, connections) => findingOf(model, words, connections));
  },
};

function findingOf(model: Model, words: ConnectionWords, connections: NonEmpty<CapturedConnection>): PartialFinding {
  const usage = usageOf(model, connections);
  const clients = clientsOf(model, connections);
  const producers = usage.hasProducerPerWrite ? perWriteProducers(model, usage) : [];
  const topics = producers.flatMap((client) => writesOf(model, client)).map(({ topic }) => topic);

  const { first, last } = spanOf(connections.map((each) => each.first));
  const duration = say.duration(elapsed(first, last));
  const fields: PartialFinding = {
    title: message`${words.briefHosts} opened ${words.connections} to ${words.briefServer} in ${duration}`,
    text: [
      message`${words.clients} opened ${words.connections} to ${words.server} in ${duration}`,
      ...usageSentences(usage, connections),
      shareSentence(model, producers, connections),
      topics.length > 0 && message`the writes went to ${say.topics(topics)}`,
    ],
    about: { ...aboutServers(model, [connections[0].server]), clients, hosts: unique(connections, ({ host }) => host), topics },
    harm: null,
  };

  if (!usage.hasProducerPerWrite) return fields;
  return {
    ...fields,
    probableCause: message`the application creates a new producer each time it writes${usage.leaksProducers ? ', and does not close it' : ''}`,
    action: message`create one producer when the application starts, and use it for all writes of ${theClient(producers)}`,
  };
}

/** How many of the connections the producers opened; null unless other clients opened some too. */
function shareSentence(model: Model, producers: readonly Client[], connections: readonly CapturedConnection[]): Message | null {
  if (producers.length === 0 || producers.length === clientsOf(model, connections).length) return null;

  const producerSet = new Set<Client | null>(producers);
  const ofProducers = connections.filter((each) => producerSet.has(clientOf(model, each)));
  const { count, isLowerBound } = countConnections(ofProducers);
  return message`${say.clients(producers)} opened ${say.atLeastIf(isLowerBound, say.number(count))} of the connections`;
}

function usageSentences(usage: ChurnUsage, connections: readonly CapturedConnection[]) {
  const { shortLived, leftOpen, withOneProduce, hasProducerPerWrite, isOneProduceCommon } = usage;
  // At its memory limit, the analysis lets one connection stand for a `series` of similar ones, and keeps their longest lifetime.
  const longestLifeMillis = maxOf(shortLived, ({ first, ended, series }) => Math.max(elapsed(first, ended), series?.longestMillis ?? 0));
  return [
    shortLived.length > 0 && message`${howManyWere(shortLived, connections)} closed within ${say.duration(longestLifeMillis)}`,
    leftOpen.length > 0 && message`${howManyWere(leftOpen, connections)} still open at the end of the capture`,
    (hasProducerPerWrite || isOneProduceCommon) && message`${say.connections(withOneProduce)} carried a single Produce`,
  ];
}

/** `each was`, `12 of them were` */
function howManyWere(subset: readonly CapturedConnection[], connections: readonly CapturedConnection[]): Message {
  const { count, isLowerBound } = countConnections(subset);
  if (subset.length === connections.length && !isLowerBound) return message`each was`;
  return message`${say.atLeastIf(isLowerBound, say.number(count))} of them ${say.be(count, 'past')}`;
}
