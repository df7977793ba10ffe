import { groupBy, type NonEmpty, unique } from '../../../../base/collections.ts';
import type { Section } from '../../../../wording/description.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import type { Flow } from '../../../entities/topics/topics.ts';
import { codecsText, sumOfFlows } from '../../../entities/traffic.ts';
import { type ActivitySubject, blindSpotOf } from '../../../inference/capture/blind-spots.ts';
import * as say from '../../../names/say.ts';
import { type ClientService, serviceCell } from '../../../names/services.ts';
import { oncePerCapture } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { clientIdCell, clientNames, hostsCell, namesOnOwnPage } from '../../shared/tables/cells.ts';
import { isInReport } from '../../shared/tables/section-style.ts';
import { type Column, prefixedWith, topicColumn } from '../../shared/tables/table-column.ts';
import { flowsByService } from '../../traffic/service-flows.ts';
import { emptySection } from '../empty-sections.ts';

// What the tables of writes and reads have in common. A "flow" is what one client wrote to one topic, or read from it. A "service" is one
// application, and its "instances" are the clients that run it.

/** The flows of a page. */
export interface FlowView {
  readonly flows: readonly Flow[];
  /**
   * What the page is about, which its tables needn't name. Two kinds of page have several clients:
   * - `clients` lists them one by one.
   * - `services` sums them by application, because many applications share the page's client id.
   */
  readonly about: 'topic' | 'group' | 'client' | 'clients' | 'services';
  /** The page's topics or group. A section without flows uses them to say whether the capture may hide their traffic. */
  readonly subject?: ActivitySubject;
}

/** Where {@link sumsByService} allows sums, a topic with more flows than this gets a row for each service instead of each client. */
const MAX_INSTANCE_ROWS = 3;

/** A row of a table: the flow of one client, or the sum of the flows of a service's `instances`. */
export interface FlowTableRow extends Flow {
  readonly instances: NonEmpty<Flow>;
  /** The name of the service, in a row that is a sum. */
  readonly service?: Message;
}

export function flowRows(facts: ScopeFacts, flows: readonly Flow[], view: FlowView): FlowTableRow[] {
  if (!sumsByService(facts, view, flows.length)) return flows.map(singleFlowRow);

  return [...groupBy(flows, ({ topic }) => topic).values()].flatMap((topicFlows) => {
    const services = flowsByService(facts.model, topicFlows, MAX_INSTANCE_ROWS);
    const hasTooFewClients = services === null;
    if (hasTooFewClients) return topicFlows.map(singleFlowRow);
    return services.map((service) => serviceRow(facts, view, service));
  });
}

function sumsByService({ isFull, style }: ScopeFacts, { about }: FlowView, flowCount: number): boolean {
  if (about === 'topic') return flowCount > style.maxRows;
  if (about === 'services') return !isFull;
  // The page of a group or of one service is about its instances, so it has a row for each.
  return false;
}

function singleFlowRow(flow: Flow): FlowTableRow {
  return { ...flow, instances: [flow] };
}

function serviceRow({ model }: ScopeFacts, { about }: FlowView, service: ClientService<Flow>): FlowTableRow {
  const sum = sumOfFlows(service.items);
  // The title of a client's page has the id, so the hosts are enough there.
  const label = about === 'topic' ? serviceCell(model, service, sum.topic.name, sum.group?.id) : hostsCell(service.clients);
  return { ...sum, instances: service.items, service: label };
}

type NameColumn = Column<Flow & Pick<FlowTableRow, 'service'>>;

/** The columns for the client and the topic, without the one that the page is about. */
export function nameColumns({ flows, about }: FlowView): NameColumn[] {
  const clients = flows.map(({ request }) => request.client);
  const nameOf = about === 'clients' || about === 'services' ? namesOnOwnPage(clients) : clientNames(clients);
  const client: NameColumn = {
    heading: 'client',
    of: (row) => row.service ?? nameOf(row.request.client),
    isName: true,
    titleNoteIfAllEqual: prefixedWith('client'),
  };
  const topic = topicColumn((flow: Flow) => flow.topic);

  switch (about) {
    case 'topic':
      return [client];
    case 'group':
      return [client, topic];
    case 'client':
      return [topic];
    case 'clients':
    case 'services':
      return [topic, client];
  }
}

/** Like {@link nameColumns}, but a topic's page has each client's host beside it, unless all have the same host. */
export function nameAndHostColumns(view: FlowView, rows: readonly FlowTableRow[]): Column<FlowTableRow>[] {
  const isHostInNote = commonHostNote(view, rows) !== undefined;
  const needsHosts = view.about === 'topic' && !hasServiceRows(rows) && !isHostInNote;
  if (!needsHosts) return nameColumns(view);

  return [
    { heading: 'client', of: ({ request }) => clientIdCell(request.client.id), titleNoteIfAllEqual: prefixedWith('client') },
    { heading: 'host', of: ({ request }) => say.host(request.client.host) },
  ];
}

export function commonHostNote({ about }: FlowView, rows: readonly FlowTableRow[]): Message | undefined {
  if (about !== 'topic') return undefined;

  const flows = rows.flatMap(({ instances }) => instances);
  const hosts = unique(flows, ({ request }) => request.client.host);
  return hosts.length === 1 ? message`on ${say.hosts(hosts)}` : undefined;
}

export function hostsHint({ style }: ScopeFacts, { about }: FlowView, rows: readonly FlowTableRow[]): Message | null {
  if (isInReport(style)) return null;
  return about === 'topic' && hasServiceRows(rows) ? literal('To see the host of each client, run describe with --full') : null;
}

function hasServiceRows(rows: readonly FlowTableRow[]): boolean {
  return rows.some(({ service }) => service !== undefined);
}

export const compressionColumn: Column<Flow> = {
  heading: 'compression',
  of({ codecs }) {
    const text = codecsText(codecs);
    return text === null ? null : literal(text);
  },
  omitIfNarrow: true,
  titleNoteIfAllEqual: prefixedWith('compression'),
};

const flowsOfUnnamedTopics = oncePerCapture(({ flows }) => flows.filter(({ topic }) => topic.isUnnamed));

/**
 * The section for a page that has no reads, or no writes. Newer requests identify a topic only by its id. If the id of the page's topic is
 * unknown, the traffic of any id without a known name may belong to this topic, so the section names the clients of that traffic.
 */
export function sectionWithoutFlows(
  facts: ScopeFacts,
  title: string,
  noun: 'reads' | 'writes',
  { about, subject = {} }: FlowView,
): Section {
  const blindSpot = blindSpotOf(facts.model, noun, subject);
  const isTopicIdUnknown = about === 'topic' && subject.topics?.[0]?.id === null;
  const mayBeUsedById = isTopicIdUnknown && blindSpot === 'topic-id';
  if (!mayBeUsedById) return emptySection(title, noun, blindSpot);

  const role = noun === 'reads' ? 'consumer' : 'producer';
  const flows = flowsOfUnnamedTopics(facts).filter((flow) => flow.role === role);
  if (flows.length === 0) return emptySection(title, noun, blindSpot);

  const clients = say.clientOrCount(flows.map(({ request }) => request.client));
  return { title, note: message`unknown: the ${noun} of ${clients} have only a topic id` };
}
