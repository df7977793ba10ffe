// What the clients on a page of `describe` wrote and read. A usage (`ApiUsage`) holds the counts of the requests of one API that one client
// sent to one server.

import { groupBy, unique } from '../../../../base/collections.ts';
import { recordApis } from '../../../../protocol/schema/api-keys.ts';
import type { Client } from '../../../../request/request-info.ts';
import type { Section } from '../../../../wording/description.ts';
import { literal } from '../../../../wording/message.ts';
import type { Group } from '../../../entities/groups/groups.ts';
import { groupOfMember } from '../../../entities/groups/memberships.ts';
import type { ClientTopicTraffic, Topic } from '../../../entities/topics/topics.ts';
import { blindSpotOf } from '../../../inference/capture/blind-spots.ts';
import type { ApiUsage } from '../../../model/details/api-usage.ts';
import { failuresOfClients, indexedLookup, offsetsAbout, trafficAbout, usagesAbout } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { offsetSection } from '../consumers/offset-section.ts';
import { readSection } from '../consumers/read-section.ts';
import { emptySection } from '../empty-sections.ts';
import { fellowMemberSection } from '../groups/member-sections.ts';
import { writeSection } from '../producers/write-section.ts';
import { lossSection } from '../replication/loss-section.ts';
import { timestampSection } from '../traffic/timestamp-section.ts';
import type { TrafficView } from '../traffic/traffic-rows.ts';
import type { Profiled } from './profile-sections.ts';
import { settingSection } from './setting-section.ts';

/** What the capture shows of the clients of a page. */
interface ClientActivity {
  readonly clients: readonly Client[];
  readonly traffic: readonly ClientTopicTraffic[];
  readonly usages: readonly ApiUsage[];
  /** The topics that they used, or got errors for. */
  readonly topics: readonly Topic[];
  readonly joinedGroups: readonly Group[];
  /** The groups that they joined, read in or committed to. */
  readonly groups: readonly Group[];
}

const membersOfClients = indexedLookup(
  ({ model }) => [...model.groups.members()],
  ({ request: firstRequest, lastRequest }) => [firstRequest.client, lastRequest.client],
);

export function activityOf(facts: ScopeFacts, clients: readonly Client[]): ClientActivity {
  const traffic = trafficAbout(facts, clients);
  const usages = usagesAbout(facts, clients);
  const failures = failuresOfClients(facts, clients);
  const topics = [...new Set([...traffic, ...failures].flatMap(({ topic }) => topic ?? []))];

  const joinedGroups = unique(membersOfClients(facts, clients), (member) => groupOfMember(facts.model, member));
  const commits = offsetsAbout(facts, clients);
  const groups = [...new Set([...joinedGroups, ...traffic.flatMap((each) => facts.groupsOf(each)), ...commits.map(({ group }) => group)])];
  return { clients, traffic, usages, topics, joinedGroups, groups };
}

export function trafficViewOf({ clients, traffic }: ClientActivity, isDividedByService: boolean): TrafficView {
  const trafficGroupedByTopic = [...groupBy(traffic, ({ topic }) => topic).values()].flat();
  if (isDividedByService) return { traffic: trafficGroupedByTopic, about: 'services' };
  return { traffic: trafficGroupedByTopic, about: clients.length > 1 ? 'clients' : 'client' };
}

/** The sections about producing, consuming and group membership, as far as the clients do any of that. */
export function workSections(facts: ScopeFacts, activity: ClientActivity, profiles: readonly Profiled[], view: TrafficView): Section[] {
  const { clients, traffic, usages, groups, joinedGroups } = activity;
  const isProducer = traffic.some(({ role }) => role === 'producer');
  const isConsumer = traffic.some(({ role }) => role === 'consumer');
  const isMember = joinedGroups.length > 0;

  const sections: Section[] = [];
  if (traffic.length > 0 || isMember) sections.push(settingSection(facts, profiles, clients));
  if (traffic.length === 0) sections.push(noTrafficSection(facts, clients, usages));
  if (isProducer) sections.push(writeSection(facts, 'Writes', view));
  sections.push(lossSection(facts, view));
  if (isConsumer) sections.push(readSection(facts, 'Reads', view), offsetSection(facts, groups, traffic, clients));
  sections.push(timestampSection(facts, view));
  if (isMember) sections.push(fellowMemberSection(facts, joinedGroups));
  return sections;
}

function noTrafficSection({ model }: ScopeFacts, clients: readonly Client[], usages: readonly ApiUsage[]): Section {
  const title = 'Writes and reads';
  if (usages.length === 0) return { title, note: literal('unknown, since none of its requests could be read') };

  const isUnreadable = usages.some(({ request, damaged }) => damaged > 0 && recordApis.has(request.apiKey));
  if (isUnreadable) return { title, note: literal('unknown, since their topics could not be read') };

  const hasProduceOrFetch = usages.some(({ request }) => recordApis.has(request.apiKey));
  // If there were Produce or Fetch requests but no traffic, the section says why the capture may not show the reads.
  return emptySection(title, 'writes or reads', hasProduceOrFetch ? blindSpotOf(model, 'reads', { clients }) : null);
}
