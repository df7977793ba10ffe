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

/**
 * The user's topic options if they match one of the finding's topics, or else the option that selects the finding's only topic. `apis` are
 * the API keys that the command selects. With an empty result, the command is not limited by topic.
 */
export function topicOptions(finding: Finding, apis: readonly number[], scope: Scope): OptionWords[] {
  const canSelectByTopic = apis.length > 0 && apis.every((apiKey) => topicApis.has(apiKey));
  if (!canSelectByTopic) return [];

  const topics = [...statedNames(finding).ofType(TOPIC)];
  const onlyTopic = topics.length === 1 ? topics[0] : undefined;
  const matchingTopics = scope.hasResourceOptions ? topics.filter((name) => scope.selectsResource({ type: TOPIC, name })) : [];

  // From version 13 on, a Produce request has only the ids of its topics, so the name alone may not select it.
  if (apis.includes(PRODUCE) && hasIdOnlyTopics(scope.model)) {
    const name = matchingTopics.length === 1 ? matchingTopics[0] : onlyTopic;
    return name === undefined ? [] : topicOptionWithId(name, scope.model);
  }
  if (matchingTopics.length > 0) return filterWords({ resource: scope.filter?.options.resource, topic: scope.filter?.options.topic });
  return onlyTopic === undefined ? [] : [['--topic', exactPattern(onlyTopic)]];
}

/** Whether some traffic names topics only by id. */
const hasIdOnlyTopics = memoized(({ traffic }) => [...traffic.topics()].some(({ isId }) => isId));

/**
 * `--topic NAME,ID`, or `--topic NAME` if no traffic refers to this topic by id. The id is needed because the command may read from a pipe,
 * where it can't look ahead for the message that relates it to the name. Empty if the id is unknown, or the name would need escaping.
 */
function topicOptionWithId(name: string, { topics, traffic }: Model): OptionWords[] {
  const id = topics.id(name);
  const needsRegExp = exactPattern(name) !== name;
  if (id === null || needsRegExp) return [];
  return [['--topic', traffic.isId(id) ? `${name},${id}` : name]];
}
