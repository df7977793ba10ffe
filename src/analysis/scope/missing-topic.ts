import { groupBy, sumOf } from '../../base/collections.ts';
import { KAFKA_COMMANDS } from '../../protocol/schema/kafka-commands.ts';
import { literal, type Message, message } from '../../wording/message.ts';
import { type ClientTopicTraffic, trafficOf } from '../entities/topics/topics.ts';
import type { Model } from '../model/model.ts';
import * as say from '../names/say.ts';

const LISTED_IDS = 10;

/** Why a capture may lack a topic's name: lists the topics that clients used only by id, the largest first. Empty if there are none. */
export function missingTopicHints(model: Model): Message[] {
  const traffic = trafficOf(model).filter(({ role, topic }) => role !== 'follower' && topic.isUnnamed);
  const bytesOf = (topicTraffic: readonly ClientTopicTraffic[]) => sumOf(topicTraffic, ({ bytes }) => bytes);
  const topics = [...groupBy(traffic, ({ topic }) => topic).values()].sort((one, other) => bytesOf(other) - bytesOf(one));
  if (topics.length === 0) return [];

  const unlistedCount = topics.length - LISTED_IDS;
  return [
    message`The capture has ${say.pluralize(topics.length, 'topic')} only by id, so ${topics.length === 1 ? 'this' : 'one of these'} may be the one:`,
    ...topics.slice(0, LISTED_IDS).map((topicTraffic) => message`  ${say.topic(topicTraffic[0].topic)}: ${usersOf(topicTraffic)}`),
    ...(unlistedCount > 0 ? [message`  and ${say.number(unlistedCount)} more, which the traffic command lists`] : []),
    message`Run ${KAFKA_COMMANDS.describeTopic} to look up the id of a topic. Then give that id in place of the name.`,
    message`To see the names here, run ${KAFKA_COMMANDS.describeTopics} while you capture.`,
  ];
}

function usersOf(traffic: readonly ClientTopicTraffic[]): Message {
  const users = (wanted: ClientTopicTraffic['role'], verb: 'written' | 'read') => {
    const clients = traffic.flatMap(({ role, request }) => (role === wanted ? request.client : []));
    return clients.length > 0 && message`${literal(verb)} by ${say.clients(clients)}`;
  };
  return say.joined('; ', users('producer', 'written'), users('consumer', 'read'));
}
