import type { Message } from '../../../contract/message.ts';
import { Group } from '../../entities/groups.ts';
import type { AnyResource } from '../../entities/resources.ts';
import { Topic } from '../../entities/topics.ts';
import type { About } from '../rule.ts';
import * as say from '../say.ts';

/** The distinct resources that requests to one cluster named: topics, groups and others. */
export interface Resources {
  readonly count: number;
  /** `topics "a", "b", "c" and 7 more` */
  readonly listed: Message;
  /** For titles: `topic "a" and 9 other topics`. */
  readonly brief: Message;
  readonly about: Required<Pick<About, 'topics' | 'groups' | 'resources'>>;
}

export function resourcesOf(all: readonly AnyResource[]): Resources {
  const topics = [...new Set(all.filter((each) => each instanceof Topic))];
  const groups = [...new Set(all.filter((each) => each instanceof Group))];
  const others = all.filter((each) => 'typeName' in each);
  const resources = [...new Map(others.map((each) => [`${each.typeName} ${each.name}`, each])).values()];
  const each = [...topics.map(say.topic), ...groups.map(say.group), ...resources.map(({ typeName, name }) => say.resource(typeName, name))];
  const noun = each.length === topics.length ? 'topic' : each.length === groups.length ? 'group' : 'resource';
  return {
    count: each.length,
    listed: topics.length === each.length ? say.topics(topics) : say.listed(each),
    brief: say.firstAndCount(each[0] ?? [], each.length, noun),
    about: { topics, groups, resources },
  };
}
