import { GROUP, TOPIC } from '../../../protocol/schema/enums.ts';
import type { Server } from '../../../request/server.ts';
import type { Group } from '../../entities/groups/groups.ts';
import type { ClientTopicTraffic, Topic } from '../../entities/topics/topics.ts';
import { soleGroupOfTraffic } from '../../inference/consumers/consumer-groups.ts';
import type { Scope } from '../../scope/scope.ts';

/** Whether the user's filter selects the traffic of a group in a topic. It is enough that it selects one of the two. */
export function selectsTopicOrGroup(scope: Scope, topic: Topic, group: Group | null): boolean {
  // A filter on configs, such as `--key`, selects no traffic.
  if (scope.filter?.choosesConfigs) return false;
  if (scope.selectsResource({ type: TOPIC, name: topic.name })) return true;
  return group !== null && scope.selectsResource({ type: GROUP, name: group.id });
}

/** Returns a test of whether a group took part in the exchanges that match the filter. `traffic` is that of the matching exchanges. */
export function participationTest(
  { model, exchangeFilter, matches, span }: Scope,
  traffic: readonly ClientTopicTraffic[],
): (group: Group, server: Server) => boolean {
  if (exchangeFilter === null) return () => true;

  const windowOverlapsCapture = span.start !== null;
  if (exchangeFilter.isTimeOnly) return () => windowOverlapsCapture;

  // `matches.groups` has the groups that a matching exchange names. A Fetch names no group, so the groups of the consumers' traffic are
  // added.
  const fetchingGroups = new Set(traffic.map((each) => soleGroupOfTraffic(model, each)));
  return (group, server) => matches.groups.get(server, group.id) !== undefined || fetchingGroups.has(group);
}
