import { groupBy, sumOf } from '../../../base/collections.ts';
import type { Configured } from '../../../configs/last-values.ts';
import { codeName, resourceTypes } from '../../../protocol/schema/enums.ts';
import { capturePointText } from '../../../wording/capture-point.ts';
import { clientCountText, countClients } from '../../../wording/client-count.ts';
import type { DescribePage, Section } from '../../../wording/description.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { topicsByGroup } from '../../entities/assignments.ts';
import { type Broker, brokerAt, hasSeveralClusters } from '../../entities/brokers.ts';
import type { Group } from '../../entities/groups.ts';
import type { Flow, Topic } from '../../entities/topics.ts';
import type { Sentences } from '../../findings/rule.ts';
import { blindSpotOf } from '../../inference/blind-spots.ts';
import { capturePoint } from '../../inference/capture-point.ts';
import * as say from '../../wording/say.ts';
import { volumeOf } from '../shared/flow-counts.ts';
import { flowsAbout, offsetsAbout } from '../shared/lookups.ts';
import { absenceOf, isOutOfSight } from '../shared/member-states.ts';
import { openConnectionsSection } from '../shared/open-connections-section.ts';
import { lagColumns, lagOver } from '../shared/partition-offsets.ts';
import { count, quantityColumn } from '../shared/quantity.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { shareSection } from '../shared/share-section.ts';
import type { Subjects } from '../shared/subjects.ts';
import { after, type Column, listOf, name, sentences, size, table, topicName } from '../shared/table.ts';
import { unconfirmedWriteRows } from '../unseen.ts';
import { captureCaveats, clusterCaveats, damageCaveat, inferredNameCaveats, soleClientHostNote } from './coverage.ts';
import { leadershipSection } from './load-sections.ts';
import { overrideSections } from './override-sections.ts';
import { errorSection, findingSection, otherFailureSection } from './problem-sections.ts';
import { abnormalSubjects } from './related-pages.ts';
import { clientSection, volumeColumns } from './request-sections.ts';

/** The overrides of some resources, and a list of the subjects that have a page. `isChosen`: the subjects are those that a pattern matched. */
export function overviewPage(facts: ScopeFacts, subjects: Subjects, resources: readonly Configured[], isChosen: boolean): DescribePage {
  const { topics, groups, clients, brokers } = subjects;
  // A server without a node id may be a controller, or another listener of a broker.
  const hasIds = brokers.some(({ nodeId }) => nodeId !== null);
  const kindOf = (broker: Broker) => {
    if (broker.isController) return 'controller';
    return hasIds && broker.nodeId === null ? 'unidentified listener' : 'broker';
  };
  const servers = Object.fromEntries(groupBy(brokers, kindOf));
  const counts = Object.entries({ topic: topics, group: groups, client: clients, ...servers }).filter(([, all]) => all.length > 0);
  // With --key, or for a resource that has nothing but configs, the question is about configs alone.
  const isOfConfigs = facts.options.hasKey !== null || (isChosen && counts.length === 0);
  const clientCount = literal(clientCountText(countClients(clients)));
  const introduction = say.joined(', ', ...counts.map(([noun, all]) => (all === clients ? clientCount : say.pluralize(all.length, noun))));
  const findings = !isOfConfigs && findingSection(facts, isChosen ? subjects : null);
  const sections = [
    ...(findings ? [findings, isChosen ? errorSection(facts, subjects, findings) : otherFailureSection(facts)] : []),
    ...(isOfConfigs || isChosen ? [] : [shareSection(facts.scope), openConnectionsSection(facts.scope)]),
    ...(resources.length > 0 || !isChosen ? overrideSections(facts, resources) : []),
    ...(isOfConfigs ? [] : subjectSections(facts, subjects)),
  ];
  const point = capturePoint(facts.model);
  const overviewTitle = point ? `Overview ${capturePointText(point)}` : 'Overview';
  const unconfirmedWrites = unconfirmedWriteRows(facts.scope).map(({ explanation }) => literal(explanation));
  return {
    title: isChosen ? choiceTitle(resources, counts.length > 0) : literal(overviewTitle),
    introduction,
    captureNote: isOfConfigs ? undefined : soleClientHostNote(facts),
    caveats: [...captureCaveats(facts), ...sentences([...unconfirmedWrites, ...(isOfConfigs ? [] : trafficCaveats(facts))])],
    sections,
    related: abnormalSubjects([], sections),
  };
}

/** Why the counts of the whole capture may be incomplete, or under a wrong name. */
export function trafficCaveats(facts: ScopeFacts): Sentences {
  return [...clusterCaveats(facts, facts.serverUsages), damageCaveat(facts.damagedUsages), ...inferredNameCaveats(facts.flows)];
}

function choiceTitle(resources: readonly Configured[], hasSubjects: boolean): Message {
  if (hasSubjects) return literal('Several subjects match; name one for its page');
  return say.list(resources.map(({ resource }) => say.resource(codeName(resourceTypes, resource.type), resource.name)));
}

/** A list for each kind of subject. */
function subjectSections(facts: ScopeFacts, { topics, groups, clients, brokers }: Subjects): Section[] {
  return [
    topicSection(facts, topics),
    groupSection(facts, groups),
    ...(clients.length > 0 ? [clientSection(facts, clients, facts.usages, null)] : []),
    brokerSection(facts, brokers),
    leadershipSection(facts, brokers),
  ];
}

