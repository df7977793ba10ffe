import { type Broker, brokerAt, brokerWithId } from '../../../entities/brokers/brokers.ts';
import { type Group, groupAt } from '../../../entities/groups/groups.ts';
import { serverOf } from '../../shared/consumers/offset-lag.ts';
import { indexedLookup, offsetsAbout } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';

/** The coordinators that FindCoordinator responses named, by group. */
const namedCoordinators = indexedLookup(
  ({ details }) => [...details.coordinators.values()],
  ({ group, server }, { model }) => [groupAt(model, group, server)],
);

/** The brokers that served the group's requests, or that FindCoordinator named. A coordinator may move, so there can be several. */
export function coordinatorsOf(facts: ScopeFacts, group: Group): Broker[] {
  const { model } = facts;
  const servers = [
    ...facts.membersOf(group).map((member) => facts.requestOf(member).server),
    ...offsetsAbout(facts, [group]).map(serverOf),
  ];
  const description = facts.descriptionOf(group);
  if (description) servers.push(description.request.server);

  return [
    ...servers.map((server) => brokerAt(model, server)),
    ...namedCoordinators(facts, [group]).map(({ nodeId, server }) => brokerWithId(model, nodeId, server)),
  ];
}
