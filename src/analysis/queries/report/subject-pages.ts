import { groupBy, sumOf, unique } from '../../../base/collections.ts';
import { scaledToHeap } from '../../../base/platform/heap.ts';
import { filterWords, withOptions } from '../../../base/text/filter-words.ts';
import { MAX_REPORT_SUBJECT_TEXT, MAX_REPORT_SUBJECTS } from '../../../limits.ts';
import type { Client } from '../../../request/request-info.ts';
import type { DescribePage } from '../../../wording/description.ts';
import type { Message } from '../../../wording/message.ts';
import { withSubjectWords } from '../../../wording/page-command.ts';
import type { PageContent, ReportAnalysis, SubjectKey, SubjectPage } from '../../../wording/report.ts';
import { byServiceKey, serviceId } from '../../../wording/service-name.ts';
import { type Broker, brokerAt } from '../../entities/brokers.ts';
import { tcpConnections } from '../../entities/connections.ts';
import type { Activity } from '../../model/activity.ts';
import { type Model, memoized } from '../../model/model.ts';
import { EverySubject } from '../../scope/subject-choice.ts';
import * as say from '../../wording/say.ts';
import { knownIds } from '../../wording/services.ts';
import { pageOf } from '../describe/pages.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { brokerOption, chosenSubjects, clientOption, groupOption, NO_SUBJECTS, type Subjects, topicOption } from '../shared/subjects.ts';
import type { ReportContext } from './context.ts';
import type { Label, Labels } from './labels.ts';
import { linkedSection } from './linked-section.ts';
import { subjectCharts } from './subject-charts.ts';

/**
 * The page of each member of a group goes through all its members, for example. So that the time doesn't grow with their square, no page is
 * built after the earlier ones have gone through this many items.
 */
const MAX_VISITED_ITEMS = 1_000_000;
const MIN_PAGES = 20;
const MAX_RELATED = 12;

interface Candidate {
  readonly label: Label;
  readonly aliases: readonly SubjectKey[];
  readonly service?: string | undefined;
  /** The options of `describe`. */
  readonly options: readonly string[];
  readonly subjects: Partial<Subjects>;
  /** Compares subjects of one kind: bytes, or else requests. */
  readonly weight: number;
  /** Unless a finding names it, its page is built after all others. */
  readonly isMinor?: boolean;
}

/**
 * Lists the subjects that findings name, then the unusual clients, and then the busiest subjects of each kind in turn. Their pages are
 * built in that order, until the report has no more room. `isFiltered`: only the subjects that the report names are listed.
 */
export function subjectPages(
  facts: ScopeFacts,
  context: ReportContext,
  activity: Activity,
  analysis: ReportAnalysis,
  isFiltered: boolean,
): SubjectPage[] {
  const featured = [
    ...analysis.findings.flatMap(({ subjects }) => subjects),
    ...keysOf(analysis.clients.filter(({ traits }) => traits.length > 0)),
  ];
  const places = new Map([...new Set(featured)].map((key, place) => [key, place]));
  const named = new Set([...featured, ...tabledSubjects(analysis)]);
  const ranked = candidatesByKind(facts, context, new Set(featured))
    .flatMap((kind) => kind.sort((one, other) => other.weight - one.weight).map((candidate, turn) => ({ candidate, turn })))
    .map(({ candidate, turn }) => {
      const keys = [...new Set([candidate.label.subject, ...candidate.aliases])] as [SubjectKey, ...SubjectKey[]];
      const ordinaryPlace = places.size + turn + (candidate.isMinor ? MAX_REPORT_SUBJECTS : 0);
      return { candidate, keys, place: Math.min(...keys.map((key) => places.get(key) ?? ordinaryPlace)) };
    })
    .filter(({ keys }) => !isFiltered || keys.some((key) => named.has(key)))
    .sort((one, other) => one.place - other.place)
    .slice(0, MAX_REPORT_SUBJECTS);

  const byOptions = groupBy(ranked, ({ candidate }) => candidate.options.join(' '));
  const relatedTo = (options: readonly string[]) => byOptions.get(options.join(' '))?.map(({ keys }) => keys[0]) ?? [];
  const window = filterWords(facts.scope.filter?.options ?? {});
  const contentOf = (label: Label, subjects: Subjects): PageContent => ({
    ...linkedPage(pageOf(facts, subjects), context, relatedTo),
    charts: subjectCharts(context, activity, facts, label, subjects),
  });
  let room = scaledToHeap(MAX_REPORT_SUBJECT_TEXT);
  return ranked.map(({ candidate: { label, options, subjects, service }, keys }, index) => {
    const isWanted = room > 0 && (index < MIN_PAGES || facts.visitedItems < MAX_VISITED_ITEMS);
    const content = isWanted ? JSON.stringify(contentOf(label, { ...NO_SUBJECTS, ...subjects })) : null;
    room -= content?.length ?? 0;
    return {
      name: label.name,
      subjects: keys,
      ...(service && { service }),
      see: withSubjectWords(withOptions(['describe', ...options], window)),
      content: room >= 0 ? content : null,
    };
  });
}

