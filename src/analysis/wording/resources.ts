import { Group } from '../entities/groups/groups.ts';
import type { AnyResource } from '../entities/resources.ts';
import { Topic } from '../entities/topics/topics.ts';
import * as say from '../names/say.ts';

/** The distinct resources that requests to one cluster named: topics, groups and others. */
export function describeResources(mixedResources: readonly AnyResource[]) {
  const topics = [...new Set(mixedResources.filter((each) => each instanceof Topic))];
  const groups = [...new Set(mixedResources.filter((each) => each instanceof Group))];
  const others = mixedResources.filter((each) => 'typeName' in each);
  const resources = [...new Map(others.map((each) => [`${each.typeName} ${each.name}`, each])).values()];

  const names = [
    ...topics.map(say.topic),
    ...groups.map(say.group),
    ...resources.map(({ typeName, name }) => say.resource(typeName, name)),
  ];
  const noun = commonNoun(names.length, topics, groups);
  return {
    count: names.length,
    /** `topics "a", "b", "c" and 7 more` */
    listed: topics.length === names.length ? say.topics(topics) : say.list(names),
    /** For titles: `topic "a" and 9 other topics`. */
    brief: say.firstAndCount(names[0] ?? [], names.length, noun),
    about: { topics, groups, resources },
  };
}

function commonNoun(count: number, topics: readonly Topic[], groups: readonly Group[]): string {
  if (topics.length === count) return 'topic';
  if (groups.length === count) return 'group';
  return 'resource';
}
