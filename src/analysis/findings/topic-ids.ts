import { KAFKA_COMMANDS } from '../../protocol/schema/kafka-commands.ts';
import { fillPlaceholders } from '../../wording/filled-commands.ts';
import { type Message, message, textParts } from '../../wording/message.ts';
import { unknownTopicErrors } from '../inference/requests/change-effects.ts';
import type { Finding } from './rule.ts';

/**
 * Says how to look up the name of a topic that the advice mentions only by its id, since Kafka's tools take names. If the finding reports
 * harm, the same is done for a topic id in its title.
 */
export function topicNameAdvice({ about: { topics = [], errors = [] }, title, harm }: Finding, advice: Message): Message | null {
  // A topic that the brokers don't know can't be looked up.
  if (errors.some((code) => unknownTopicErrors.has(code))) return null;

  const mentionedTopics = new Set([...topicsIn(advice), ...(harm ? topicsIn(title) : [])]);
  // The `name` of an unnamed topic is its id.
  const id = topics.find((topic) => mentionedTopics.has(topic.name) && topic.isUnnamed)?.name;
  if (id === undefined) return null;

  const lookup = fillPlaceholders([KAFKA_COMMANDS.describeTopicById], { topicId: id });
  return message`Kafka's tools need the topic's name, so look that up first (${lookup})`;
}

function topicsIn(text: Message): string[] {
  return textParts(text).flatMap((part) => (typeof part !== 'string' && part.kind === 'topic' ? [part.value] : []));
}