const keysOf = (labels: readonly Label[]) => labels.map(({ subject }) => subject);

function tabledSubjects({ topics, clients, brokers }: ReportAnalysis): SubjectKey[] {
  return keysOf([...topics.flatMap((topic) => [topic, ...topic.producers, ...topic.consumers]), ...clients, ...brokers]);
}

const reachedServers = memoized(
  (model) => new Set(tcpConnections(model).flatMap(({ server, answer }) => (answer === 'accepted' ? server : []))),
);

/** An address that accepted no connection and that no broker is known to advertise may be a stale bootstrap address. */
function serverLabel({ model }: ScopeFacts, labels: Labels, broker: Broker): Label {
  const { name, subject } = labels.brokerLabel(broker);
  const wasReached = broker.servers.some((server) => reachedServers(model).has(server) || model.servers.states.has(server));
  return { name: broker.nodeId === null && !wasReached ? `${name} (unreachable, not a known broker)` : name, subject };
}

/** The pattern of each client id that has others of its service beside it. */
function serviceNames(model: Model, labels: Labels, clients: readonly Client[]): Map<string | null, string> {
  const services = byServiceKey(clients, ({ id }) => id).filter((same) => same.some(({ id }) => id !== same[0].id));
  return new Map(
    services.flatMap((same) => {
      const pattern = labels.text(serviceId(same, knownIds(model)));
      return same.map(({ id }) => [id, pattern] as const);
    }),
  );
}

/** A host has a page if it sent a request, or if a finding names it. That page is minor if those of its client ids have the same facts. */
function candidatesByKind(facts: ScopeFacts, labels: Labels, featured: ReadonlySet<SubjectKey>): Candidate[][] {
  const { model, flows, usages } = facts;
  const { topics, groups, clients, brokers } = chosenSubjects(facts, new EverySubject(model));
  const byHost = groupBy(clients, ({ host }) => host);
  const hasPage = (host: string) => byHost.has(host) || featured.has(labels.label('host', host).subject);
  const hasClientWithoutId = (host: string) => byHost.get(host)?.some(({ id }) => !id) ?? false;
  const hosts = unique([...clients, ...facts.connections], ({ host }) => host).filter(hasPage);
  const weights = new Map<unknown, number>();
  const weigh = (subjects: readonly unknown[], weight: number) => {
    for (const subject of subjects) weights.set(subject, (weights.get(subject) ?? 0) + weight);
  };
  for (const flow of flows) weigh([flow.topic, ...facts.groupsOf(flow)], flow.bytes);
  for (const { request, requests } of usages) weigh([request.client, brokerAt(model, request.server)], requests);
  const weightOf = (subjects: readonly unknown[]) => sumOf(subjects, (subject) => weights.get(subject) ?? 0);
  const services = serviceNames(model, labels, clients);
  return [
    brokers.map((broker) => ({
      label: serverLabel(facts, labels, broker),
      aliases: [
        labels.brokerLabel({ ...broker, clusterId: null }).subject,
        ...broker.servers.map(({ address }): SubjectKey => `broker ${labels.text(say.endpoint(address))}`),
      ],
      options: brokerOption(broker),
      subjects: { brokers: [broker] },
      weight: weightOf([broker]),
    })),
    topics.map((topic) => ({
      label: labels.topicLabel(topic),
      aliases: [labels.label('topic', topic.name).subject],
      options: topicOption(topic),
      subjects: { topics: [topic] },
      weight: weightOf([topic]),
    })),
    groups.map((group) => ({
      label: labels.groupLabel(group),
      aliases: [labels.label('group', group.id).subject],
      options: groupOption(group),
      subjects: { groups: [group] },
      weight: weightOf([group]),
    })),
    Array.from(
      groupBy(
        clients.filter(({ id }) => id),
        ({ id }) => id,
      ).values(),
      (same) => ({
        label: labels.label('client', same[0].id),
        aliases: services.has(same[0].id) ? [`service ${services.get(same[0].id)}` as const] : [],
        service: services.get(same[0].id),
        options: clientOption(same[0]),
        subjects: { clients: same, hosts: unique(same, ({ host }) => host) },
        weight: weightOf(same),
      }),
    ),
    hosts.map((host) => ({
      label: labels.label('host', host),
      isMinor: !hasClientWithoutId(host),
      aliases: hasClientWithoutId(host) ? [labels.label('client', null).subject] : [],
      options: ['--client', host],
      subjects: { clients: byHost.get(host) ?? [], hosts: [host] },
      weight: weightOf(byHost.get(host) ?? []),
    })),
  ];
}

function linkedPage(
  page: DescribePage,
  labels: Labels,
  relatedTo: (options: readonly string[]) => SubjectKey[],
): Omit<PageContent, 'charts'> {
  const linked = (text: Message) => labels.linked(text);
  return {
    title: linked(page.title),
    introduction: linked(page.introduction),
    captureNote: page.captureNote && linked(page.captureNote),
    caveats: (page.caveats ?? []).map(linked),
    sections: page.sections.map((section) => linkedSection(section, labels)),
    related: [...new Set(page.related.flatMap(relatedTo))].slice(0, MAX_RELATED),
  };
}
