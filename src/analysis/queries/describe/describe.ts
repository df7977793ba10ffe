import type { Configured } from '../../../configs/last-values.ts';
import type { DescribeRow } from '../../../contract/describe-rows.ts';
import type { TrafficRow } from '../../../contract/traffic-rows.ts';
import { BROKER, BROKER_LOGGER } from '../../../protocol/schema/enums.ts';
import type { DescribePage } from '../../../wording/description.ts';
import { literal, message } from '../../../wording/message.ts';
import type { SubjectChoice } from '../../scope/subject-choice.ts';
import * as say from '../../wording/say.ts';
import { hostText } from '../host-text.ts';
import { profileRow } from '../profiles/profiles.ts';
import { involves } from '../replicas.ts';
import { configuredResources, lastValueRow, lastValuesOf } from '../shared/last-values.ts';
import { type DescribeOptions, NO_STYLE, ScopeFacts, type SectionStyle } from '../shared/scope-facts.ts';
import { brokerOption, chosenSubjects, NO_SUBJECTS, type Subjects, subjectsOfPages, unidentifiedBrokers } from '../shared/subjects.ts';
import { historyRows } from '../timeline.ts';
import { TrafficQuery } from '../traffic.ts';
import { overviewPage } from './overview.ts';
import { pageOf } from './pages.ts';
import { findingsAbout } from './problem-sections.ts';
import { firstOfEachKind, pagesWithTrouble } from './related-pages.ts';

function isChosenResource(choice: SubjectChoice, type: number, name: string): boolean {
  return choice.filter === null || choice.hasResource(type, name) || (type === BROKER_LOGGER && choice.hasResource(BROKER, name));
}

function chosenResources({ model }: ScopeFacts, choice: SubjectChoice): Configured[] {
  return configuredResources(model).filter(({ resource: { type, name } }) => isChosenResource(choice, type, name));
}

/** The pages for a choice: one for each cluster that has its subject, or an index. None if nothing matches. */
export function describePages(options: DescribeOptions, choice: SubjectChoice, style: SectionStyle): DescribePage[] {
  return chosenPages(new ScopeFacts(options, style), choice).map((page) => ({ ...page, related: firstOfEachKind(page.related) }));
}

function chosenPages(facts: ScopeFacts, choice: SubjectChoice): DescribePage[] {
  const subjects = chosenSubjects(facts, choice);
  const pages = choice.filter && subjectsOfPages(subjects, choice);
  if (pages) return pages.map((each) => subjectPage(facts, each));
  const resources = chosenResources(facts, choice);
  const isEmpty = resources.length === 0 && Object.values(subjects).every(({ length }) => length === 0);
  if (!isEmpty || choice.filter === null) return [overviewPage(facts, subjects, resources, choice.filter !== null)];
  const isByNodeId = /^broker:\d+$/i.test(choice.filter.options.resource ?? '');
  return isByNodeId ? unidentifiedBrokerPages(facts) : [];
}

function subjectPage(facts: ScopeFacts, subjects: Subjects): DescribePage {
  const page = pageOf(facts, subjects);
  return { ...page, related: pagesWithTrouble(facts, page) };
}

/** For a node id in a capture that shows none: the page of its only broker, or a list of its brokers. */
function unidentifiedBrokerPages(facts: ScopeFacts): DescribePage[] {
  const brokers = unidentifiedBrokers(facts);
  if (brokers.length === 0) return [];
  if (brokers.length > 1)
    return [
      {
        title: literal("The capture doesn't show the brokers' node ids"),
        introduction: message`Name one of them by its address: ${say.list(brokers.flatMap(({ servers }) => servers.map(say.server)))}.`,
        sections: [],
        related: brokers.map(brokerOption),
      },
    ];
  const page = subjectPage(facts, { ...NO_SUBJECTS, brokers });
  const doubt = literal('This is the only broker in the capture. Its id was not seen, so it may not be the one that you asked for.');
  return [{ ...page, caveats: [doubt, ...(page.caveats ?? [])] }];
}

/** The rows that other commands have for the chosen subjects, and the last values of their configs. */
export function* describeRows(options: DescribeOptions, choice: SubjectChoice): Generator<DescribeRow> {
  const { scope, packets, hasKey } = options;
  const { model } = scope;
  const facts = new ScopeFacts(options, NO_STYLE);
  const subjects = chosenSubjects(facts, choice);
  const isAll = choice.filter === null;
  const hasSubject = isAll || Object.values(subjects).some(({ length }) => length > 0);
  if (hasSubject && !hasKey) for (const { row } of findingsAbout(facts, isAll ? null : subjects)) yield row;
  for (const configured of chosenResources(facts, choice))
    for (const last of lastValuesOf(configured, options)) if (hasKey?.(last.key) !== false) yield lastValueRow(configured, last, options);
  const ids = new Set(subjects.clients.map(({ id }) => id));
  for (const row of historyRows(model, options)) {
    const isOwn = isChosenResource(choice, Number(row.resourceType), row.resourceName) || row.by.some(({ clientId }) => ids.has(clientId));
    if (isOwn && hasKey?.(row.key) !== false) yield row;
  }
  if (hasKey) return;
  const members = subjects.groups.flatMap((group) => facts.membersOf(group));
  for (const client of new Set([...subjects.clients, ...members.map((member) => facts.requestOf(member).client)])) {
    const profile = model.profiles.of(client);
    if (profile) yield profileRow(model, profile, packets);
  }
  const isOwnTraffic = isAll ? () => true : trafficTest(facts, subjects);
  for (const row of new TrafficQuery(scope).rows()) if (isOwnTraffic(row)) yield row;
  yield* facts.brokers.rows(subjects.brokers);
  if (!isAll) yield* replicaRows(facts, subjects);
}

/** The replicas of the chosen topics, and those that the chosen brokers hold or feed. */
function* replicaRows({ replicas }: ScopeFacts, { topics, brokers }: Subjects): Generator<DescribeRow> {
  const chosen = new Set(topics);
  for (const partition of replicas.partitions(({ topic }) => chosen.has(topic) || brokers.length > 0))
    for (const replica of replicas.of(partition))
      if (chosen.has(partition.topic) || brokers.some((broker) => involves(replica, broker))) yield replica.row;
}

/** The rows of `traffic` have names in place of entities. */
function trafficTest(facts: ScopeFacts, { topics, groups, clients }: Subjects): (row: TrafficRow) => boolean {
  const topicNames = new Set(topics.map(({ name }) => name));
  const own = new Set(clients);
  const ownGroups = facts.flows.flatMap((flow) => (own.has(flow.request.client) ? facts.groupsOf(flow) : []));
  const groupIds = new Set(groups.map(({ id }) => id));
  const lagIds = new Set(ownGroups.map(({ id }) => id));
  const senders = new Set(clients.map(({ id, host }) => `${hostText(host)} ${id}`));
  return (row) => {
    if (row.topic !== null && topicNames.has(row.topic)) return true;
    if (row.type === 'flow') return (row.group !== null && groupIds.has(row.group)) || senders.has(`${row.client} ${row.clientId}`);
    return (row.type === 'group' || row.type === 'lag') && (groupIds.has(row.group) || lagIds.has(row.group));
  };
}
