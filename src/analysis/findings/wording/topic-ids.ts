import { type Message, message, typed } from '../../../wording/message.ts';
import { unknownTopicErrors } from '../../inference/requests/blame.ts';
import type { Finding } from '../rule.ts';

/**
 * Says how to get the name of a topic that the advice, or the title of a problem, has only by its id. Kafka's other tools take only names.
 */
export function topicNameAdvice({ about: { topics = [], errors = [] }, title, harm }: Finding, advice: Message): Message | null {
  // A topic that the brokers don't know can't be looked up.
  if (errors.some((code) => unknownTopicErrors.has(code))) return null;

  const words = harm ? [...advice, ...title] : advice;
  const mentioned = new Set(words.flatMap((part) => (typeof part !== 'string' && part.kind === 'topic' ? part.value : [])));
  const id = topics.find((topic) => mentioned.has(topic.name) && topic.isUnnamed)?.name;
  if (id === undefined) return null;
  return message`Kafka's tools need the topic's name, so look that up first (kafka-topics --describe --topic-id ${typed('topic', id, id)})`;
}
