import type { Configured } from '../../../configs/last-values.ts';
import type { DescribePage, DescribeRow } from '../../../contract/description.ts';
import { plain } from '../../../contract/message.ts';
import type { TrafficRow } from '../../../contract/traffic-rows.ts';
import { BROKER, BROKER_LOGGER } from '../../../protocol/schema/enums.ts';
import type { SubjectChoice } from '../../scope/subject-choice.ts';
import { hostText } from '../host-text.ts';
import { profileRow } from '../profiles/profiles.ts';
import { involves } from '../replicas.ts';
import { historyRows } from '../timeline.ts';
import { TrafficQuery } from '../traffic.ts';
import { unseenCaveats } from './coverage.ts';
import { indexPage } from './index-page.ts';
import { configuredResources, lastValueRow, lastValuesOf } from './last-values.ts';
import { type DescribeOptions, NO_STYLE, PageFacts, type PageStyle } from './page-facts.ts';
import { pageOf } from './pages.ts';
import { findingsAbout } from './problem-sections.ts';
import { chosenSubjects, NO_SUBJECTS, type Subjects, subjectsOfPages, unidentifiedBroker } from './subjects.ts';

function isChosenResource(choice: SubjectChoice, type: number, name: string): boolean {
  return choice.filter === null || choice.hasResource(type, name) || (type === BROKER_LOGGER && choice.hasResource(BROKER, name));
}

function chosenResources({ cluster }: PageFacts, choice: SubjectChoice): Configured[] {
  return configuredResources(cluster).filter(({ resource: { type, name } }) => isChosenResource(choice, type, name));
}

/** The pages for a choice: one for each cluster that has its subject, or an index. None if nothing matches. */
export function describePages(options: DescribeOptions, choice: SubjectChoice, style: PageStyle): DescribePage[] {
  const facts = new PageFacts(options, style);
  const subjects = chosenSubjects(facts, choice);
  const pages = choice.filter && subjectsOfPages(subjects, choice);
  const caveats = unseenCaveats(facts);
  const withCaveats = (page: DescribePage) => ({ ...page, caveats: [...caveats, ...(page.caveats ?? [])] });
  if (pages) return pages.map((each) => withCaveats(pageOf(facts, each)));
  const resources = chosenResources(facts, choice);
  const broker =
    /^broker:\d+$/i.test(choice.filter?.options.resource ?? '') && resources.length === 0 ? unidentifiedBroker(facts) : undefined;
  if (broker) {
    caveats.unshift(plain('This is the only broker in the capture. Its id was not seen, so it may not be the one that you asked for.'));
    return [withCaveats(pageOf(facts, { ...NO_SUBJECTS, brokers: [broker] }))];
  }
  const isEmpty = resources.length === 0 && Object.values(subjects).every(({ length }) => length === 0);
  return isEmpty && choice.filter ? [] : [withCaveats(indexPage(facts, subjects, resources, choice.filter !== null))];
}

/** The rows that other commands have for the chosen subjects, and the last values of their configs. */
export function* describeRows(options: DescribeOptions, choice: SubjectChoice): Generator<DescribeRow> {
  const { scope, packets, hasKey } = options;
  const { cluster } = scope;
  const facts = new PageFacts(options, NO_STYLE);
  const subjects = chosenSubjects(facts, choice);
  const isAll = choice.filter === null;
  const hasSubject = isAll || Object.values(subjects).some(({ length }) => length > 0);
  if (hasSubject && !hasKey) for (const { row } of findingsAbout(facts, isAll ? null : subjects)) yield row;
  for (const configured of chosenResources(facts, choice))
    for (const last of lastValuesOf(configured, options)) if (hasKey?.(last.key) !== false) yield lastValueRow(configured, last, options);
  const ids = new Set(subjects.clients.map(({ id }) => id));
  for (const row of historyRows(cluster, options)) {
    const isOwn = isChosenResource(choice, Number(row.resourceType), row.resourceName) || row.by.some(({ clientId }) => ids.has(clientId));
    if (isOwn && hasKey?.(row.key) !== false) yield row;
  }
  if (hasKey) return;
  const members = subjects.groups.flatMap((group) => facts.membersOf(group));
  for (const client of new Set([...subjects.clients, ...members.map((member) => facts.requestOf(member).client)])) {
    const profile = cluster.profiles.of(client);
    if (profile) yield profileRow(cluster, profile, packets);
  }
  const isOwnTraffic = isAll ? () => true : trafficTest(facts, subjects);
  for (const row of new TrafficQuery(scope).rows()) if (isOwnTraffic(row)) yield row;
  yield* facts.brokers.rows(subjects.brokers);
  if (!isAll) yield* replicaRows(facts, subjects);
}

/** The replicas of the chosen topics, and those that the chosen brokers hold or feed. */
function* replicaRows({ replicas }: PageFacts, { topics, brokers }: Subjects): Generator<DescribeRow> {
  const chosen = new Set(topics);
  for (const partition of replicas.partitions(({ topic }) => chosen.has(topic) || brokers.length > 0))
    for (const replica of replicas.of(partition))
      if (chosen.has(partition.topic) || brokers.some((broker) => involves(replica, broker))) yield replica.row;
}

/** The rows of `traffic` have names in place of entities. */
function trafficTest(facts: PageFacts, { topics, groups, clients }: Subjects): (row: TrafficRow) => boolean {
  const topicNames = new Set(topics.map(({ name }) => name));
  const own = new Set(clients);
  const ownGroups = facts.flows.flatMap((flow) => (own.has(flow.origin.client) ? facts.groupsOf(flow) : []));
  const [groupIds, lagIds] = [new Set(groups.map(({ id }) => id)), new Set(ownGroups.map(({ id }) => id))];
  const senders = new Set(clients.map(({ id, host }) => `${hostText(host)} ${id}`));
  return (row) => {
    if (row.topic !== null && topicNames.has(row.topic)) return true;
    if (row.type === 'flow') return (row.group !== null && groupIds.has(row.group)) || senders.has(`${row.client} ${row.clientId}`);
    return (row.type === 'group' || row.type === 'lag') && (groupIds.has(row.group) || lagIds.has(row.group));
  };
}