function clusterColumn<Item extends { readonly clusterId: string | null }>({ model }: ScopeFacts): Column<Item> | false {
  return (
    hasSeveralClusters(model) && { heading: 'cluster', of: ({ clusterId }) => (clusterId === null ? null : name('cluster', clusterId)) }
  );
}

/** Topics without traffic are only counted, unless there are no others or the page is printed in full. */
export function topicSection(facts: ScopeFacts, topics: readonly Topic[]): Section {
  const flows = groupBy(facts.flows, ({ topic }) => topic);
  const volume = (role: Flow['role'], member: 'records' | 'bytes') => (topic: Topic) =>
    volumeOf(facts, flows.get(topic) ?? [], role, member);
  const bytesOf = (topic: Topic) => sumOf(flows.get(topic) ?? [], ({ bytes }) => bytes);
  const busy = topics.filter((topic) => flows.has(topic));
  const shown = busy.length > 0 && !facts.isFull ? busy : [...topics];
  const others = { topics: topics.filter((topic) => !flows.has(topic)) };
  const mayHaveTraffic = (blindSpotOf(facts.model, 'writes', others) ?? blindSpotOf(facts.model, 'reads', others)) !== null;
  return table(
    facts,
    'Topics',
    shown.sort((one, other) => bytesOf(other) - bytesOf(one)),
    [
      { heading: 'topic', of: topicName, isName: true },
      clusterColumn(facts),
      { heading: 'requests', of: (topic) => (flows.has(topic) ? sumOf(flows.get(topic) ?? [], ({ requests }) => requests) : null) },
      quantityColumn(facts, 'records in', volume('producer', 'records')),
      quantityColumn(facts, 'bytes in', volume('producer', 'bytes'), size),
      quantityColumn(facts, 'records out', volume('consumer', 'records')),
      quantityColumn(facts, 'bytes out', volume('consumer', 'bytes'), size),
      { ...quantityColumn(facts, 'partitions', (topic: Topic) => facts.partitionCountOf(topic)), isExtra: true },
    ],
    {
      note:
        shown.length < topics.length
          ? message`${say.number(topics.length - shown.length)} more had no ${mayHaveTraffic ? 'known ' : ''}Produce or Fetch`
          : undefined,
      weightOf: bytesOf,
    },
  );
}

/** With `topic`, only the lag in that topic, since its page lists the consumers. */
export function groupSection(facts: ScopeFacts, groups: readonly Group[], topic?: Topic): Section {
  const { model } = facts;
  const isShown = (each: Topic) => topic === undefined || each === topic;
  const offsets = groupBy(topic ? offsetsAbout(facts, [topic]) : facts.offsets, ({ group }) => group);
  const rows = groups.map((group) => {
    const flows = flowsAbout(facts, [group]);
    const own = offsets.get(group) ?? [];
    const named = [...[...flows, ...own].map((each) => each.topic), ...(topicsByGroup(model).get(group) ?? [])];
    const topics = [...new Set(named.filter(isShown))];
    return { group, clusterId: group.clusterId, flows, topics, members: facts.membersOf(group), ...lagOver(facts, own, topics) };
  });
  type Row = (typeof rows)[number];
  const volume = (member: 'records' | 'bytes') => (row: Row) => volumeOf(facts, row.flows, 'consumer', member, true);
  return table(
    facts,
    'Groups',
    rows,
    [
      { heading: 'group', of: ({ group }) => name('group', group.id), isName: true },
      !topic && clusterColumn(facts),
      quantityColumn(facts, 'members seen at the end', ({ members }: Row) =>
        count(
          members.filter((each) => !absenceOf(facts, each)).length,
          members.length === 0 || members.some((each) => each.end === null && isOutOfSight(facts, each)),
        ),
      ),
      !topic && { ...quantityColumn(facts, 'records', volume('records')), isExtra: true },
      !topic && { ...quantityColumn(facts, 'bytes', volume('bytes'), size), isExtra: true },
      ...lagColumns(facts, rows),
      { heading: 'markers in the lag', of: ({ lag, markers }) => lag && markers, isRare: true, isExtra: true },
      !topic && { heading: 'topics', of: ({ topics }) => listOf(topics.map(topicName)), isExtra: true, ifSame: after('all read') },
    ],
    { weightOf: ({ lag, writtenSince, flows }) => (lag?.value ?? 0) + writtenSince + Number(flows.length > 0) },
  );
}

export function brokerSection(facts: ScopeFacts, brokers: readonly Broker[]): Section {
  const usages = groupBy(facts.serverUsages, ({ request }) => brokerAt(facts.model, request.server));
  const nameOf = (broker: Broker) => {
    const id = broker.nodeId === null ? null : say.node(broker.nodeId);
    return broker.role === 'controller' ? say.joined(' ', literal('controller'), id) : (id ?? literal('id not seen'));
  };
  return table(
    facts,
    'Brokers',
    brokers,
    [
      { heading: 'broker', of: nameOf },
      clusterColumn(facts),
      {
        heading: 'address',
        of: ({ servers }) => addressesOf(servers),
      },
      ...volumeColumns((broker: Broker) => usages.get(broker) ?? []),
    ],
    { weightOf: (broker) => sumOf(usages.get(broker) ?? [], ({ requests }) => requests) },
  );
}

function addressesOf([first, ...others]: Broker['servers']): Message | null {
  if (first === undefined) return null;
  const noun = others.every(({ host }) => host === first.host) ? 'port' : 'address';
  return say.firstAndCount(say.server(first), others.length + 1, noun);
}
