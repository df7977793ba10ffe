import { GROUP } from '../../../../protocol/schema/enums.ts';
import type { Group } from '../../../entities/groups/groups.ts';
import { memberships } from '../../../entities/groups/memberships.ts';
import type { Member } from '../../../model/groups/members.ts';
import type { Scope } from '../../../scope/scope.ts';

/** The groups that match the filter and had a consumer in its time window, whether or not the capture shows what they read. */
export function chosenConsumerGroups(scope: Scope): Group[] {
  const { model, filter, exchangeFilter, matches } = scope;
  if (filter?.choosesConfigs) return [];

  return [...memberships(model).values()].flatMap(({ group, members }) => {
    if (!scope.selectsResource({ type: GROUP, name: group.id })) return [];

    // The workers of Kafka Connect use a group too, but read no topic in it. Only their JoinGroup tells them from consumers.
    const consumers = members.filter((member) => member.kind === 'consumer' && isMemberInWindow(scope, member));
    // If the filter selects individual requests, one of the group's clients must have sent a selected request.
    return consumers.some(({ lastRequest }) => exchangeFilter === null || matches.clients.has(lastRequest.client)) ? group : [];
  });
}

export function isMemberInWindow(scope: Scope, { request: firstRequest, end }: Member): boolean {
  return scope.overlapsWindow(firstRequest.sentAt, end?.request.answeredAt ?? null);
}
