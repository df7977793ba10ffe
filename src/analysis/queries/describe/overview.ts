import { groupBy } from '../../../base/collections.ts';
import type { Configured } from '../../../configs/conclusions/last-values.ts';
import { codeName, resourceTypes } from '../../../protocol/schema/enums.ts';
import { capturePointText } from '../../../wording/capture-point.ts';
import { clientsAndBrokersText, countClients } from '../../../wording/client-count.ts';
import type { DescribePage, Section } from '../../../wording/description.ts';
import { literal, type Message } from '../../../wording/message.ts';
import type { Broker } from '../../entities/brokers/brokers.ts';
import type { Sentences } from '../../findings/rule.ts';
import { capturePoint } from '../../inference/capture/captured-broker-roles.ts';
import * as say from '../../names/say.ts';
import { loadShareSection } from '../shared/brokers/load-section.ts';
import { unconfirmedWriteRows } from '../shared/configs/unseen.ts';
import { openConnectionsSection } from '../shared/connections/open-connections-section.ts';
import { isAboutConfigs, type ScopeFacts } from '../shared/scope-facts.ts';
import type { Subjects } from '../shared/subjects.ts';
import { punctuated } from '../shared/tables/table.ts';
import { captureCaveats, clusterCaveats, damageCaveat, inferredNameCaveats, soleClientHostNote } from './capture/coverage.ts';
import { clientSection } from './clients/client-sections.ts';
import { overrideSections } from './configs/override-sections.ts';
import { troubleSections } from './consumers/progress-sections.ts';
import { findingSection } from './finding-section.ts';
import { abnormalSubjects } from './related-pages.ts';
import { leadershipSection } from './replication/leadership-section.ts';
import { errorSection, otherFailureSection } from './requests/error-section.ts';
import { brokerSection, groupSection, topicSection } from './subject-sections.ts';

/** Makes `findingSection` list the findings about every subject. */
const NO_SUBJECT_FILTER = null;
/** `abnormalSubjects` skips the subjects that a page's title names. An overview skips none. */
const EMPTY_TITLE: Message = [];

/** The page of `describe` without a subject: all findings, the config overrides, and a list of each kind of subject. */
export function overviewPage(facts: ScopeFacts, subjects: Subjects, resources: readonly Configured[]): DescribePage {
  const point = capturePoint(facts.model);
  const title = literal(point ? `Overview ${capturePointText(point)}` : 'Overview');
  const heading = { title, introduction: say.joined(', ', ...subjectCounts(subjects)) };
  const overrides = overrideSections(facts, resources);

  if (isAboutConfigs(facts.options)) return pageOfConfigs(facts, heading, overrides);

  return pageWithTraffic(facts, heading, [
    ...besideFindings(facts, subjects, findingSection(facts, NO_SUBJECT_FILTER)),
    otherFailureSection(facts),
    loadShareSection(facts.scope),
    openConnectionsSection(facts.scope),
    ...overrides,
    ...subjectSections(facts, subjects),
  ]);
}

/** The overview for a pattern that matches several subjects, or only resources that have nothing but configs. */
export function matchesPage(facts: ScopeFacts, subjects: Subjects, resources: readonly Configured[]): DescribePage {
  const counts = subjectCounts(subjects);
  const hasSubjects = counts.length > 0;
  const heading = { title: matchesTitle(resources, hasSubjects), introduction: say.joined(', ', ...counts) };
  const overrides = resources.length > 0 ? overrideSections(facts, resources) : [];
  if (isAboutConfigs(facts.options) || !hasSubjects) return pageOfConfigs(facts, heading, overrides);

  const findings = findingSection(facts, subjects);
  return pageWithTraffic(facts, heading, [
    ...besideFindings(facts, subjects, findings),
    errorSection(facts, subjects, findings),
    ...overrides,
    ...subjectSections(facts, subjects),
  ]);
}

/** The findings come first only if there are any. */
function besideFindings(facts: ScopeFacts, { groups }: Subjects, findings: Section): Section[] {
  const trouble = troubleSections(facts, groups);
  return findings.rows?.length ? [findings, ...trouble] : [...trouble, findings];
}

type Heading = Pick<DescribePage, 'title' | 'introduction'>;

function pageOfConfigs(facts: ScopeFacts, heading: Heading, sections: readonly Section[]): DescribePage {
  return { ...heading, caveats: generalCaveats(facts), sections, related: abnormalSubjects(EMPTY_TITLE, sections) };
}

function pageWithTraffic(facts: ScopeFacts, heading: Heading, sections: readonly Section[]): DescribePage {
  return {
    ...heading,
    captureNote: soleClientHostNote(facts),
    caveats: [...generalCaveats(facts), ...punctuated(trafficCaveats(facts))],
    sections,
    related: abnormalSubjects(EMPTY_TITLE, sections),
  };
}

function generalCaveats(facts: ScopeFacts): Message[] {
  const unconfirmedWrites = unconfirmedWriteRows(facts.scope).map(({ explanation }) => literal(explanation));
  return [...captureCaveats(facts), ...punctuated(unconfirmedWrites)];
}

/** Why the counts of the whole capture may be incomplete, or under a wrong name. */
export function trafficCaveats(facts: ScopeFacts): Sentences {
  return [...clusterCaveats(facts, facts.serverUsages), damageCaveat(facts.damagedUsages), ...inferredNameCaveats(facts.traffic)];
}

/** `3 topics`, `1 group` and so on, for the kinds of which there are any. */
function subjectCounts({ topics, groups, clients, brokers }: Subjects): Message[] {
  const counts: Message[] = [];
  if (topics.length > 0) counts.push(say.pluralize(topics.length, 'topic'));
  if (groups.length > 0) counts.push(say.pluralize(groups.length, 'group'));
  if (clients.length > 0) counts.push(literal(clientsText(clients)));
  return [...counts, ...serverCounts(brokers)];
}

function clientsText(all: Subjects['clients']): string {
  const clients = all.filter(({ nodeId }) => nodeId === null);
  const ofBrokers = all.filter(({ nodeId }) => nodeId !== null);
  return clientsAndBrokersText(countClients(clients), countClients(ofBrokers));
}

function serverCounts(brokers: readonly Broker[]): Message[] {
  const hasIds = brokers.some(({ nodeId }) => nodeId !== null);
  const kindOf = (broker: Broker) => {
    if (broker.isController) return 'controller';
    // Beside brokers with known ids, a server without one may be a controller or another listener of those brokers, so it is counted apart.
    // If no id is known at all, every server counts as a broker.
    return hasIds && broker.nodeId === null ? 'unidentified listener' : 'broker';
  };
  return Array.from(groupBy(brokers, kindOf), ([noun, servers]) => say.pluralize(servers.length, noun));
}

function matchesTitle(resources: readonly Configured[], hasSubjects: boolean): Message {
  if (hasSubjects) return literal('Several subjects match; name one for its page');
  return say.list(resources.map(({ resource }) => say.resource(codeName(resourceTypes, resource.type), resource.name)));
}

/** A list for each kind of subject. */
function subjectSections(facts: ScopeFacts, { topics, groups, clients, brokers }: Subjects): Section[] {
  return [
    topicSection(facts, topics),
    groupSection(facts, groups),
    ...(clients.length > 0 ? [clientSection(facts, clients)] : []),
    brokerSection(facts, brokers),
    leadershipSection(facts, brokers),
  ];
}
