import { message } from '../../wording/message.ts';
import type { Topic } from '../entities/topics/topics.ts';
import * as say from '../names/say.ts';
import type { OptionalSentence } from './rule.ts';

/** Says which of the topics have an inferred name, if any. */
export function inferredNamesSentence(topics: readonly Topic[]): OptionalSentence {
  const inferred = [...new Set(topics)].filter(({ isNameInferred }) => isNameInferred);
  const names = inferred.length === 1 ? 'name is' : 'names are';
  return inferred.length > 0 && message`the records of ${say.topics(inferred)} were sent with only a topic id, so the ${names} inferred`;
}
