import { filterWords, type OptionWords } from '../../base/text/filter-words.ts';
import { apiKeysOf, PRODUCE } from '../../protocol/schema/api-keys.ts';
import { TOPIC } from '../../protocol/schema/enums.ts';
import { exactPattern } from '../../wording/exact-pattern.ts';
import type { Finding } from '../findings/rule.ts';
import { type Model, memoized } from '../model/model.ts';
import { statedNames } from './names.ts';
import type { Scope } from './scope.ts';

// A finding suggests a command that prints the exchanges behind it. This file chooses the options that limit that command to topics.

/** APIs whose exchanges always name their topics. A Fetch in a fetch session doesn't (KIP-227). */
const topicApis = apiKeysOf(
  'Produce',
  'Metadata',
  'DescribeTopicPartitions',
  'AlterPartition',
  'OffsetCommit',
  'TxnOffsetCommit',
  'ListOffsets',
  'CreateTopics',
  'DeleteTopics',
);

/** `apis` are the API keys that the command selects. With an empty result, the command is not limited by topic. */
export function topicOptions(finding: Finding, apis: readonly number[], scope: Scope): OptionWords[] {
  const canSelectByTopic = apis.length > 0 && apis.every((apiKey) => topicApis.has(apiKey));
  if (!canSelectByTopic) return [];

  const topics = [...statedNames(finding).ofType(TOPIC)];
  const topicsInFilter = scope.hasResourceOptions ? topics.filter((name) => scope.selectsResource({ type: TOPIC, name })) : [];

  // From version 13 on, a Produce request has only the ids of its topics, so the name alone may not select it.
  if (apis.includes(PRODUCE) && hasIdOnlyTopics(scope.model)) {
    const name = soleTopic(topicsInFilter) ?? soleTopic(topics);
    return name === undefined ? [] : topicOptionWithId(name, scope.model);
  }

  // Repeat the user's own options if they select one of the finding's topics.
  if (topicsInFilter.length > 0) return filterWords({ resource: scope.filter?.options.resource, topic: scope.filter?.options.topic });

  const name = soleTopic(topics);
  return name === undefined ? [] : [['--topic', exactPattern(name)]];
}

function soleTopic(names: readonly string[]): string | undefined {
  return names.length === 1 ? names[0] : undefined;
}

/** Whether some traffic names topics only by id. */
const hasIdOnlyTopics = memoized(({ traffic }) => [...traffic.topics()].some(({ isId }) => isId));

/** `--topic NAME,ID`. A command that reads from a pipe needs the id, because it can't look ahead to learn which id the name has. */
function topicOptionWithId(name: string, { topics, traffic }: Model): OptionWords[] {
  const id = topics.id(name);
  const needsEscaping = exactPattern(name) !== name;
  if (id === null || needsEscaping) return [];

  const doesTrafficUseId = traffic.isId(id);
  return [['--topic', doesTrafficUseId ? `${name},${id}` : name]];
}
